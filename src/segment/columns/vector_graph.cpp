// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/vector_graph.hpp"

#include <algorithm>
#include <new>
#include <vector>

namespace qdrantd::segment {
namespace {

/// Slots claimed at once: few, so that a pause is granted within milliseconds.
constexpr std::size_t kClaimMax = 32;
constexpr std::size_t kLeastBatch = 10'000;
constexpr std::size_t kLinkedWhileComing = 2;  // times as many as wait
constexpr std::size_t kLinkedAtTheEnd = 4;
/// While an upload lasts, more slots have come before so many are linked, in some tenths of a
/// second.
constexpr Slot kInsertsBetween = 4096;
/// Codes, by which a batch compares, begin with some linked slots.
constexpr std::size_t kLeastLinked = 2048;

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

bool BulkBuildPolicy::is_due(std::size_t linked, Slot next, Slot end) {
    if (end != end_) {
        end_ = end;
        next_ = next;
    }
    const std::size_t left = end > next ? end - next : 0;
    const bool still_come = next - next_ < kInsertsBetween;
    return linked >= kLeastLinked && left >= kLeastBatch &&
           (still_come ? kLinkedWhileComing : kLinkedAtTheEnd) * left >= linked;
}

std::shared_ptr<VectorGraph::Batch> VectorGraph::batch(Slot end,
                                                       const std::function<bool(Slot)>& wanted) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return !changing_batch_; });
    if (batch_ != nullptr || bulk_build_disabled_) return batch_;
    if (!timing_.is_due(index_->size(), next_, end)) return nullptr;
    changing_batch_ = true;
    changed_.wait(lock, [&] { return in_flight_.empty(); });
    const Claim claim{next_, end};
    lock.unlock();
    std::shared_ptr<index::BulkBuild> build;
    // Without memory for it they are inserted.
    try {
        std::vector<Slot> slots;
        for (Slot slot = claim.begin; slot < claim.end; ++slot) {
            if (wanted(slot)) slots.push_back(slot);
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
    // As with inserted slots, a graph that has a part of it is of no use.
    const bool linked = [&]() noexcept { return index_->commit_bulk_build(*batch->build); }();
    lock.lock();
    in_flight_.erase(batch->claim.begin);
    if (linked) next_ = batch->claim.end;
    bulk_build_disabled_ = !linked;
    batch_.reset();
    changing_batch_ = false;
    changed_.notify_all();
}

std::size_t VectorGraph::index_pending(std::size_t limit, Slot end,
                              const std::function<bool(Slot)>& wanted) {
    if (const auto together = batch(end, wanted)) return work_on(together, limit);
    std::size_t done = 0;
    while (done < limit) {
        const auto mine = claim(limit - done, end);
        if (mine.begin == mine.end) break;
        for (auto slot = mine.begin; slot < mine.end; ++slot) {
            // A slot that was linked by half cannot be told from one that is whole, so a failed
            // allocation ends the process here; the graph is linked again from the vectors.
            if (wanted(slot)) [&]() noexcept { index_->insert(slot); }();
        }
        finish(mine);
        done += mine.end - mine.begin;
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
