// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/vector_graph.hpp"

#include <algorithm>
#include <new>
#include <vector>

namespace qdrantd::segment {
namespace {

/// Claims are small so that a Pause takes effect within milliseconds.
constexpr std::size_t kClaimMax = 32;
constexpr std::size_t kBulkBuildSlotsMin = 10'000;
constexpr std::size_t kIndexedPerPendingDuringIngest = 2;
constexpr std::size_t kIndexedPerPendingAfterIngest = 4;
/// Ingest counts as finished if no slot arrives during this many inserts, which take a few tenths
/// of a second.
constexpr Slot kIngestIdleInserts = 4096;
/// A bulk build compares quantized vectors, and the quantizer needs this many indexed slots.
constexpr std::size_t kIndexedBeforeBulkMin = 2048;

}  // namespace

VectorGraph::VectorGraph(const index::HnswOptions& options, const vec::VectorStorage& rows)
    : options_(options), index_(std::make_unique<index::HnswIndex>(options, rows)) {}

VectorGraph::VectorGraph(const index::HnswOptions& options, std::unique_ptr<index::HnswIndex> index,
                         Slot indexed_end)
    : options_(options), index_(std::move(index)), next_(indexed_end) {}

Slot VectorGraph::indexed_end() const {
    const std::lock_guard lock(mutex_);
    return in_flight_.empty() ? next_ : *in_flight_.begin();
}

VectorGraph::Claim VectorGraph::claim(std::size_t limit, Slot end) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return pauses_ == 0 && !changing_batch_; });
    if (batch_ != nullptr || next_ >= end) return {};
    const auto n = static_cast<Slot>(std::min<std::size_t>({limit, kClaimMax, end - next_}));
    const Claim claim{next_, next_ + n};
    next_ = claim.end;
    if (n > 0) in_flight_.insert(claim.begin);
    return claim;
}

void VectorGraph::finish(Claim claim) {
    const std::lock_guard lock(mutex_);
    in_flight_.erase(claim.begin);
    changed_.notify_all();
}

bool BulkBuildPolicy::is_due(std::size_t indexed, Slot next, Slot end) {
    if (end != end_) {
        end_ = end;
        next_ = next;
    }
    const std::size_t backlog = end > next ? end - next : 0;
    const bool is_ingesting = next - next_ < kIngestIdleInserts;
    return indexed >= kIndexedBeforeBulkMin && backlog >= kBulkBuildSlotsMin &&
           (is_ingesting ? kIndexedPerPendingDuringIngest : kIndexedPerPendingAfterIngest) *
                   backlog >=
               indexed;
}

std::shared_ptr<VectorGraph::Batch> VectorGraph::batch(
    Slot end, const std::function<bool(Slot)>& is_indexable) {
    // This may wait for an insert, so it precedes the lock, which searches need.
    if (const Slot begin = indexed_end(); end > begin && end - begin >= kBulkBuildSlotsMin)
        end = begin + static_cast<Slot>(index_->bulk_build_slots_max(end - begin));
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return !changing_batch_; });
    if (batch_ != nullptr || bulk_build_disabled_) return batch_;
    if (!bulk_policy_.is_due(index_->size(), next_, end)) return nullptr;
    changing_batch_ = true;
    changed_.wait(lock, [&] { return in_flight_.empty(); });
    const Claim claim{next_, end};
    lock.unlock();
    std::shared_ptr<index::BulkBuild> build;
    // Without enough memory for a bulk build, fall back to incremental inserts.
    try {
        std::vector<Slot> slots;
        for (Slot slot = claim.begin; slot < claim.end; ++slot) {
            if (is_indexable(slot)) slots.push_back(slot);
        }
        build = index_->begin_bulk_build(std::move(slots));
    } catch (const std::bad_alloc&) {
        build.reset();
    }
    lock.lock();
    if (build != nullptr) batch_ = std::make_shared<Batch>(Batch{std::move(build), claim});
    bulk_build_disabled_ = batch_ == nullptr;
    changing_batch_ = false;
    changed_.notify_all();
    return batch_;
}

std::size_t VectorGraph::work_on(const std::shared_ptr<Batch>& batch, std::size_t limit) {
    const auto slots = static_cast<double>(batch->claim.end - batch->claim.begin);
    double done = 0;
    while (done < static_cast<double>(limit)) {
        const auto share = batch->build->work();
        if (!share) {
            commit_batch(batch);
            break;
        }
        done += *share * slots;
    }
    return std::max<std::size_t>(1, static_cast<std::size_t>(done));
}

void VectorGraph::commit_batch(const std::shared_ptr<Batch>& batch) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return !changing_batch_; });
    if (batch_ != batch) return;
    changing_batch_ = true;
    changed_.wait(lock, [&] { return pauses_ == 0; });
    in_flight_.insert(batch->claim.begin);
    lock.unlock();
    // A partially committed build would corrupt the graph, so an exception ends the process.
    const bool committed = [&]() noexcept { return index_->commit_bulk_build(*batch->build); }();
    lock.lock();
    in_flight_.erase(batch->claim.begin);
    if (committed) next_ = batch->claim.end;
    bulk_build_disabled_ = !committed;
    batch_.reset();
    changing_batch_ = false;
    changed_.notify_all();
}

std::size_t VectorGraph::index_pending(std::size_t limit, Slot end,
                                       const std::function<bool(Slot)>& is_indexable) {
    if (const auto bulk_build = batch(end, is_indexable)) return work_on(bulk_build, limit);
    std::size_t done = 0;
    while (done < limit) {
        const auto claimed = claim(limit - done, end);
        if (claimed.begin == claimed.end) break;
        for (auto slot = claimed.begin; slot < claimed.end; ++slot) {
            // A partially inserted node cannot be detected later, so a failed allocation ends the
            // process. The graph is rebuilt from the vectors after the restart.
            if (is_indexable(slot)) [&]() noexcept { index_->insert(slot); }();
        }
        finish(claimed);
        done += claimed.end - claimed.begin;
    }
    return done;
}

VectorGraph::Pause::Pause(VectorGraph& graph) : graph_(graph) {
    std::unique_lock lock(graph_.mutex_);
    ++graph_.pauses_;
    graph_.changed_.wait(lock, [&] { return graph_.in_flight_.empty(); });
}

VectorGraph::Pause::~Pause() {
    const std::lock_guard lock(graph_.mutex_);
    --graph_.pauses_;
    graph_.changed_.notify_all();
}

}  // namespace qdrantd::segment
