// SPDX-License-Identifier: Apache-2.0
// A client that waits for its update. It gets exactly one response, from the writer or, at the
// deadline, from the timer.
// Thread safety: all methods are thread-safe.
#pragma once

#include <memory>
#include <optional>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/point/update.hpp>

#include "shard/timed_reply.hpp"

namespace qdrantd::shard {

class VisibilityWaiters;

class UpdateWaiter : public TimedReply<model::UpdateResult> {
  public:
    /// `visibility_waiters`, if not null, delays a `wait` response until the write is visible.
    UpdateWaiter(bool wait, Reply<model::UpdateResult> reply,
                 std::shared_ptr<VisibilityWaiters> visibility_waiters = {})
        : TimedReply(std::move(reply)),
          wait_(wait),
          visibility_waiters_(std::move(visibility_waiters)) {}
    ~UpdateWaiter() {
        if (auto reply = take()) reply(Error{ErrorCode::kUnavailable, "the shard stopped"});
    }

    [[nodiscard]] bool waits() const { return wait_; }
    /// Reports that the update became operation `seq`. Only a `wait` caller gets `client_error`.
    void respond_done(OpSeq seq, const std::optional<Error>& client_error);

  private:
    const bool wait_;
    const std::shared_ptr<VisibilityWaiters> visibility_waiters_;
};

}  // namespace qdrantd::shard
