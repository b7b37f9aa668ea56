// SPDX-License-Identifier: Apache-2.0
// A bound in bytes that many share: what a process may hold of something at once. How to use:
// take() before the memory is used, keep the Hold as long as it is, refuse the work where there is
// none; or wait for room with take_until(), holding nothing of the same budget meanwhile. Thread
// safety: all methods; a Hold belongs to one thread at a time. Ownership: a Hold
// shares the budget, so it may outlive whoever made it. Errors: none; an empty optional is a
// refusal. Units: bytes, as estimated by the caller. Invariants: used() is the sum of the Holds,
// and at most the limit except for a Hold that was alone when it was taken.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include <qdrantd/base/deadline.hpp>

namespace qdrantd {

class ByteBudget : public std::enable_shared_from_this<ByteBudget> {
  public:
    class Reservation {
      public:
        Reservation() = default;
        Reservation(Reservation&& other) noexcept
            : budget_(std::move(other.budget_)), bytes_(std::exchange(other.bytes_, 0)) {}
        Reservation& operator=(Reservation&& other) noexcept {
            if (this == &other) return *this;
            shrink(0);
            budget_ = std::move(other.budget_);
            bytes_ = std::exchange(other.bytes_, 0);
            return *this;
        }
        ~Reservation() { shrink(0); }
        /// Gives back what is above `bytes`.
        void shrink(std::size_t bytes) {
            if (bytes >= bytes_) return;
            budget_->release(bytes_ - bytes);
            bytes_ = bytes;
        }
        /// Takes over what `other` holds. REQUIRES: both are of one budget, or this one is empty.
        void join(Reservation other) {
            if (!budget_) budget_ = other.budget_;
            bytes_ += std::exchange(other.bytes_, 0);
        }
        [[nodiscard]] std::size_t bytes() const { return bytes_; }

      private:
        friend class ByteBudget;
        Reservation(std::shared_ptr<ByteBudget> budget, std::size_t bytes)
            : budget_(std::move(budget)), bytes_(bytes) {}
        std::shared_ptr<ByteBudget> budget_;
        std::size_t bytes_ = 0;
    };

    static std::shared_ptr<ByteBudget> make(std::size_t limit) {
        return std::shared_ptr<ByteBudget>(new ByteBudget(limit));
    }

    /// One that is larger than the whole budget is taken when nothing else is held: it could never
    /// be served otherwise.
    std::optional<Reservation> take(std::size_t bytes) {
        auto used = used_.load();
        do {
            const bool fits = bytes <= limit_ && used <= limit_ - bytes;
            if (!fits && used != 0) return std::nullopt;
        } while (!used_.compare_exchange_weak(used, used + bytes));
        return Reservation(shared_from_this(), bytes);
    }
    /// take(), waiting for room; nothing when none came free before the deadline.
    std::optional<Reservation> take_until(std::size_t bytes, Deadline deadline) {
        if (auto hold = take(bytes)) return hold;
        std::optional<Reservation> hold;
        std::unique_lock lock(mutex_);
        // Before it looks again: who gives back after that look sees it waiting.
        waiting_.fetch_add(1);
        const auto taken = [&] { return (hold = take(bytes)).has_value(); };
        if (deadline.is_never()) {
            freed_.wait(lock, taken);
        } else {
            freed_.wait_until(lock, deadline.when(), taken);
        }
        waiting_.fetch_sub(1);
        return hold;
    }
    [[nodiscard]] std::size_t used() const { return used_.load(); }
    [[nodiscard]] std::size_t limit() const { return limit_; }

  private:
    explicit ByteBudget(std::size_t limit) : limit_(limit) {}
    void release(std::size_t bytes) {
        used_.fetch_sub(bytes);
        if (waiting_.load() == 0) return;
        { const std::lock_guard lock(mutex_); }
        freed_.notify_all();
    }

    const std::size_t limit_;
    std::atomic<std::size_t> used_{0};
    std::atomic<std::size_t> waiting_{0};
    std::mutex mutex_;  // of take_until() between its look and its wait
    std::condition_variable freed_;
};

}  // namespace qdrantd
