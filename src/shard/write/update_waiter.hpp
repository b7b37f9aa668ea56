// SPDX-License-Identifier: Apache-2.0
// A client that waits for its update. It gets exactly one response, from the writer or, at the
// deadline, from the timer.
// Thread safety: all methods are thread-safe.
// Ownership: the queue owns it, and the timer holds a weak pointer. The reply is destroyed once it
// has been called.
#pragma once

#include <memory>
#include <mutex>
#include <optional>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::shard {

class VisibilityWaiters;

class UpdateWaiter : public std::enable_shared_from_this<UpdateWaiter> {
  public:
    /// `visibility_waiters`, if not null, delays a `wait` response until the write is visible.
    UpdateWaiter(bool wait, Reply<model::UpdateResult> reply,
                 std::shared_ptr<VisibilityWaiters> visibility_waiters = {})
        : wait_(wait),
          visibility_waiters_(std::move(visibility_waiters)),
          reply_(std::move(reply)) {}
    UpdateWaiter(const UpdateWaiter&) = delete;
    UpdateWaiter& operator=(const UpdateWaiter&) = delete;
    /// Responds with kUnavailable if there has been no response.
    ~UpdateWaiter();

    [[nodiscard]] bool waits() const { return wait_; }
    /// With `wait`, responds with kWaitTimeout at the deadline.
    void start_timer(Deadline deadline);
    /// Responds with `timeout_response` at the deadline.
    void start_timer(Deadline deadline, Result<model::UpdateResult> timeout_response);
    /// Only the first response has an effect.
    void respond(Result<model::UpdateResult> result);
    /// Reports that the update became operation `seq`. Only a `wait` caller gets `client_error`.
    void respond_done(OpSeq seq, std::optional<Error> client_error);
    /// Makes a timeout report kWaitTimeout with `seq`, because the write is applied but deferred.
    void record_applied(OpSeq seq);
    /// Responds as if the deadline had passed.
    void respond_timed_out();
    [[nodiscard]] bool has_responded() const;

  private:
    const bool wait_;
    const std::shared_ptr<VisibilityWaiters> visibility_waiters_;
    mutable std::mutex mutex_;
    std::optional<Result<model::UpdateResult>> timeout_response_;
    Reply<model::UpdateResult> reply_;
    Timer::Ticket ticket_{};
};

}  // namespace qdrantd::shard
