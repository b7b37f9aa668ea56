// SPDX-License-Identifier: Apache-2.0
// One client waiting for its update: answered exactly once, by the writer or, at the deadline, by
// the timer. Thread safety: all methods. Ownership: shared by the queue and the timer; the reply is
// destroyed when it was called.
#pragma once

#include <memory>
#include <mutex>
#include <optional>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::shard {

class VisibilityWaiters;

class UpdateWaiter : public std::enable_shared_from_this<UpdateWaiter> {
  public:
    /// `shown`: keeps the answer of who waits until readers see what was done; null: nobody does.
    UpdateWaiter(bool wait, Reply<model::UpdateResult> reply, std::shared_ptr<VisibilityWaiters> shown = {})
        : wait_(wait), visibility_waiters_(std::move(shown)), reply_(std::move(reply)) {}
    UpdateWaiter(const UpdateWaiter&) = delete;
    UpdateWaiter& operator=(const UpdateWaiter&) = delete;
    /// Answers kUnavailable when nobody did.
    ~UpdateWaiter();

    [[nodiscard]] bool waits() const { return wait_; }
    /// From `deadline` on, the answer is kWaitTimeout, where it waits.
    void start_timer(Deadline deadline);
    /// From `deadline` on, the answer is `late`.
    void start_timer(Deadline deadline, Result<model::UpdateResult> late);
    /// The first answer counts.
    void answer(Result<model::UpdateResult> result);
    /// It is done, as the operation `seq`. A mistake of the request is told to who waits.
    void answer_done(OpSeq seq, std::optional<Error> client_error);
    /// It is done, and not shown: from the deadline on, that is the answer.
    void note_applied(OpSeq seq);
    /// As at the deadline.
    void respond_timed_out();

  private:
    const bool wait_;
    const std::shared_ptr<VisibilityWaiters> visibility_waiters_;
    std::mutex mutex_;
    std::optional<Result<model::UpdateResult>> timeout_response_;
    Reply<model::UpdateResult> reply_;
    Timer::Ticket ticket_{};
};

}  // namespace qdrantd::shard
