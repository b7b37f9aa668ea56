// SPDX-License-Identifier: Apache-2.0
// A shared memory budget.
// Usage: call take() before allocating, keep the Reservation while the memory is in use, and reject
// the work if there is none. Alternatively wait with take_until(), without holding another
// reservation of the same budget.
// Thread safety: ByteBudget is thread-safe. A Reservation belongs to one thread at a time.
// Ownership: a Reservation shares ownership of the budget, so it may outlive the budget's creator.
// Units: bytes, as estimated by the caller.
// Invariants: used() is the sum of all reservations. It exceeds the limit only if an oversized
// reservation was granted while the budget was unused.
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
        /// Releases everything above `bytes`.
        void shrink(std::size_t bytes) {
            if (bytes >= bytes_) return;
            budget_->release(bytes_ - bytes);
            bytes_ = bytes;
        }
        /// Absorbs `other`. REQUIRES: both belong to the same budget, or this one is empty.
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

    /// Returns nullopt if the budget is exhausted. A request larger than the limit is granted while
    /// the budget is unused, because it could otherwise never be served.
    std::optional<Reservation> take(std::size_t bytes) {
        auto used = used_.load();
        do {
            const bool fits = bytes <= limit_ && used <= limit_ - bytes;
            if (!fits && used != 0) return std::nullopt;
        } while (!used_.compare_exchange_weak(used, used + bytes));
        return Reservation(shared_from_this(), bytes);
    }
    /// Like take(), but waits for capacity. Returns nullopt if the deadline passes first.
    std::optional<Reservation> take_until(std::size_t bytes, Deadline deadline) {
        if (auto reservation = take(bytes)) return reservation;
        std::optional<Reservation> reservation;
        std::unique_lock lock(mutex_);
        // Register before checking again, so that any release after that check sees the waiter.
        waiting_.fetch_add(1);
        const auto try_take = [&] { return (reservation = take(bytes)).has_value(); };
        if (deadline.is_never()) {
            freed_.wait(lock, try_take);
        } else {
            freed_.wait_until(lock, deadline.when(), try_take);
        }
        waiting_.fetch_sub(1);
        return reservation;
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
    std::mutex mutex_;  // held by take_until() between its check and its wait
    std::condition_variable freed_;
};

}  // namespace qdrantd
