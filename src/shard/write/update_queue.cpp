// SPDX-License-Identifier: Apache-2.0
#include "shard/write/update_queue.hpp"

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::shard {

namespace {

Error stopping() { return {ErrorCode::kUnavailable, "the shard is stopping"}; }

/// The strand yields to other shards only after this many rounds, because that may cost a wake-up.
constexpr std::uint64_t kRoundsBeforeYield = 4;

}  // namespace

/// A caller that waits for a permit. The grant, the deadline and stop() race to take its reply.
class UpdateQueue::PermitRequest : public std::enable_shared_from_this<PermitRequest> {
  public:
    PermitRequest(std::size_t size, ByteBudget::Reservation held, Reply<Permit> reply)
        : bytes(size), reply_(std::move(reply)), held_(std::move(held)) {}

    void start_timer(Deadline deadline) {
        if (deadline.is_never()) return;
        std::weak_ptr<PermitRequest> self = weak_from_this();
        const auto ticket = Timer::instance().at(deadline.when(), [self = std::move(self)] {
            const auto waiting = self.lock();
            if (!waiting) return;
            ByteBudget::Reservation held;
            if (auto reply = waiting->take(held)) {
                reply(Error{ErrorCode::kTimeout, "timed out waiting for the shard's update queue",
                            1});
            }
        });
        const std::lock_guard lock(mutex_);
        ticket_ = ticket;
    }
    /// Returns an empty reply if it has already been taken.
    Reply<Permit> take(ByteBudget::Reservation& held) {
        const std::lock_guard lock(mutex_);
        if (ticket_.second != 0) Timer::instance().cancel(ticket_);
        ticket_ = {};
        held = std::move(held_);
        return std::exchange(reply_, {});
    }
    [[nodiscard]] bool is_completed() const {
        const std::lock_guard lock(mutex_);
        return !reply_;
    }

    const std::size_t bytes;

  private:
    mutable std::mutex mutex_;  // acquired after the queue's mutex
    Reply<Permit> reply_;
    ByteBudget::Reservation held_;
    Timer::Ticket ticket_{};
};

UpdateQueue::UpdateQueue(Options options, Work work)
    : options_(std::move(options)), work_(std::move(work)) {
    QD_ASSERT(options_.executor != nullptr);
}

UpdateQueue::~UpdateQueue() { stop(); }

/// An oversized update is admitted while the queue is empty. REQUIRES: `mutex_` is held.
bool UpdateQueue::fits(std::size_t bytes) const {
    return updates_.size() + in_progress_ + reserved_ < options_.operations_max &&
           (bytes_ == 0 || bytes_ + bytes <= options_.bytes_max);
}

void UpdateQueue::reserve(std::size_t bytes, Deadline deadline, Reply<Permit> reply) {
    ByteBudget::Reservation held;
    if (options_.budget) {
        auto taken = options_.budget->take(bytes);
        if (!taken) {
            reply(Error{ErrorCode::kUnavailable, "the update queues of all shards are full", 1});
            return;
        }
        held = std::move(*taken);
    }
    std::optional<Error> rejection;
    Reply<Permit> rejected_reply;
    Grants grants;
    {
        const std::lock_guard lock(mutex_);
        if (stopped_) {
            rejection = stopping();
            rejected_reply = std::move(reply);
        } else if (waiting_.empty() && fits(bytes)) {
            ++reserved_;
            bytes_ += bytes;
            grants.emplace_back(std::move(reply), Permit(*this, bytes, std::move(held)));
        } else {
            if (waiting_.size() >= options_.waiting_max)
                std::erase_if(waiting_,
                              [](const auto& request) { return request->is_completed(); });
            if (waiting_.size() >= options_.waiting_max) {
                rejection = Error{ErrorCode::kUnavailable, "the update queue is full", 1};
                rejected_reply = std::move(reply);
            } else {
                waiting_.push_back(
                    std::make_shared<PermitRequest>(bytes, std::move(held), std::move(reply)));
                waiting_.back()->start_timer(deadline);
                // The requests ahead of this one may have expired.
                grants = grant_permits();
            }
        }
    }
    if (rejection) rejected_reply(std::move(*rejection));
    deliver_permits(std::move(grants));
}

/// Grants permits in FIFO order. REQUIRES: `mutex_` is held.
UpdateQueue::Grants UpdateQueue::grant_permits() {
    Grants grants;
    while (!waiting_.empty()) {
        auto& first = *waiting_.front();
        if (!first.is_completed() && !fits(first.bytes)) break;
        ByteBudget::Reservation held;
        if (auto reply = first.take(held)) {
            ++reserved_;
            bytes_ += first.bytes;
            grants.emplace_back(std::move(reply), Permit(*this, first.bytes, std::move(held)));
        }
        waiting_.pop_front();
    }
    return grants;
}

/// Call it without the lock, because a reply may call back into the queue.
void UpdateQueue::deliver_permits(Grants&& grants) {
    for (auto& [reply, permit] : grants)
        reply(std::move(permit));
}

void UpdateQueue::release(std::size_t bytes) {
    Grants grants;
    {
        const std::lock_guard lock(mutex_);
        --reserved_;
        bytes_ -= bytes;
        grants = grant_permits();
    }
    deliver_permits(std::move(grants));
}

Status UpdateQueue::submit(model::UpdateOperation operation, std::shared_ptr<UpdateWaiter> waiter,
                           Permit permit, OperationId id) {
    QD_ASSERT(permit.queue_ == this);
    const std::lock_guard lock(mutex_);
    // On error, the permit's destructor releases it after the lock has been dropped.
    if (stopped_) return stopping();
    QD_TRY(start_strand());
    updates_.push_back(
        {std::move(operation), std::move(waiter), permit.bytes_, std::move(permit.held_), id});
    --reserved_;
    permit.queue_ = nullptr;
    return {};
}

Status UpdateQueue::run_between_batches(Task task) {
    // Declared before the lock, so that a rejected task is destroyed outside it.
    auto held = std::move(task);
    const std::lock_guard lock(mutex_);
    if (stopped_) return stopping();
    QD_TRY(start_strand());
    tasks_.push_back(std::move(held));
    return {};
}

/// REQUIRES: `mutex_` is held, so that the strand sees what the caller queues next.
Status UpdateQueue::start_strand() {
    if (running_) return {};
    if (!options_.executor->post([this] { run_strand(); }).ok()) {
        return Error{ErrorCode::kUnavailable, "too many shards are writing", 1};
    }
    running_ = true;
    return {};
}

std::vector<PendingUpdate> UpdateQueue::take_group() {
    std::vector<PendingUpdate> group;
    std::size_t bytes = 0;
    while (!updates_.empty() && group.size() < options_.group_operations_max) {
        if (!group.empty() && bytes + updates_.front().bytes > options_.group_bytes_max) break;
        bytes += updates_.front().bytes;
        group.push_back(std::move(updates_.front()));
        updates_.pop_front();
    }
    return group;
}

void UpdateQueue::commit_group(std::unique_lock<std::mutex>& lock) {
    auto group = take_group();
    in_progress_ = group.size();
    std::size_t bytes = 0;
    for (const auto& update : group)
        bytes += update.bytes;
    lock.unlock();
    work_(std::move(group));
    lock.lock();
    in_progress_ = 0;
    bytes_ -= bytes;
    auto grants = grant_permits();
    if (grants.empty()) return;
    lock.unlock();
    deliver_permits(std::move(grants));
    lock.lock();
}

void UpdateQueue::run_strand() {
    std::unique_lock lock(mutex_);
    for (std::uint64_t rounds = 1;; ++rounds) {
        // Run only the tasks queued so far, so that a task that reposts itself cannot starve
        // updates.
        auto tasks = std::exchange(tasks_, {});
        if (!tasks.empty()) {
            lock.unlock();
            for (auto& task : tasks) {
                task();
                task = Task();
            }
            lock.lock();
        }
        if (!updates_.empty()) commit_group(lock);
        if (updates_.empty() && tasks_.empty()) break;
        if (rounds < kRoundsBeforeYield) continue;
        // Yield to other shards. If the executor is full or stopped, continue on this thread.
        if (!stopped_ && options_.executor->post([this] { run_strand(); }).ok()) return;
    }
    running_ = false;
    idle_.notify_all();
}

void UpdateQueue::stop() {
    std::deque<std::shared_ptr<PermitRequest>> rejected;
    {
        const std::lock_guard lock(mutex_);
        stopped_ = true;
        rejected.swap(waiting_);
    }
    for (const auto& request : rejected) {
        ByteBudget::Reservation held;
        if (auto reply = request->take(held)) reply(stopping());
    }
    std::unique_lock lock(mutex_);
    idle_.wait(lock, [this] { return !running_; });
}

std::size_t UpdateQueue::length() const {
    const std::lock_guard lock(mutex_);
    return updates_.size() + in_progress_;
}

bool UpdateQueue::idle() const {
    const std::lock_guard lock(mutex_);
    return !running_ && reserved_ == 0 && updates_.empty() && tasks_.empty() && waiting_.empty();
}

std::size_t UpdateQueue::waiting() const {
    const std::lock_guard lock(mutex_);
    return waiting_.size();
}

}  // namespace qdrantd::shard
