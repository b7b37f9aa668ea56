// SPDX-License-Identifier: Apache-2.0
// Links new vectors into the graphs in the background: small slices, as many at a time as the
// collection says, else two, until nothing is left. How to use: wake() after each change;
// optimizing() tells whether it is at work. Thread safety: all methods. Ownership: borrows what
// Options names; nothing runs after the background stopped.
#pragma once

#include <functional>
#include <mutex>

#include "shard/task_group.hpp"
#include "shard/maintenance/optimization_log.hpp"
#include "shard/shard_data.hpp"

namespace qdrantd::shard {

class Indexer {
  public:
    struct Options {
        TaskGroup* background = nullptr;
        std::function<std::shared_ptr<ShardData>()> data;  // null while the shard is failed
        std::function<void()> on_done;                     // graphs grew and are complete
        OptimizationLog* log = nullptr;                    // told of what was linked
        std::function<void()> on_indexed = {};              // some more; never null
    };
    explicit Indexer(Options options) : options_(std::move(options)) {}

    void wake();
    [[nodiscard]] bool optimizing() const;
    /// No worker is there, or about to be.
    [[nodiscard]] bool idle() const;

  private:
    void start_worker();
    void work();

    const Options options_;
    mutable std::mutex mutex_;
    std::size_t workers_ = 0;
    bool woken_ = false;
    bool indexing_ = false;  // something was left after the last slice
    // Since the first worker came:
    bool indexed_any_ = false;
    std::int64_t started_ = 0;
};

}  // namespace qdrantd::shard
