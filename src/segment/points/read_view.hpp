// SPDX-License-Identifier: Apache-2.0
// Which slots a read sees: those published when it began and not ended by then. Where points are to
// be indexed before they are seen, readers get an earlier state, the last one with few enough
// slots: so a changed point is seen as it was until it is seen as it is.
// How to use: take() a ReadView per read and ask sees(slot); the writer calls publish() after all
// columns and indexes are ready, and asks oldest() for what no reader can see any more. Thread
// safety: ViewTracker: all methods; a ReadView belongs to one thread. Ownership: a view borrows the
// tracker. Invariants: published sequence numbers and slot counts never fall.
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
    Slot slots = 0;          // taken so far
    std::uint64_t live = 0;  // points: slots that have not ended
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
        // So it is until a point is changed or deleted, and saves a read of memory for each slot.
        if (state_.live == state_.slots) return true;
        const auto tombstoned = columns.tombstoned.load(slot);
        return tombstoned == 0 || tombstoned > state_.seq.value;
    }

  private:
    friend class ViewTracker;
    ReadView(ViewTracker* tracker, PublishedState state) : tracker_(tracker), state_(state) {}
    ViewTracker* tracker_;
    PublishedState state_;
};

class ViewTracker {
  public:
    /// For readers.
    [[nodiscard]] ReadView take();
    /// Of what is published, shown or not.
    [[nodiscard]] ReadView take_latest();
    void publish(PublishedState state);
    [[nodiscard]] PublishedState current() const;
    [[nodiscard]] PublishedState visible() const;
    /// From now on readers see states of up to `slots` slots; what was shown stays so.
    void set_visible_limit(Slot slots);
    /// Shows the leading slots of the first deferred state, up to the limit of set_visible_limit(), as long as
    /// they hold points that did not exist before. Without it, a batch larger than the limit would
    /// defer even the points within the limit.
    void make_new_points_visible(const SlotColumns& columns);
    /// Shows what there is.
    void make_latest_visible();
    /// No view in use, and none taken later, is older than this.
    [[nodiscard]] OpSeq oldest() const;

  private:
    friend class ReadView;
    void release(OpSeq seq);
    /// REQUIRES: the lock is held.
    [[nodiscard]] ReadView hold(PublishedState state);

    /// More states are not kept apart: then several are shown at once.
    static constexpr std::size_t kDeferredStatesMax = 4096;

    struct Count {
        std::uint64_t seq;
        std::size_t views;
    };
    mutable std::mutex mutex_;
    PublishedState current_;
    PublishedState visible_;
    std::deque<PublishedState> deferred_;  // behind visible_, in order; the last is current_
    Slot limit_ = kNoSlot;
    std::deque<Count> in_use_;  // ascending
};

}  // namespace qdrantd::segment
