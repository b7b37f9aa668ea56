// SPDX-License-Identifier: Apache-2.0
// Adds new vectors to the HNSW graphs in the background, in small slices. The collection's
// configuration sets the number of workers, which is one per CPU by default.
// Usage: call wake() after each change.
// Thread safety: all methods are thread-safe.
// Ownership: borrows what the constructor takes. Nothing runs after the task group has stopped.
#pragma once

#include <mutex>

#include "shard/maintenance/checkpoint.hpp"
#include "shard/maintenance/optimization_log.hpp"
#include "shard/shard_state.hpp"
#include "shard/task_group.hpp"
#include "shard/write/visibility_waiters.hpp"

namespace qdrantd::shard {

class Indexer {
  public:
    /// Polls `waiters` after each slice, and requests a checkpoint once the backlog is indexed.
    Indexer(ShardHost& shard, TaskGroup& tasks, OptimizationLog& log, Checkpointer& checkpointer,
            VisibilityWaiters& waiters)
        : shard_(shard), tasks_(tasks), log_(log), checkpointer_(checkpointer), waiters_(waiters) {}

    void wake();
    [[nodiscard]] bool optimizing() const;
    /// Returns whether no worker is running or scheduled.
    [[nodiscard]] bool idle() const;

  private:
    void start_worker() {
        tasks_.post_or_retry([this] { work(); });
    }
    void work();

    ShardHost& shard_;
    TaskGroup& tasks_;
    OptimizationLog& log_;
    Checkpointer& checkpointer_;
    VisibilityWaiters& waiters_;
    mutable std::mutex mutex_;
    std::size_t workers_ = 0;
    bool woken_ = false;
    bool indexing_ = false;  // whether work remained after the last slice
    // These describe the current run, which began with the first worker.
    bool indexed_any_ = false;
    std::int64_t started_ = 0;
};

}  // namespace qdrantd::shard
