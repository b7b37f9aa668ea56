// SPDX-License-Identifier: Apache-2.0
// Reconciles the memory budget with the anonymous memory of the process, and exports its metrics.
// Before it raises the pressure, it shrinks the block cache and purges the allocator's free pages,
// so that memory which can be reclaimed never causes a rejection.
// Thread safety: it runs on its own strand from construction to destruction.
// Ownership: borrows the options and the shared resources.
#pragma once

#include <list>

#include <qdrantd/base/concurrency/periodic_task.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/cluster/node.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::cluster {

class MemoryMonitor {
  public:
    MemoryMonitor(const NodeOptions& options, storage::SharedResources& shared);

  private:
    void add_gauges();
    void measure();
    void reclaim();

    const NodeOptions& options_;
    storage::SharedResources& shared_;
    std::list<CallbackGauge> gauges_;
    std::uint64_t limit_ = 0;
    TimePoint limit_read_at_;
    TimePoint reclaimed_at_;
    bool cache_is_shrunk_ = false;
    TaskQueue strand_{{.name = "memory"}};
    PeriodicTask task_;  // declared last, because it uses the other members
};

}  // namespace qdrantd::cluster
