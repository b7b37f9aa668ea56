// SPDX-License-Identifier: Apache-2.0
#include "shard/write/update_queue.hpp"

#include <qdrantd/base/assert.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::size_t kGroupUpdatesMax = 64;
constexpr std::size_t kGroupBytesMax = 16UL << 20;
/// The strand yields to other shards only after this many rounds, because that may cost a wake-up.
constexpr std::uint64_t kRoundsBeforeYield = 4;

}  // namespace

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
    auto held = options_.budget ? options_.budget->take(bytes) : ByteBudget::Reservation();
    if (!held)
        return reply(Error{ErrorCode::kUnavailable, "the update queues of all shards are full", 1});
    auto deliver = [held = std::move(*held),
                    reply = std::move(reply)](Result<Permit> permit) mutable {
        if (permit.ok()) permit->held_ = std::move(held);
        reply(std::move(permit));
    };
    std::unique_lock lock(mutex_);
    if (!stopped_ && waiting_.empty() && fits(bytes)) {
        Permit permit(*this, bytes);
        lock.unlock();
        return deliver(std::move(permit));
    }
    if (waiting_.size() >= options_.waiting_max)
        std::erase_if(waiting_, [](const auto& request) { return request.reply->has_responded(); });
    const auto name = "the update queue of " + options_.shard.text();
    if (stopped_ || waiting_.size() >= options_.waiting_max) {
        auto rejection = stopped_ ? options_.shard.unavailable("is stopping")
                                  : Error{ErrorCode::kUnavailable, name + " is full", 1};
        lock.unlock();
        return deliver(std::move(rejection));
    }
    waiting_.push_back({bytes, std::make_shared<TimedReply<Permit>>(std::move(deliver))});
    waiting_.back().reply->start_timer(
        deadline, Error{ErrorCode::kTimeout, "timed out waiting for " + name, 1});
    // The requests ahead of this one may have expired.
    grant_permits(lock);
}

void UpdateQueue::grant_permits(std::unique_lock<std::mutex>& lock) {
    std::vector<std::pair<Reply<Permit>, Permit>> grants;
    for (; !waiting_.empty(); waiting_.pop_front()) {
        const auto& first = waiting_.front();
        if (!first.reply->has_responded() && !fits(first.bytes)) break;
        if (auto reply = first.reply->take())
            grants.emplace_back(std::move(reply), Permit(*this, first.bytes));
    }
    // A reply may call back into the queue.
    lock.unlock();
    for (auto& [reply, permit] : grants)
        reply(std::move(permit));
}

void UpdateQueue::release(std::size_t bytes) {
    std::unique_lock lock(mutex_);
    --reserved_;
    bytes_ -= bytes;
    grant_permits(lock);
}

Status UpdateQueue::submit(PendingUpdate update, Permit permit) {
    QD_ASSERT(permit.queue_ == this);
    // On error, the permit's destructor releases it after the lock has been dropped.
    const std::lock_guard lock(mutex_);
    QD_TRY(start_strand());
    update.bytes = permit.bytes_;
    update.held = std::move(permit.held_);
    updates_.push_back(std::move(update));
    --reserved_;
    permit.queue_ = nullptr;
    return {};
}

Status UpdateQueue::run_between_batches(Task task) {
    // Declared before the lock, so that a rejected task is destroyed outside it.
    auto held = std::move(task);
    const std::lock_guard lock(mutex_);
    QD_TRY(start_strand());
    tasks_.push_back(std::move(held));
    return {};
}

/// REQUIRES: `mutex_` is held, so that the strand sees what the caller queues next.
Status UpdateQueue::start_strand() {
    if (stopped_) return options_.shard.unavailable("is stopping");
    if (running_) return {};
    if (!options_.executor->post([this] { run_strand(); }).ok()) {
        return Error{ErrorCode::kUnavailable, "too many shards are writing", 1};
    }
    running_ = true;
    return {};
}

void UpdateQueue::commit_group(std::unique_lock<std::mutex>& lock) {
    std::vector<PendingUpdate> group;
    std::size_t bytes = 0;
    for (; !updates_.empty() && group.size() < kGroupUpdatesMax; updates_.pop_front()) {
        if (!group.empty() && bytes + updates_.front().bytes > kGroupBytesMax) break;
        bytes += updates_.front().bytes;
        group.push_back(std::move(updates_.front()));
    }
    in_progress_ = group.size();
    lock.unlock();
    work_(std::move(group));
    lock.lock();
    in_progress_ = 0;
    bytes_ -= bytes;
    grant_permits(lock);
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
    std::unique_lock lock(mutex_);
    stopped_ = true;
    const auto rejected = std::exchange(waiting_, {});
    lock.unlock();
    for (const auto& request : rejected)
        request.reply->respond(options_.shard.unavailable("is stopping"));
    lock.lock();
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

}  // namespace qdrantd::shard
