// SPDX-License-Identifier: Apache-2.0
// Builds and connects the components that keep the replicas of a cluster peer in sync: failover,
// writes without quorum, resync, repair and point migration. See docs/internals/replication.md.
// How to use: construct it once the metadata is open and before any collection exists. It adds its
// components to the node's lifecycle and call table.
// Thread safety: all methods.
// Ownership: borrows the directory and the context's members.
#pragma once

#include <atomic>

#include <qdrantd/cluster/replicas/degraded/cluster_clock_file.hpp>
#include <qdrantd/cluster/replicas/degraded/degraded_primary_manager.hpp>
#include <qdrantd/cluster/replicas/degraded/divergent_log_merger.hpp>
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>
#include <qdrantd/cluster/replicas/migration/migration_scheduler.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>
#include <qdrantd/cluster/replicas/repair/replica_repairer.hpp>
#include <qdrantd/cluster/replicas/repair/replica_scrubber.hpp>
#include <qdrantd/cluster/replicas/resync/resync_manager.hpp>
#include <qdrantd/cluster/services/peer_catch_up.hpp>

#include "cluster/node/node_context.hpp"

namespace qdrantd::cluster {

class ReplicationSubsystem {
  public:
    ReplicationSubsystem(const NodeContext& node, ReplicaDirectory& directory);

    /// See Node::transfer_leadership().
    void transfer_leadership();
    /// Returns the id for a write that this process coordinates.
    OperationId next_operation_id() { return {operation_origin_, ++operations_}; }
    /// The progress of a transfer out of `shard`, if this peer knows it.
    [[nodiscard]] std::optional<TransferStage> stage_of(const GlobalShardId& shard,
                                                        const meta::TransferKey& key) const;
    [[nodiscard]] PeerCatchUp::LeaseRemaining lease_remaining() {
        return std::bind_front(&ReplicaControlLoop::lease_remaining, &control_loop_);
    }

    [[nodiscard]] ReplicaDirectory& directory() const { return directory_; }
    [[nodiscard]] ReplicaControlLoop& control_loop() { return control_loop_; }
    [[nodiscard]] DegradedPrimaryManager& degraded() const { return *degraded_; }
    [[nodiscard]] const UnmergedTracker& unmerged() const { return *unmerged_; }
    [[nodiscard]] const DivergentLogMerger& log_merger() const { return *log_merger_; }
    [[nodiscard]] const ResyncManager& resyncs() const { return resyncs_; }
    [[nodiscard]] const ReplicaScrubber& scrubber() const { return scrubber_; }
    [[nodiscard]] const ReplicaReportCollector& reports() const { return reports_; }

  private:
    ReplicaControlLoop::Dependencies control_loop_dependencies();
    void connect_directory();

    const NodeContext node_;
    const ClusterContext cluster_;
    ReplicaDirectory& directory_;
    const std::uint64_t operation_origin_;
    std::atomic<std::uint64_t> operations_ = 0;
    ReplicaControlLoop control_loop_;
    const std::shared_ptr<DegradedPrimaryManager> degraded_;
    const std::shared_ptr<UnmergedTracker> unmerged_;
    const std::shared_ptr<DivergentLogMerger> log_merger_;
    ClusterClockFile cluster_clock_;
    ResyncManager resyncs_;
    ReplicaRepairer repairer_;
    ReplicaScrubber scrubber_;
    ReplicaReportCollector reports_;
    MigrationScheduler migrations_;
};

}  // namespace qdrantd::cluster
