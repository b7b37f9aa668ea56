// SPDX-License-Identifier: Apache-2.0
#include "engine/read_view.hpp"

#include <algorithm>

#include <qdrantd/common/assert.hpp>

namespace qdrantd::engine {

ReadView::~ReadView() {
    if (tracker_ != nullptr) tracker_->release(state_.seq);
}

ReadView ViewTracker::hold(Published state) {
    const auto seq = state.seq.value;
    auto at = in_use_.end();
    while (at != in_use_.begin() && std::prev(at)->seq >= seq)
        --at;
    if (at == in_use_.end() || at->seq != seq) at = in_use_.insert(at, {seq, 0});
    ++at->views;
    return {this, state};
}

ReadView ViewTracker::take() {
    const std::lock_guard lock(mutex_);
    return hold(shown_);
}

ReadView ViewTracker::take_latest() {
    const std::lock_guard lock(mutex_);
    return hold(current_);
}

void ViewTracker::publish(Published state) {
    const std::lock_guard lock(mutex_);
    QD_ASSERT(state.seq >= current_.seq);
    QD_ASSERT(state.slots >= current_.slots);
    // Two states under one number would be told apart by nothing, so slots may only come with a
    // new number; the first state (after opening) is the exception.
    current_ = state;
    // What only changes or removes points that are shown waits for nothing.
    if (hidden_.empty() && state.slots <= std::max(limit_, shown_.slots)) {
        shown_ = state;
        return;
    }
    const bool joins =
        !hidden_.empty() && (hidden_.size() >= kHiddenMax || hidden_.back().slots == state.slots);
    if (joins) {
        hidden_.back() = state;
    } else {
        hidden_.push_back(state);
    }
}

void ViewTracker::show(Slot slots) {
    const std::lock_guard lock(mutex_);
    limit_ = slots;
    while (!hidden_.empty() && hidden_.front().slots <= slots) {
        shown_ = hidden_.front();
        hidden_.pop_front();
    }
}

void ViewTracker::show_new_points(const SlotColumns& columns) {
    const std::lock_guard lock(mutex_);
    if (hidden_.empty()) return;
    const Slot end = std::min(limit_, hidden_.front().slots);
    while (shown_.slots < end && columns.previous[shown_.slots] == kNoSlot &&
           columns.ended.load(shown_.slots) == 0) {
        ++shown_.slots;
        ++shown_.live;
    }
}

void ViewTracker::show_latest() {
    const std::lock_guard lock(mutex_);
    shown_ = current_;
    hidden_.clear();
}

Published ViewTracker::current() const {
    const std::lock_guard lock(mutex_);
    return current_;
}

Published ViewTracker::shown() const {
    const std::lock_guard lock(mutex_);
    return shown_;
}

OpSeq ViewTracker::oldest() const {
    const std::lock_guard lock(mutex_);
    if (in_use_.empty()) return shown_.seq;
    return std::min(shown_.seq, OpSeq(in_use_.front().seq));
}

void ViewTracker::release(OpSeq seq) {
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

}  // namespace qdrantd::engine
