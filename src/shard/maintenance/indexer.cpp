// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/indexer.hpp"

#include <algorithm>

#include <qdrantd/base/log.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::size_t kSlice = 128;  // vectors; some ten milliseconds
/// From here on a second thread is worth it.
constexpr std::size_t kManyLeft = 4 * kSlice;
constexpr Duration kIndexRetryDelay = std::chrono::milliseconds(100);
constexpr std::size_t kUsualWorkers = 2;

/// Threads that build the graphs of one shard; the pool has no more than the operator gave it.
std::size_t workers_of(const model::CollectionConfig& config) {
    const std::size_t threads = config.hnsw.max_indexing_threads;
    const std::size_t most = config.optimizers.max_optimization_threads.value_or(UINT64_MAX);
    return std::max<std::size_t>(1, std::min(threads == 0 ? kUsualWorkers : threads, most));
}

}  // namespace

void Indexer::wake() {
    // To look costs less than to wake a thread, and most writes of a small shard leave nothing.
    if (const auto data = options_.data(); data && data->segment()->index_some(0) == 0) return;
    {
        const std::lock_guard lock(mutex_);
        woken_ = true;
        if (workers_ > 0) return;
        ++workers_;
        indexed_any_ = false;
        started_ = options_.log->now();
    }
    start_worker();
}

void Indexer::start_worker() {
    if (options_.background->post([this] { work(); }).ok()) return;
    // after() tries until there is room.
    options_.background->after(kIndexRetryDelay, [this] { work(); });
}

void Indexer::work() {
    bool another = false;
    bool again = false;
    bool done = false;
    bool began = false;
    std::string directory;
    std::size_t left = 0;
    bool linked = false;
    std::size_t workers_max = 1;
    std::optional<std::int64_t> ended_since;
    segment::IndexingProgress state;
    {
        const std::lock_guard lock(mutex_);
        woken_ = false;
    }
    // The data is let go before the next slice, so that a failed shard can be closed.
    if (const auto data = options_.data()) {
        const auto segment = data->segment();
        linked = segment->index_some(0) > 0;
        left = segment->index_some(kSlice);
        if (left == 0) state = segment->indexing_progress();
        if (left > kManyLeft) workers_max = workers_of(data->schema().config);
        directory = data->directory();
    }
    options_.on_indexed();
    {
        const std::lock_guard lock(mutex_);
        indexed_any_ = indexed_any_ || linked;
        if (left > 0) {
            began = !indexing_;
            indexing_ = true;
            again = true;
            if (left > kManyLeft && workers_ < workers_max) {
                ++workers_;
                another = true;
            }
        } else if (woken_) {
            again = true;
        } else {
            --workers_;
            done = workers_ == 0 && indexing_;
            if (done) indexing_ = false;
            // A shard that failed meanwhile tells nothing of its points.
            if (workers_ == 0 && indexed_any_ && !directory.empty()) ended_since = started_;
        }
    }
    if (began || done) {
        log_debug("shard", "step", "folder={} name=shard.link.{}", directory, done ? "end" : "begin");
    }
    if (ended_since)
        options_.log->add(model::Optimization::Kind::kIndexing, *ended_since, {}, state);
    if (another) start_worker();
    if (again) start_worker();
    if (done) options_.on_done();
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
