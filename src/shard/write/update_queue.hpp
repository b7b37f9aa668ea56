// SPDX-License-Identifier: Apache-2.0
// The queue of updates for a shard's writer, and the strand that processes them in order on a
// shared executor.
// Usage: reserve() a permit, then submit() the update with it. The strand calls `work` with one
// group of updates at a time. While the queue is full, a bounded number of callers wait for a
// permit in FIFO order, each until its deadline. stop() rejects new work and waits for the strand
// to finish.
// Thread safety: all methods are thread-safe. The strand must not call stop().
// Ownership: borrows the executor. Permits borrow the queue.
// Errors: kUnavailable if the queue has stopped or too many callers wait, and kTimeout if no permit
// became available in time.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/memory/byte_budget.hpp>

#include "shard/write/update_waiter.hpp"

namespace qdrantd::shard {

struct PendingUpdate {
    model::UpdateOperation operation;
    std::shared_ptr<UpdateWaiter> waiter;
    std::size_t bytes = 0;
    /// The update's share of the budget of all shards, until it is applied or dropped.
    ByteBudget::Reservation held = {};
    OperationId id = {};  // from the client; origin 0 if there is none
};

class UpdateQueue {
  public:
    struct Options {
        Executor* executor = nullptr;
        std::size_t operations_max = 200;
        std::size_t bytes_max = 256UL << 20;
        std::size_t waiting_max = 1000;           // callers that wait for a permit
        std::shared_ptr<ByteBudget> budget = {};  // shared by all shards; may be null
        std::size_t group_operations_max = 64;
        std::size_t group_bytes_max = 16UL << 20;
    };
    using Work = std::function<void(std::vector<PendingUpdate>)>;

    /// Capacity for one update, which is released if it is destroyed unused. The queue must outlive
    /// it.
    class Permit {
      public:
        Permit() = default;
        Permit(Permit&& other) noexcept
            : queue_(std::exchange(other.queue_, nullptr)),
              bytes_(other.bytes_),
              held_(std::move(other.held_)) {}
        Permit& operator=(Permit&& other) noexcept {
            Permit taken(std::move(other));
            std::swap(queue_, taken.queue_);
            std::swap(bytes_, taken.bytes_);
            std::swap(held_, taken.held_);
            return *this;
        }
        ~Permit() {
            if (queue_ != nullptr) queue_->release(bytes_);
        }

      private:
        friend class UpdateQueue;
        Permit(UpdateQueue& queue, std::size_t bytes, ByteBudget::Reservation held)
            : queue_(&queue), bytes_(bytes), held_(std::move(held)) {}
        UpdateQueue* queue_ = nullptr;
        std::size_t bytes_ = 0;
        ByteBudget::Reservation held_;
    };

    UpdateQueue(Options options, Work work);
    ~UpdateQueue();

    /// Replies with a permit for an update of `bytes`, inline if there is capacity.
    void reserve(std::size_t bytes, Deadline deadline, Reply<Permit> reply);
    /// If this returns an error, the queue does not call the waiter.
    Status submit(model::UpdateOperation operation, std::shared_ptr<UpdateWaiter> waiter,
                  Permit permit, OperationId id = {});
    /// Runs `task` on the strand between two groups, possibly ahead of queued updates. If the queue
    /// has stopped or the executor is full, it returns an error and destroys the task.
    Status run_between_batches(Task task);
    void stop();
    /// Returns the number of updates that are queued or in progress.
    [[nodiscard]] std::size_t length() const;
    /// Returns whether nothing is queued, in progress or reserved.
    [[nodiscard]] bool idle() const;
    /// Returns the number of callers that wait for a permit, which may include expired ones.
    [[nodiscard]] std::size_t waiting() const;

  private:
    class PermitRequest;
    using Grants = std::vector<std::pair<Reply<Permit>, Permit>>;

    [[nodiscard]] bool fits(std::size_t bytes) const;
    Grants grant_permits();
    static void deliver_permits(Grants&& grants);
    void release(std::size_t bytes);
    Status start_strand();
    void run_strand();
    /// Releases `lock` while the group is being processed.
    void commit_group(std::unique_lock<std::mutex>& lock);
    std::vector<PendingUpdate> take_group();

    const Options options_;
    const Work work_;
    mutable std::mutex mutex_;
    std::condition_variable idle_;
    std::deque<PendingUpdate> updates_;
    std::deque<std::shared_ptr<PermitRequest>> waiting_;
    std::deque<Task> tasks_;
    std::size_t bytes_ = 0;     // of permits, queued updates and those in progress
    std::size_t reserved_ = 0;  // the number of unused permits
    std::size_t in_progress_ = 0;
    bool running_ = false;
    bool stopped_ = false;
};

}  // namespace qdrantd::shard
