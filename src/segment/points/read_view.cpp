// SPDX-License-Identifier: Apache-2.0
#include "segment/points/read_view.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::segment {

ReadView::~ReadView() {
    if (tracker_ != nullptr) tracker_->release(state_.seq);
}

ReadView ViewTracker::hold(PublishedState state) const {
    const auto seq = state.seq.value;
    auto at = in_use_.end();
    while (at != in_use_.begin() && std::prev(at)->seq >= seq)
        --at;
    if (at == in_use_.end() || at->seq != seq) at = in_use_.insert(at, {seq, 0});
    ++at->views;
    return {this, state};
}

ReadView ViewTracker::take() const {
    const std::lock_guard lock(mutex_);
    return hold(visible_);
}

ReadView ViewTracker::take_latest() const {
    const std::lock_guard lock(mutex_);
    return hold(current_);
}

void ViewTracker::publish(PublishedState state) {
    const std::lock_guard lock(mutex_);
    QD_ASSERT(state.seq >= current_.seq);
    QD_ASSERT(state.slots >= current_.slots);
    // Two states with the same sequence number would be indistinguishable, so new slots require a
    // new number. The first state after opening is the exception.
    current_ = state;
    // A state that adds no slots beyond the limit is visible at once, unless it must queue.
    if (deferred_.empty() && state.slots <= std::max(limit_, visible_.slots)) {
        visible_ = state;
        return;
    }
    const bool merges = !deferred_.empty() && (deferred_.size() >= kDeferredStatesMax ||
                                               deferred_.back().slots == state.slots);
    if (merges) {
        deferred_.back() = state;
    } else {
        deferred_.push_back(state);
    }
}

void ViewTracker::set_visible_limit(Slot slots) {
    const std::lock_guard lock(mutex_);
    limit_ = slots;
    while (!deferred_.empty() && deferred_.front().slots <= slots) {
        visible_ = deferred_.front();
        deferred_.pop_front();
    }
}

void ViewTracker::make_new_points_visible(const SlotColumns& columns) {
    const std::lock_guard lock(mutex_);
    if (deferred_.empty()) return;
    const Slot end = std::min(limit_, deferred_.front().slots);
    while (visible_.slots < end && columns.previous[visible_.slots] == kNoSlot &&
           columns.tombstoned.load(visible_.slots) == 0) {
        ++visible_.slots;
        ++visible_.live;
    }
}

void ViewTracker::make_latest_visible() {
    const std::lock_guard lock(mutex_);
    visible_ = current_;
    deferred_.clear();
}

PublishedState ViewTracker::current() const {
    const std::lock_guard lock(mutex_);
    return current_;
}

PublishedState ViewTracker::visible() const {
    const std::lock_guard lock(mutex_);
    return visible_;
}

OpSeq ViewTracker::oldest() const {
    const std::lock_guard lock(mutex_);
    if (in_use_.empty()) return visible_.seq;
    return std::min(visible_.seq, OpSeq(in_use_.front().seq));
}

void ViewTracker::release(OpSeq seq) const {
    const std::lock_guard lock(mutex_);
    const auto at = std::lower_bound(in_use_.begin(), in_use_.end(), seq.value,
                                     [](const Count& c, std::uint64_t s) { return c.seq < s; });
    QD_ASSERT(at != in_use_.end() && at->seq == seq.value && at->views > 0);
    --at->views;
    while (!in_use_.empty() && in_use_.front().views == 0)
        in_use_.pop_front();
    while (!in_use_.empty() && in_use_.back().views == 0)
        in_use_.pop_back();
}

}  // namespace qdrantd::segment
