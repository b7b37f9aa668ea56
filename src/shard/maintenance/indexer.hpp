// SPDX-License-Identifier: Apache-2.0
// Adds new vectors to the HNSW graphs in the background, in small slices. The collection's
// configuration sets the number of workers, which is two by default.
// Usage: call wake() after each change.
// Thread safety: all methods are thread-safe.
// Ownership: borrows everything in Options. Nothing runs after the task group has stopped.
#pragma once

#include <functional>
#include <mutex>

#include "shard/maintenance/optimization_log.hpp"
#include "shard/shard_data.hpp"
#include "shard/task_group.hpp"

namespace qdrantd::shard {

class Indexer {
  public:
    struct Options {
        TaskGroup* background = nullptr;
        std::function<std::shared_ptr<ShardData>()> data;  // null while the shard is failed
        std::function<void()> on_done;                     // called once the backlog is indexed
        OptimizationLog* log = nullptr;                    // records each indexing run
        std::function<void()> on_indexed = {};             // called after each slice; required
    };
    explicit Indexer(Options options) : options_(std::move(options)) {}

    void wake();
    [[nodiscard]] bool optimizing() const;
    /// Returns whether no worker is running or scheduled.
    [[nodiscard]] bool idle() const;

  private:
    void start_worker();
    void work();

    const Options options_;
    mutable std::mutex mutex_;
    std::size_t workers_ = 0;
    bool woken_ = false;
    bool indexing_ = false;  // whether work remained after the last slice
    // These describe the current run, which began with the first worker.
    bool indexed_any_ = false;
    std::int64_t started_ = 0;
};

}  // namespace qdrantd::shard
