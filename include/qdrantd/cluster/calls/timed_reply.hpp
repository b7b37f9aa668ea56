// SPDX-License-Identifier: Apache-2.0
// Wraps a reply so that it is called once: by the work or at the deadline, whichever comes first.
// How to use: pass the result of make() to the work as its reply.
// Thread safety: all methods.
// Ownership: the returned reply owns the state.
#pragma once

#include <memory>
#include <mutex>
#include <utility>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/deadline.hpp>

namespace qdrantd::cluster {

template <typename T>
class TimedReply {
  public:
    /// If the work has not replied by `deadline`, `reply` receives `timeout_result`.
    static Reply<T> make(Reply<T> reply, Deadline deadline, Result<T> timeout_result) {
        if (deadline.is_never()) return reply;
        auto timed = std::make_shared<TimedReply>(std::move(reply));
        // The timer holds a weak reference, so that a completed reply is freed before its deadline.
        Timer::instance().at(deadline.when(),
                             [weak = std::weak_ptr<TimedReply>(timed),
                              timeout_result = std::move(timeout_result)]() mutable {
                                 if (const auto pending = weak.lock())
                                     pending->complete(std::move(timeout_result));
                             });
        return [timed = std::move(timed)](Result<T> result) { timed->complete(std::move(result)); };
    }

    explicit TimedReply(Reply<T> reply) : reply_(std::move(reply)) {}

  private:
    void complete(Result<T> result) {
        Reply<T> reply;
        {
            const std::lock_guard lock(mutex_);
            reply = std::exchange(reply_, {});
        }
        if (reply) reply(std::move(result));
    }

    std::mutex mutex_;
    Reply<T> reply_;
};

}  // namespace qdrantd::cluster
