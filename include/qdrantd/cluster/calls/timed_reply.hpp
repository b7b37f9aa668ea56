// SPDX-License-Identifier: Apache-2.0
// A reply that the work or the deadline gives, whichever comes first. How to use: keep what make()
// returns as the reply of the work. Thread safety: all methods. Ownership: kept by whoever answers.
#pragma once

#include <memory>
#include <mutex>
#include <utility>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::cluster {

template <typename T>
class TimedReply {
  public:
    /// At `deadline` the answer is `late`.
    static Reply<T> make(Reply<T> reply, Deadline deadline, Result<T> late) {
        if (deadline.is_never()) return reply;
        auto timed = std::make_shared<TimedReply>(std::move(reply));
        // Held weakly, so that an answered reply does not live until its deadline.
        Timer::instance().at(deadline.when(), [held = std::weak_ptr<TimedReply>(timed),
                                               late = std::move(late)]() mutable {
            if (const auto waiting = held.lock()) waiting->complete(std::move(late));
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
