// SPDX-License-Identifier: Apache-2.0
// The pending inputs of a replicated shard's writer, and the timer that ticks it (tick_clock.hpp).
// Usage: any thread adds inputs, which wakes the writer's strand. In each step the strand calls
// take(), and finally finish_step(), even after a failure. Call close() once the strand has ended.
// Thread safety: all methods are thread-safe.
// Ownership: create it with make_shared, because the timer holds a weak pointer.
// Errors: when the inbox is full, messages are dropped, and reads and tasks are rejected.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/replication/replica.hpp>

#include "shard/replica/read_barrier.hpp"
#include "shard/replica/tick_clock.hpp"
#include "shard/reply_guard.hpp"

namespace qdrantd::shard {

/// Runs on the strand, with null while the shard is not open. If the shard stops first, the task is
/// destroyed without running.
using ReplicaTask = UniqueFunction<void(replication::Replica*)>;

struct ReplicaInputs {
    std::uint32_t ticks = 0;  // processed before all other inputs
    std::vector<replication::Message> messages;
    std::optional<bool> quorum;
    std::vector<ReplyGuard<bool>> reads;
    std::vector<ReplicaTask> tasks;
};

/// A replica set and its generation in the ReadBarrier.
struct VersionedReplicaSet {
    replication::ReplicaSet set;
    std::uint64_t generation = 0;
};

class ReplicatedInbox : public std::enable_shared_from_this<ReplicatedInbox> {
  public:
    struct Options {
        std::function<Status()> wake;  // schedules a step; must not block
        Duration tick = std::chrono::milliseconds(100);
        std::size_t messages_max = 4096;
        std::size_t message_bytes_max = 64UL << 20;
        std::size_t reads_max = 4096;
        std::size_t tasks_max = 256;
    };
    ReplicatedInbox(Options options, replication::ReplicaSet set);

    /// Starts the clock.
    void start();
    void put(replication::Message message);
    void put_set(const replication::ReplicaSet& set);
    /// Wakes the strand only if the value has changed.
    void put_quorum(bool available);
    /// Replies false if too many reads are waiting.
    void put_read(Reply<bool> reply);
    /// Destroys the task if it cannot be queued, so the task must report that by itself.
    void put(ReplicaTask task);
    /// Schedules a step.
    void wake();
    void close();

    ReplicaInputs take();
    /// Ends a step. The next one is due within `quiesce_ticks` ticks, which is 1 unless the replica
    /// is quiescent.
    void finish_step(std::uint32_t quiesce_ticks);
    /// Returns the set, unless it still has this `generation`.
    [[nodiscard]] std::optional<VersionedReplicaSet> newer_set(
        std::optional<std::uint64_t> generation) const;
    [[nodiscard]] ReadBarrier& read_barrier() { return read_barrier_; }

  private:
    struct Armed {
        TimePoint when;
        Timer::Ticket ticket{};
        std::uint64_t number = 0;
    };
    void on_tick(std::uint64_t number);
    /// REQUIRES: `mutex_` is held, for arm() and wake_strand().
    void arm(TimePoint when);
    bool wake_strand();

    const Options options_;
    ReadBarrier read_barrier_;
    mutable std::mutex mutex_;
    ReplicaInputs inputs_;
    std::size_t message_bytes_ = 0;
    replication::ReplicaSet set_;
    std::optional<bool> quorum_;  // the last value received
    TickClock clock_;
    std::optional<Armed> armed_;
    std::uint64_t timer_generation_ = 0;
    bool waking_ = false;  // whether a step is already scheduled
    bool closed_ = false;
};

}  // namespace qdrantd::shard
