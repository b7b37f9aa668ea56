// SPDX-License-Identifier: Apache-2.0
// Changes the shards of collections: replicas, shard keys, transfers and resharding. A change is
// planned and proposed here, and decided by the metadata state machine.
// Thread safety: all methods.
// Ownership: borrows the dependencies until the control executor has stopped.
// Errors: the same texts as Qdrant's.
#pragma once

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>
#include <qdrantd/cluster/services/collection_cluster.hpp>

#include "cluster/catalog/change_sequencer.hpp"

namespace qdrantd::cluster {

class CollectionCluster {
  public:
    struct Dependencies {
        ClusterContext cluster;
        const CollectionRegistry* registry = nullptr;
        ChangeSequencer* changes = nullptr;
        const ReplicaReportCollector* reports = nullptr;  // may be null
        meta::TransferMethod default_method{};            // for requests that name no method
        bool transfers_enabled = false;  // if false, replicas are neither added nor moved
        bool resharding_enabled = true;  // if false, resharding requests are rejected
    };
    explicit CollectionCluster(const Dependencies& deps) : deps_(deps) {}
    ~CollectionCluster() { gate_->close(); }
    CollectionCluster(const CollectionCluster&) = delete;
    CollectionCluster& operator=(const CollectionCluster&) = delete;

    void change(const std::string& name, CollectionClusterOperation operation, Deadline deadline,
                Reply<bool> reply);

  private:
    [[nodiscard]] Result<ResolvedCollection> find(const std::string& name) const {
        return resolve_collection(*deps_.cluster.log, *deps_.registry, name);
    }
    /// Fresh reports from the replicas of the affected shard; nullopt if none were requested.
    using CollectedReports = std::optional<ReplicaReportMap>;
    /// Queries the replicas if the change could lose writes that only an unresponsive replica, or
    /// one with a longer log, has.
    void collect_replica_reports(const std::string& name,
                                 const CollectionClusterOperation& operation, Deadline deadline,
                                 UniqueFunction<void(CollectedReports)> on_collected) const;
    [[nodiscard]] Result<meta::Change> plan(const ResolvedCollection& target,
                                            const CollectionClusterOperation& operation,
                                            const CollectedReports& reports_by_peer) const;
    [[nodiscard]] Result<meta::Change> plan_create_shard_key(
        const ResolvedCollection& target, const CreateShardingKey& operation) const;
    [[nodiscard]] Result<meta::Change> plan_replicate_points(
        const ResolvedCollection& target, const ReplicatePoints& operation) const;
    void propose(const std::string& name, const CollectionClusterOperation& operation,
                 const CollectedReports& reports_by_peer, Deadline deadline, Reply<bool> reply);

    /// Calls propose() again after a pause, to poll the progress of resharding.
    void propose_later(const std::string& name, const CollectionClusterOperation& operation,
                       Deadline deadline, Reply<bool> reply);

    const Dependencies deps_;
    const std::shared_ptr<Gate> gate_ = std::make_shared<Gate>();  // guards pending timers
};

/// Returns null if the collection has no such shard.
const meta::ShardPlacement* find_shard(const meta::CollectionRecord& record, ShardId shard);

/// Returns the peers to which `transport` has recently failed to send.
std::set<PeerId> unresponsive_peers(const meta::State& state,
                                    const consensus::Transport* transport);

}  // namespace qdrantd::cluster
