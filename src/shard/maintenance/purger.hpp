// SPDX-License-Identifier: Apache-2.0
// Removes the data that a vacuum dropped from the shard's other files: the operation log, the
// write-ahead log and the tables of the store. The request is a row that is committed together with
// the new segment, so a restart resumes the purge. A process rewrites one store at a time.
// Usage: add request() to the batch that switches segments. Call wake() after that batch and after
// opening the shard.
// Thread safety: all methods are thread-safe.
// Ownership: borrows what the constructor takes. Nothing runs after the task group has stopped.
// Errors: reported to ShardHost::fail(), except that a lack of disk space or descriptors is
// retried.
#pragma once

#include <atomic>
#include <mutex>

#include <qdrantd/replication/replica_set.hpp>

#include "shard/shard_state.hpp"
#include "shard/task_group.hpp"

namespace qdrantd::shard {

class Purger {
  public:
    Purger(ShardHost& shard, TaskGroup& tasks, std::uint64_t log_tail_bytes)
        : shard_(shard), tasks_(tasks), log_tail_bytes_(log_tail_bytes) {}

    /// `copied` is the last operation before the vacuum began to copy the live points.
    static void request(OpSeq copied, storage::WriteBatch& batch);
    void wake();
    /// A replica that is out of sync catches up from the log, which delays a purge for a while.
    void set_replicas(const replication::ReplicaSet& replicas);
    /// Ends a running purge soon, so that the store can close. Call it after the shard has closed.
    void cancel() { cancelled_ = true; }
    /// Like cancel(), and no purge begins afterwards.
    void stop();
    /// Returns false while a purge is waiting or running.
    [[nodiscard]] bool idle() const;

  private:
    void schedule(Duration pause);
    void run(Duration pause);
    /// Returns false if the purge must be retried.
    Result<bool> purge(ShardData& data);
    [[nodiscard]] bool must_wait(const ShardData& data, OpSeq copied) const;

    ShardHost& shard_;
    TaskGroup& tasks_;
    const std::uint64_t log_tail_bytes_;
    std::atomic<bool> replica_is_behind_{false};
    std::atomic<bool> cancelled_{false};
    std::atomic<bool> stopped_{false};
    mutable std::mutex mutex_;
    bool scheduled_ = false;
    bool woken_ = false;
    TimePoint waiting_since_{};
    TimePoint not_before_{};
};

}  // namespace qdrantd::shard
