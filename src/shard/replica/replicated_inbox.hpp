// SPDX-License-Identifier: Apache-2.0
// What waits for the writer of a replicated shard, and the clock that ticks it. How to use: put in
// from any thread; each has the lane run soon, which take()s everything and tells finish_step() at the
// end of its turn, whether or not it succeeded. When ticks come: tick_clock.hpp. close() when the
// lane has ended.
// Thread safety: all methods. Ownership: make it shared; the timer holds it weakly. Errors: none;
// what does not fit is dropped (messages) or answered (reads, tasks).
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

/// Run on the lane; null while the shard is not open. Destroyed unrun when the shard stops.
using ReplicaTask = UniqueFunction<void(replication::Replica*)>;

struct ReplicaInputs {
    std::uint32_t ticks = 0;  // to be carried out before all others
    std::vector<replication::Message> messages;
    std::optional<bool> majority;
    std::vector<ReplyGuard<bool>> reads;
    std::vector<ReplicaTask> tasks;
};

/// A set and the generation of the mark that belongs to it.
struct VersionedReplicaSet {
    replication::ReplicaSet set;
    std::uint64_t generation = 0;
};

class ReplicatedInbox : public std::enable_shared_from_this<ReplicatedInbox> {
  public:
    struct Options {
        std::function<Status()> wake;  // has the lane take(); must not block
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
    /// Wakes the lane only where it is news.
    void put_majority(bool seen);
    /// Answered with false where there are too many.
    void put_read(Reply<bool> reply);
    /// An error: dropped.
    Status put(ReplicaTask task);
    /// Has the lane run.
    void wake();
    void close();

    ReplicaInputs take();
    /// The lane's turn ended. `quiesce_ticks`: in so many ticks at most it must come again, whatever is put
    /// in; 1 where the copy does not rest.
    void finish_step(std::uint32_t quiesce_ticks);
    /// The set, where it is newer than `known`.
    [[nodiscard]] std::optional<VersionedReplicaSet> newer_set(std::optional<std::uint64_t> generation) const;
    [[nodiscard]] ReadBarrier& mark() { return mark_; }

  private:
    struct Armed {
        TimePoint when;
        Timer::Ticket ticket{};
        std::uint64_t number = 0;
    };
    void on_tick(std::uint64_t number);
    /// REQUIRES: the lock is held, for the next as well.
    void arm(TimePoint when);
    bool wake_strand();
    [[nodiscard]] static std::size_t bytes_of(const replication::Message& message);

    const Options options_;
    ReadBarrier mark_;
    mutable std::mutex mutex_;
    ReplicaInputs inputs_;
    std::size_t message_bytes_ = 0;
    replication::ReplicaSet set_;
    std::optional<bool> majority_;  // as put in last
    TickClock clock_;
    std::optional<Armed> armed_;
    std::uint64_t timer_generation_ = 0;
    bool waking_ = false;  // the lane will take()
    bool closed_ = false;
};

}  // namespace qdrantd::shard
