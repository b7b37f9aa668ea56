// SPDX-License-Identifier: Apache-2.0
#include "shard/write/update_waiter.hpp"

#include "shard/write/visibility_waiters.hpp"

namespace qdrantd::shard {

UpdateWaiter::~UpdateWaiter() { respond(Error{ErrorCode::kUnavailable, "the shard stopped"}); }

void UpdateWaiter::start_timer(Deadline deadline) {
    if (!wait_) return;
    start_timer(deadline, model::UpdateResult{std::nullopt, model::UpdateStatus::kWaitTimeout});
}

void UpdateWaiter::start_timer(Deadline deadline, Result<model::UpdateResult> timeout_response) {
    if (deadline.is_never()) return;
    {
        const std::lock_guard lock(mutex_);
        timeout_response_ = std::move(timeout_response);
    }
    std::weak_ptr<UpdateWaiter> self = weak_from_this();
    const auto ticket = Timer::instance().at(deadline.when(), [self = std::move(self)] {
        if (const auto waiter = self.lock()) waiter->respond_timed_out();
    });
    const std::lock_guard lock(mutex_);
    ticket_ = ticket;
}

void UpdateWaiter::respond(Result<model::UpdateResult> result) {
    Reply<model::UpdateResult> reply;
    Timer::Ticket ticket;
    {
        const std::lock_guard lock(mutex_);
        reply = std::move(reply_);
        reply_ = {};
        ticket = ticket_;
    }
    if (!reply) return;
    if (ticket.second != 0) Timer::instance().cancel(ticket);
    reply(std::move(result));
}

void UpdateWaiter::record_applied(OpSeq seq) {
    const std::lock_guard lock(mutex_);
    timeout_response_ = model::UpdateResult{seq.value, model::UpdateStatus::kWaitTimeout};
}

void UpdateWaiter::respond_timed_out() {
    std::optional<Result<model::UpdateResult>> timeout_response;
    {
        const std::lock_guard lock(mutex_);
        timeout_response = timeout_response_;
    }
    if (timeout_response) respond(*std::move(timeout_response));
}

bool UpdateWaiter::has_responded() const {
    const std::lock_guard lock(mutex_);
    return !reply_;
}

void UpdateWaiter::respond_done(OpSeq seq, std::optional<Error> client_error) {
    if (client_error && wait_) return respond(std::move(*client_error));
    if (wait_ && visibility_waiters_ != nullptr &&
        visibility_waiters_->keep(shared_from_this(), seq))
        return;
    respond(model::UpdateResult{
        seq.value, wait_ ? model::UpdateStatus::kCompleted : model::UpdateStatus::kAcknowledged});
}

}  // namespace qdrantd::shard
