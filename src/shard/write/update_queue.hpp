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

#include "shard/shard_name.hpp"
#include "shard/write/resolver.hpp"
#include "shard/write/update_waiter.hpp"

namespace qdrantd::shard {

struct PendingUpdate {
    Resolution resolution;
    std::shared_ptr<UpdateWaiter> waiter;
    OperationId id = {};  // from the client; origin 0 if there is none
    // The queue fills in the rest from the permit.
    std::size_t bytes = 0;
    /// The update's share of the budget of all shards, until it is applied or dropped.
    ByteBudget::Reservation held = {};
};

class UpdateQueue {
  public:
    struct Options {
        Executor* executor = nullptr;
        ShardName shard = {};
        std::size_t operations_max = 200;
        std::size_t bytes_max = 256UL << 20;
        std::size_t waiting_max = 1000;           // callers that wait for a permit
        std::shared_ptr<ByteBudget> budget = {};  // shared by all shards; may be null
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
        /// REQUIRES: the queue's mutex is held.
        Permit(UpdateQueue& queue, std::size_t bytes) : queue_(&queue), bytes_(bytes) {
            ++queue.reserved_;
            queue.bytes_ += bytes;
        }
        UpdateQueue* queue_ = nullptr;
        std::size_t bytes_ = 0;
        ByteBudget::Reservation held_;
    };

    UpdateQueue(Options options, Work work);
    ~UpdateQueue();

    /// Replies with a permit for an update of `bytes`, inline if there is capacity.
    void reserve(std::size_t bytes, Deadline deadline, Reply<Permit> reply);
    /// If this returns an error, the queue does not call the waiter.
    Status submit(PendingUpdate update, Permit permit);
    /// Runs `task` on the strand between two groups, possibly ahead of queued updates. If the queue
    /// has stopped or the executor is full, it returns an error and destroys the task.
    Status run_between_batches(Task task);
    void stop();
    /// Returns the number of updates that are queued or in progress.
    [[nodiscard]] std::size_t length() const;
    /// Returns whether nothing is queued, in progress or reserved.
    [[nodiscard]] bool idle() const;

  private:
    /// A caller that waits for a permit. The grant, the deadline and stop() race to take its reply.
    struct PermitRequest {
        std::size_t bytes = 0;
        std::shared_ptr<TimedReply<Permit>> reply;
    };

    [[nodiscard]] bool fits(std::size_t bytes) const;
    /// Grants permits in FIFO order, and unlocks `lock` before it delivers them.
    void grant_permits(std::unique_lock<std::mutex>& lock);
    void release(std::size_t bytes);
    Status start_strand();
    void run_strand();
    /// Releases `lock` while the group is being processed.
    void commit_group(std::unique_lock<std::mutex>& lock);

    const Options options_;
    const Work work_;
    mutable std::mutex mutex_;
    std::condition_variable idle_;
    std::deque<PendingUpdate> updates_;
    std::deque<PermitRequest> waiting_;
    std::deque<Task> tasks_;
    std::size_t bytes_ = 0;     // of permits, queued updates and those in progress
    std::size_t reserved_ = 0;  // the number of unused permits
    std::size_t in_progress_ = 0;
    bool running_ = false;
    bool stopped_ = false;
};

}  // namespace qdrantd::shard
