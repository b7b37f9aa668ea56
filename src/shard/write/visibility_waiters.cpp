// SPDX-License-Identifier: Apache-2.0
#include "shard/write/visibility_waiters.hpp"

#include <algorithm>

namespace qdrantd::shard {

bool VisibilityWaiters::keep(const std::shared_ptr<UpdateWaiter>& waiter, OpSeq seq) {
    if (!active_.load()) return false;
    if (const auto visible = visible_seq_(); visible && *visible >= seq) return false;
    // The write is applied, so a timeout reports its position.
    waiter->set_timeout_response(model::UpdateResult{seq.value, model::UpdateStatus::kWaitTimeout});
    bool ended = false;
    {
        const std::lock_guard lock(mutex_);
        ended = ended_;
        if (!ended) {
            sweep_timed_out();
            waiting_.emplace(seq, waiter);
        }
    }
    if (ended) {
        waiter->respond_timed_out();
    } else {
        poll();  // it may have become visible meanwhile
    }
    return true;
}

void VisibilityWaiters::sweep_timed_out() {
    if (waiting_.size() < sweep_size_) return;
    std::erase_if(waiting_, [](const auto& entry) { return entry.second->has_responded(); });
    sweep_size_ = std::max(kSweepSizeMin, 2 * waiting_.size());
}

void VisibilityWaiters::poll() {
    const auto visible = visible_seq_();
    Waiting released;
    {
        const std::lock_guard lock(mutex_);
        while (!waiting_.empty() && (!visible || waiting_.begin()->first <= *visible))
            released.insert(waiting_.extract(waiting_.begin()));
    }
    for (const auto& [seq, waiter] : released) {
        if (visible) {
            waiter->respond(model::UpdateResult{seq.value, model::UpdateStatus::kCompleted});
        } else {
            waiter->respond_timed_out();
        }
    }
}

void VisibilityWaiters::end() {
    Waiting released;
    {
        const std::lock_guard lock(mutex_);
        ended_ = true;
        released.swap(waiting_);
    }
    for (const auto& [seq, waiter] : released)
        waiter->respond_timed_out();
}

}  // namespace qdrantd::shard
