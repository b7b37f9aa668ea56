// SPDX-License-Identifier: Apache-2.0
// Snapshot isolation for reads. A view sees the slots that were published and not tombstoned when
// it was taken. With `prevent_unoptimized`, readers get the latest state that is within the
// visibility limit, so a changed point keeps its old version until the new one becomes visible.
//
// Each read calls take() and tests slots with is_visible(). The writer calls publish() once all
// columns and indexes are ready, and uses oldest() to find what no reader can see any more.
//
// Thread safety: ViewTracker is thread-safe; a ReadView belongs to one thread.
// Ownership: a view borrows the tracker.
// Invariants: published sequence numbers and slot counts never decrease.
#pragma once

#include <cstdint>
#include <deque>
#include <mutex>
#include <utility>

#include <qdrantd/base/ids.hpp>

#include "segment/points/slot_columns.hpp"

namespace qdrantd::segment {

/// One state of a segment as readers may see it.
struct PublishedState {
    OpSeq seq;
    Slot slots = 0;          // allocated so far
    std::uint64_t live = 0;  // slots that are not tombstoned
};

class ViewTracker;

class ReadView {
  public:
    ReadView(ReadView&& other) noexcept
        : tracker_(std::exchange(other.tracker_, nullptr)), state_(other.state_) {}
    ReadView& operator=(ReadView&&) = delete;
    ~ReadView();

    [[nodiscard]] OpSeq seq() const { return state_.seq; }
    [[nodiscard]] Slot slots() const { return state_.slots; }
    [[nodiscard]] std::uint64_t live() const { return state_.live; }
    [[nodiscard]] bool is_visible(const SlotColumns& columns, Slot slot) const noexcept {
        if (slot >= state_.slots) return false;
        // Fast path that saves a memory access per slot until a point is replaced or deleted.
        return state_.live == state_.slots || columns.is_reachable(slot, state_.seq);
    }

  private:
    friend class ViewTracker;
    ReadView(const ViewTracker* tracker, PublishedState state) : tracker_(tracker), state_(state) {}
    const ViewTracker* tracker_;
    PublishedState state_;
};

class ViewTracker {
  public:
    /// Returns a view of the visible state.
    [[nodiscard]] ReadView take() const;
    /// Returns a view of the latest published state, including deferred points.
    [[nodiscard]] ReadView take_latest() const;
    void publish(PublishedState state);
    [[nodiscard]] PublishedState current() const;
    [[nodiscard]] PublishedState visible() const;
    /// Lets readers see states with up to `slots` slots. What is already visible stays visible.
    void set_visible_limit(Slot slots);
    /// Makes the leading slots of the first deferred state visible, up to the limit, as long as
    /// they hold points that did not exist before. Otherwise a batch that exceeds the limit would
    /// defer even the points within the limit.
    void make_new_points_visible(const SlotColumns& columns);
    /// Makes all deferred states visible.
    void make_latest_visible();
    /// No current or future view is older than the result.
    [[nodiscard]] OpSeq oldest() const;

  private:
    friend class ReadView;
    void release(OpSeq seq) const;
    /// REQUIRES: the lock is held.
    [[nodiscard]] ReadView hold(PublishedState state) const;

    /// Beyond this many deferred states, new ones are merged and become visible together.
    static constexpr std::size_t kDeferredStatesMax = 4096;

    struct Count {
        std::uint64_t seq;
        std::size_t views;
    };
    mutable std::mutex mutex_;
    PublishedState current_;
    PublishedState visible_;
    std::deque<PublishedState> deferred_;  // ordered; the last one is current_
    Slot limit_ = kNoSlot;
    mutable std::deque<Count> in_use_;  // ascending
};

}  // namespace qdrantd::segment
