// SPDX-License-Identifier: Apache-2.0
// Limits how many client updates this peer runs at once (performance.update_rate_limit). The others
// wait in order of arrival until their deadlines.
// How to use: call check_capacity(), then run(), and leave() after the update's response, whether
// it started or expired.
// Thread safety: all methods. Callbacks run on any thread that enters or leaves, or on the timer's.
// Ownership: must be owned by a shared_ptr; waiting updates are dropped with it.
// Errors: kUnavailable if too many updates wait; kTimeout for an update whose deadline passes while
// it waits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/concurrency/trampoline.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::cluster {

class UpdateLimiter : public std::enable_shared_from_this<UpdateLimiter> {
  public:
    static constexpr std::size_t kWaitingMax = 10000;
    using Expire = UniqueFunction<void(Error)>;

    /// REQUIRES: `concurrency_max` is at least 1.
    explicit UpdateLimiter(std::size_t concurrency_max) : concurrency_max_(concurrency_max) {}

    Status check_capacity() {
        const std::lock_guard lock(mutex_);
        if (waiting_.size() < kWaitingMax) return {};
        return Error{
            ErrorCode::kUnavailable,
            "too many updates are waiting for `performance.update_rate_limit`; retry later", 1};
    }
    /// Calls exactly one of `begin` and `expire`.
    void run(Deadline deadline, Task begin, Expire expire) {
        {
            const std::lock_guard lock(mutex_);
            const auto number = next_number_++;
            Timer::Ticket timer{};
            if (running_ + waiting_.size() >= concurrency_max_ && !deadline.is_never()) {
                timer = Timer::instance().at(deadline.when(), [weak = weak_from_this(), number] {
                    if (const auto self = weak.lock()) self->time_out(number);
                });
            }
            waiting_.emplace(number, Waiting{std::move(begin), std::move(expire), timer});
        }
        start_more();
    }
    void leave() {
        {
            const std::lock_guard lock(mutex_);
            --running_;
        }
        start_more();
    }

  private:
    struct Waiting {
        Task begin;
        Expire expire;
        Timer::Ticket timer;
    };

    void time_out(std::uint64_t number) {
        std::unique_lock lock(mutex_);
        auto update = waiting_.extract(number);
        if (update.empty()) return;
        ++running_;  // balanced by the leave() that follows its response
        lock.unlock();
        update.mapped().expire(
            Error{ErrorCode::kTimeout,
                  "the update timed out waiting for `performance.update_rate_limit` and was not "
                  "applied; retry it, or raise the limit",
                  1});
    }

    /// An update may finish before `begin` returns, and starting the next one from there would
    /// recurse.
    void start_more() {
        trampoline_.run([this] {
            while (auto update = admit_next()) {
                if (update.mapped().timer.second != 0)
                    Timer::instance().cancel(update.mapped().timer);
                update.mapped().begin();
            }
        });
    }
    std::map<std::uint64_t, Waiting>::node_type admit_next() {
        const std::lock_guard lock(mutex_);
        if (waiting_.empty() || running_ >= concurrency_max_) return {};
        ++running_;
        return waiting_.extract(waiting_.begin());
    }

    Trampoline trampoline_;
    const std::size_t concurrency_max_;
    std::mutex mutex_;                          // guards the members below
    std::map<std::uint64_t, Waiting> waiting_;  // in order of arrival
    std::uint64_t next_number_ = 0;
    std::size_t running_ = 0;
};

}  // namespace qdrantd::cluster
