// SPDX-License-Identifier: Apache-2.0
// The reply to a caller that waits until a deadline. The first response wins, whether it comes from
// the owner or from the timer, and the reply is destroyed once it has been called.
// Thread safety: all methods are thread-safe.
// Ownership: create it with make_shared, because the timer holds a weak pointer.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/deadline.hpp>

namespace qdrantd::shard {

template <typename T>
class TimedReply : public std::enable_shared_from_this<TimedReply<T>> {
  public:
    explicit TimedReply(Reply<T> reply) : reply_(std::move(reply)) {}

    void start_timer(Deadline deadline, Result<T> timeout_response) {
        if (deadline.is_never()) return;
        const std::lock_guard lock(mutex_);
        timeout_response_.emplace(std::move(timeout_response));
        ticket_ = Timer::instance().at(deadline.when(), [weak = this->weak_from_this()] {
            if (const auto self = weak.lock()) self->respond_timed_out();
        });
    }
    void set_timeout_response(Result<T> response) {
        const std::lock_guard lock(mutex_);
        timeout_response_.emplace(std::move(response));
    }
    /// Responds as if the deadline had passed.
    void respond_timed_out() {
        std::unique_lock lock(mutex_);
        auto response = std::exchange(timeout_response_, std::nullopt);
        lock.unlock();
        if (response) respond(*std::move(response));
    }
    void respond(Result<T> result) {
        if (auto reply = take()) reply(std::move(result));
    }
    /// Hands the reply over to the caller. It is empty if there has been a response.
    Reply<T> take() {
        const std::lock_guard lock(mutex_);
        if (ticket_.second != 0) Timer::instance().cancel(std::exchange(ticket_, {}));
        return std::exchange(reply_, {});
    }
    [[nodiscard]] bool has_responded() const {
        const std::lock_guard lock(mutex_);
        return !reply_;
    }

  private:
    mutable std::mutex mutex_;
    Reply<T> reply_;
    std::optional<Result<T>> timeout_response_;
    Timer::Ticket ticket_{};
};

}  // namespace qdrantd::shard
