// SPDX-License-Identifier: Apache-2.0
// Runs the asynchronous calls of one request with bounded concurrency, so that a large request does
// not starve others. After the first error no more calls start, and that error is the reply once
// the running calls have finished.
// How to use: call FanOut<T>::run().
// Thread safety: calls start and reply on any thread.
// Ownership: kept alive by its pending calls.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd {

/// Calls `next` on `executor`. If the executor rejects the task, `next` receives that error on the
/// calling thread instead.
inline void resume_on(Executor& executor, Reply<void> next) {
    // The continuation is shared because an executor destroys a task that it rejects.
    const auto shared = std::make_shared<Reply<void>>(std::move(next));
    auto posted = executor.post([shared] { std::exchange(*shared, {})({}); });
    if (!posted.ok()) (*shared)(std::move(posted));
}

/// The most calls that one request has in flight.
inline constexpr std::size_t kConcurrentCallsMax = 8;

template <typename T>
class FanOut : public std::enable_shared_from_this<FanOut<T>> {
  public:
    using Call = std::function<void(std::size_t index, Reply<T>)>;

    /// Replies with one result for each index below `count`, in order.
    static void run(std::size_t count, Call call, Reply<std::vector<T>> reply) {
        if (count == 0) return reply(std::vector<T>{});
        auto calls = std::shared_ptr<FanOut>(new FanOut(count, std::move(call), std::move(reply)));
        calls->start_more();
    }

  private:
    FanOut(std::size_t count, Call call, Reply<std::vector<T>> reply)
        : call_(std::move(call)), reply_(std::move(reply)), results_(count) {}

    /// Only one thread starts calls at a time. A call may reply before it returns, and starting the
    /// next call from that reply would recurse.
    void start_more() {
        std::unique_lock lock(mutex_);
        if (starting_) return;
        starting_ = true;
        while (!error_ && started_ < results_.size() && running_ < kConcurrentCallsMax) {
            const auto index = started_++;
            ++running_;
            lock.unlock();
            call_(index, [self = this->shared_from_this(), index](Result<T> result) {
                self->on_result(index, std::move(result));
            });
            lock.lock();
        }
        starting_ = false;
        const bool ended = running_ == 0 && (error_ || started_ == results_.size());
        if (!ended || !reply_) return;
        auto reply = std::exchange(reply_, {});
        lock.unlock();
        finish(std::move(reply));
    }

    void on_result(std::size_t index, Result<T> result) {
        {
            const std::lock_guard lock(mutex_);
            --running_;
            if (result.ok()) {
                results_[index] = std::move(result).value();
            } else if (!error_) {
                error_ = std::move(result).error();
            }
        }
        start_more();
    }

    /// Runs without the lock, because no call is left to touch the state.
    void finish(Reply<std::vector<T>> reply) {
        if (error_) return reply(std::move(*error_));
        std::vector<T> all;
        all.reserve(results_.size());
        for (auto& result : results_)
            all.push_back(std::move(*result));
        reply(std::move(all));
    }

    const Call call_;
    std::mutex mutex_;
    Reply<std::vector<T>> reply_;  // empty after the reply
    std::size_t started_ = 0;
    std::size_t running_ = 0;
    bool starting_ = false;
    std::optional<Error> error_;
    std::vector<std::optional<T>> results_;
};

}  // namespace qdrantd
