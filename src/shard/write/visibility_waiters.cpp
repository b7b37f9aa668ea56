// SPDX-License-Identifier: Apache-2.0
#include "shard/write/visibility_waiters.hpp"

namespace qdrantd::shard {

bool VisibilityWaiters::keep(const std::shared_ptr<UpdateWaiter>& waiter, OpSeq seq) {
    if (!active_.load()) return false;
    if (const auto shown = visible_seq_(); shown && *shown >= seq) return false;
    waiter->note_applied(seq);
    bool ended = false;
    {
        const std::lock_guard lock(mutex_);
        ended = ended_;
        if (!ended) waiting_.emplace(seq, waiter);
    }
    if (ended) {
        waiter->respond_timed_out();
    } else {
        poll();  // it may have been shown meanwhile
    }
    return true;
}

void VisibilityWaiters::poll() {
    const auto shown = visible_seq_();
    Waiting told;
    {
        const std::lock_guard lock(mutex_);
        while (!waiting_.empty() && (!shown || waiting_.begin()->first <= *shown))
            told.insert(waiting_.extract(waiting_.begin()));
    }
    for (const auto& [seq, waiter] : told) {
        if (shown) {
            waiter->answer(model::UpdateResult{seq.value, model::UpdateStatus::kCompleted});
        } else {
            waiter->respond_timed_out();
        }
    }
}

void VisibilityWaiters::end() {
    Waiting told;
    {
        const std::lock_guard lock(mutex_);
        ended_ = true;
        told.swap(waiting_);
    }
    for (const auto& [seq, waiter] : told)
        waiter->respond_timed_out();
}

}  // namespace qdrantd::shard
