// SPDX-License-Identifier: Apache-2.0
// The executors that the collections and services of a node share, with their queue length metrics.
// See "Threads" in docs/ARCHITECTURE.md.
#pragma once

#include <algorithm>

#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/base/process_limits.hpp>
#include <qdrantd/base/resource_gauges.hpp>
#include <qdrantd/cluster/node.hpp>

namespace qdrantd::cluster {

class NodeExecutors {
  public:
    explicit NodeExecutors(const NodeOptions& options)
        : search({.name = "search",
                  .threads = options.search_threads,
                  .queue_capacity = options.search_queue_max}),
          // Writers run at a lower priority, so that short reads do not wait behind them.
          write({.name = "write",
                 .threads = options.write_threads,
                 .queue_capacity = kShardTasksMax,
                 .nice = 5}),
          background(
              {"background", options.background_threads, kShardTasksMax, TaskPriority::kLow}) {}

    /// Stops the executors of the shards, each before those to which its tasks post.
    void stop() {
        search.stop();
        write.stop();
        background.stop();
        checkpoints.stop();
        scrubbing.stop();
    }

    ThreadPool search;
    ThreadPool write;
    TaskQueue background;
    TaskQueue checkpoints{{"checkpoint", disk_concurrency(), kShardTasksMax, TaskPriority::kLow}};
    TaskQueue scrubbing{{"anti-entropy checks", disk_concurrency(), 1000, TaskPriority::kLow}};
    // These two strands stop with the components that use them.
    TaskQueue control{{.name = "control", .queue_capacity = 1000}};
    TaskQueue reconcile{{.name = "reconcile", .queue_capacity = 16}};

  private:
    static constexpr std::size_t kShardTasksMax = 100'000;
    /// At least two, so that one large shard does not hold up all others.
    static std::size_t disk_concurrency() { return std::max<std::size_t>(2, available_cpus() / 2); }

    const QueueGauge control_gauge_{"control", control}, reconcile_gauge_{"reconcile", reconcile},
        search_gauge_{"search", search}, write_gauge_{"write", write},
        background_gauge_{"background", background}, checkpoint_gauge_{"checkpoint", checkpoints},
        scrubbing_gauge_{"compare", scrubbing};
};

}  // namespace qdrantd::cluster
