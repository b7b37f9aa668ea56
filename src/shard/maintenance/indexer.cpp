// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/indexer.hpp"

#include <algorithm>

#include <qdrantd/base/log.hpp>

#include "shard/maintenance/extra_workers.hpp"

namespace qdrantd::shard {

namespace {

constexpr std::size_t kVectorsPerSlice = 128;  // vectors, which take tens of milliseconds
/// A backlog of this size per worker justifies another one.
constexpr std::size_t kParallelBacklogMin = 4 * kVectorsPerSlice;

}  // namespace

void Indexer::wake() {
    // Checking is cheaper than waking a thread, and most writes to a small shard need no indexing.
    if (const auto data = shard_.data(); data && data->segment()->index_some(0) == 0) return;
    {
        const std::lock_guard lock(mutex_);
        woken_ = true;
        if (workers_ > 0) return;
        ++workers_;
        indexed_any_ = false;
        started_ = log_.now();
    }
    start_worker();
}

void Indexer::work() {
    bool add_worker = false;
    bool again = false;
    bool done = false;
    bool began = false;
    bool is_open = false;
    std::size_t remaining = 0;
    bool had_work = false;
    std::size_t workers_max = 1;
    std::optional<std::int64_t> finished_run_start;
    segment::IndexingProgress state;
    {
        const std::lock_guard lock(mutex_);
        woken_ = false;
    }
    // Release the data before the next slice, so that a failed shard can be closed.
    if (const auto data = shard_.data()) {
        const auto segment = data->segment();
        had_work = segment->index_some(0) > 0;
        remaining = segment->index_some(kVectorsPerSlice);
        if (remaining == 0) state = segment->indexing_progress();
        if (remaining > kParallelBacklogMin) workers_max = indexing_workers(data->schema().config);
        is_open = true;
    }
    waiters_.poll();
    {
        const std::lock_guard lock(mutex_);
        indexed_any_ = indexed_any_ || had_work;
        if (remaining > 0) {
            began = !indexing_;
            indexing_ = true;
            again = true;
            if (remaining > workers_ * kParallelBacklogMin && workers_ < workers_max) {
                ++workers_;
                add_worker = true;
            }
        } else if (woken_) {
            again = true;
        } else {
            --workers_;
            done = workers_ == 0 && indexing_;
            if (done) indexing_ = false;
            // A shard that has failed meanwhile has no statistics to record.
            if (workers_ == 0 && indexed_any_ && is_open) finished_run_start = started_;
        }
    }
    if (const auto& name = shard_.name(); is_open && (began || done)) {
        log_debug("shard", "step", "directory={} name=shard.link.{} collection={} shard={}",
                  name.directory, done ? "end" : "begin", name.collection, name.id.value);
    }
    if (finished_run_start)
        log_.add(model::Optimization::Kind::kIndexing, *finished_run_start, {}, state);
    if (add_worker) start_worker();
    if (again) start_worker();
    if (done) checkpointer_.request();
}

bool Indexer::optimizing() const {
    const std::lock_guard lock(mutex_);
    return indexing_;
}

bool Indexer::idle() const {
    const std::lock_guard lock(mutex_);
    return workers_ == 0;
}

}  // namespace qdrantd::shard
