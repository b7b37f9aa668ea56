// SPDX-License-Identifier: Apache-2.0
// Runs changes to collections one at a time. Each change replies exactly once.
// Thread safety: all methods.
// Ownership: borrows the executor, which must have one thread.
#pragma once

#include <memory>
#include <utility>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>

namespace qdrantd::cluster {

class ControlStrand {
  public:
    explicit ControlStrand(Executor& executor) : executor_(executor) {}

    /// Runs `work(reply)`, which may reply later.
    template <typename T, typename Work>
    void run_async(Deadline deadline, Reply<T> reply, Work work) {
        // The reply is shared because the executor destroys a task that it rejects.
        auto shared_reply = std::make_shared<Reply<T>>(std::move(reply));
        auto posted = executor_.post([shared_reply, deadline, work = std::move(work)]() mutable {
            if (deadline.passed()) {
                (*shared_reply)(
                    Error{ErrorCode::kTimeout, "the change waited in the queue past its deadline"});
                return;
            }
            work(std::move(*shared_reply));
        });
        if (!posted.ok()) (*shared_reply)(std::move(posted).error());
    }

    /// Runs `work()` and replies with its result.
    template <typename T, typename Work>
    void run(Deadline deadline, Reply<T> reply, Work work) {
        run_async<T>(deadline, std::move(reply),
                     [work = std::move(work)](Reply<T> on_done) mutable { on_done(work()); });
    }

  private:
    Executor& executor_;
};

}  // namespace qdrantd::cluster
