// SPDX-License-Identifier: Apache-2.0
// A node's storage directory, and the caches and budgets that all its shards share. While it is
// open, a lock keeps other processes off the directory.
// Thread safety: call open() first; the shared objects are thread-safe.
// Ownership: borrows the options and the executors.
#pragma once

#include <qdrantd/cluster/services/cluster_context.hpp>

#include "cluster/node/memory_monitor.hpp"
#include "cluster/node/node_executors.hpp"
#include "cluster/usage/quota_guard.hpp"

namespace qdrantd::cluster {

class NodeStorage {
  public:
    /// The quotas apply once `cluster` has its log.
    NodeStorage(const NodeOptions& options, NodeExecutors& executors,
                const ClusterContext& cluster);
    ~NodeStorage();

    /// Creates and locks the directory, and opens the metadata in it.
    Result<std::unique_ptr<consensus::MetaStore>> open();

    [[nodiscard]] shard::ShardOptions shard_options();
    [[nodiscard]] storage::SharedResources& shared() { return shared_; }
    [[nodiscard]] const auto& open_shards() const { return open_shards_; }
    [[nodiscard]] const auto& write_pause() const { return write_pause_; }
    [[nodiscard]] QuotaGuard& quota_guard() const { return *quota_guard_; }

  private:
    Status lock_directory();

    const NodeOptions& options_;
    NodeExecutors& executors_;
    int lock_file_ = -1;
    storage::SharedResources shared_;
    const std::shared_ptr<collection::OpenShardCache> open_shards_;
    const std::shared_ptr<QuotaGuard> quota_guard_;
    const std::shared_ptr<shard::WritePause> write_pause_ = shard::WritePause::make();
    const std::shared_ptr<ByteBudget> waiting_updates_ =
        ByteBudget::make(options_.update_bytes_max);
    const MemoryGauge waiting_bytes_{"waiting_updates",
                                     [budget = waiting_updates_] { return budget->used(); }};
    MemoryMonitor memory_monitor_{options_, shared_};
};

}  // namespace qdrantd::cluster
