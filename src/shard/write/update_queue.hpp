// SPDX-License-Identifier: Apache-2.0
// Updates waiting for a shard's writer, and the lane that works them off: one at a time, in order,
// on a shared executor. How to use: reserve() room from any thread, submit() into it; `work` is
// called on the lane with the next group, never at the same time as itself. Where the queue is
// full, those who ask for room wait for it in their order, a bounded number of them, until their
// deadlines. run_between_batches() puts a task between two groups. stop() refuses new work, lets the lane
// finish, and returns when it is idle. Thread safety: all methods; stop() not from the lane.
// Ownership: borrows the executor; rooms borrow the queue. Errors: kUnavailable for a stopped queue
// and where too many wait already, kTimeout for who found no room in time.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>

#include <qdrantd/base/memory/byte_budget.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/executor.hpp>

#include "shard/write/update_waiter.hpp"

namespace qdrantd::shard {

struct PendingUpdate {
    model::UpdateOperation operation;
    std::shared_ptr<UpdateWaiter> waiter;
    std::size_t bytes = 0;
    ByteBudget::Reservation held = {};  // of the budget of all shards, until applied or dropped
    OperationId id = {};         // the client's; origin 0: none
};

class UpdateQueue {
  public:
    struct Options {
        Executor* executor = nullptr;
        std::size_t operations_max = 200;
        std::size_t bytes_max = 256UL << 20;
        std::size_t waiting_max = 1000;           // for room; their bytes are bounded by the budget
        std::shared_ptr<ByteBudget> budget = {};  // of all shards; null: none
        std::size_t group_operations_max = 64;
        std::size_t group_bytes_max = 16UL << 20;
    };
    using Work = std::function<void(std::vector<PendingUpdate>)>;

    /// Of one update; given back when it is destroyed unused. The queue outlives it.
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
            if (queue_ != nullptr) queue_->give_back(bytes_);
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

    /// Room for an update of `bytes`: at once, or when its turn comes.
    void reserve(std::size_t bytes, Deadline deadline, Reply<Permit> reply);
    /// Answers an error itself; the waiter is then not called.
    Status submit(model::UpdateOperation operation, std::shared_ptr<UpdateWaiter> waiter, Permit room,
                  OperationId id = {});
    /// Runs on the lane after what was submitted before it began, or a part of that. An error when
    /// the queue stopped or the executor refuses: the task is destroyed.
    Status run_between_batches(Task task);
    void stop();
    /// Updates queued or being worked on.
    [[nodiscard]] std::size_t length() const;
    /// Nothing is queued, being worked on, or reserved.
    [[nodiscard]] bool idle() const;
    /// Who waits for room; those whose deadline passed may be counted for a while.
    [[nodiscard]] std::size_t waiting() const;

  private:
    class PermitRequest;
    using Grants = std::vector<std::pair<Reply<Permit>, Permit>>;

    [[nodiscard]] bool fits(std::size_t bytes) const;
    Grants grant_permits();
    static void deliver_permits(Grants&& grants);
    void give_back(std::size_t bytes);
    Status start_strand();
    void run_strand();
    /// Releases `lock` while the group is being worked on.
    void commit_group(std::unique_lock<std::mutex>& lock);
    std::vector<PendingUpdate> take_group();

    const Options options_;
    const Work work_;
    mutable std::mutex mutex_;
    std::condition_variable idle_;
    std::deque<PendingUpdate> updates_;
    std::deque<std::shared_ptr<PermitRequest>> waiting_;
    std::deque<Task> tasks_;
    std::size_t bytes_ = 0;     // of reserved rooms, updates_ and what is in work
    std::size_t reserved_ = 0;  // rooms that are not used yet
    std::size_t in_progress_ = 0;
    bool running_ = false;
    bool stopped_ = false;
};

}  // namespace qdrantd::shard
