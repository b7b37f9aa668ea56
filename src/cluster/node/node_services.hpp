// SPDX-License-Identifier: Apache-2.0
// Builds the services that the API front ends call, and the controllers behind them.
// How to use: construct it once the reconciler has loaded the collections. It adds its components
// to the node's lifecycle and call table.
// Thread safety: all methods.
// Ownership: borrows the dependencies and the context's members.
#pragma once

#include <qdrantd/cluster/backups/cluster_backups.hpp>
#include <qdrantd/cluster/health/health_monitor.hpp>
#include <qdrantd/cluster/placement/placement_controller.hpp>
#include <qdrantd/cluster/routing/shard_rpc_handler.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

#include "cluster/audit_search.hpp"
#include "cluster/catalog/replicated_collections.hpp"
#include "cluster/fenced_snapshots.hpp"
#include "cluster/membership/feature_version_controller.hpp"
#include "cluster/membership/process_start_registrar.hpp"
#include "cluster/node/node_context.hpp"
#include "cluster/query/local_query_service.hpp"
#include "cluster/requests/fenced_services.hpp"
#include "cluster/requests/inference_client.hpp"
#include "cluster/requests/local_point_service.hpp"
#include "cluster/usage/cluster_usage_service.hpp"
#include "cluster/usage/quota_controller.hpp"

namespace qdrantd::cluster {

class NodeServices {
  public:
    struct Dependencies {
        ReplicationSubsystem* replication = nullptr;  // null if shards have no other replicas
        HealthMonitor* health = nullptr;
        UsageTracker* usage = nullptr;
        replication::ProcessStart start;
        bool joining = false;  // see Reconciler::load()
    };
    NodeServices(const NodeContext& node, const Dependencies& deps);

    PointService& points() { return fenced_ ? fenced_->points() : points_; }
    QueryService& queries() { return fenced_ ? fenced_->queries() : queries_; }
    CollectionService& collections() { return collections_; }
    ClusterService& cluster() { return *cluster_service_; }
    SnapshotService& snapshots() { return fenced_snapshots_; }
    LocalSnapshots& local_snapshots() { return snapshots_; }
    ClusterBackups& backups() { return *backups_; }
    UsageService& usage() { return usage_; }
    AuditService& audit() { return audit_; }

    /// See Node::cancel_snapshots(). Backups go first, because they use snapshots.
    void cancel_snapshots() {
        backups_->begin_shutdown();
        snapshots_.begin_shutdown();
    }

  private:
    [[nodiscard]] MetadataFence* fence() const { return fenced_ ? &fenced_->fence() : nullptr; }
    std::unique_ptr<FencedServices> make_fenced_services();
    std::unique_ptr<ClusterBackups> make_backups();
    std::shared_ptr<PlacementController> make_placement();
    std::unique_ptr<ClusterService> make_cluster_service();
    void register_handlers(CallTable& table);
    void add_to(Lifecycle& lifecycle);

    const NodeContext node_;
    const Dependencies deps_;
    InferenceClient inference_;
    LocalPointService points_;
    LocalQueryService queries_;
    const std::unique_ptr<FencedServices> fenced_;  // null without replication
    ReplicatedCollections collections_;
    LocalSnapshots snapshots_;
    FencedSnapshots fenced_snapshots_;
    const std::unique_ptr<ClusterBackups> backups_;
    AuditSearch audit_;
    ClusterUsageService usage_;
    ShardRpcHandler shard_handler_;
    QuotaController quotas_;
    const std::shared_ptr<PlacementController> placement_;  // null without replication
    ProcessStartRegistrar start_registrar_;                 // runs only in a cluster
    FeatureVersionController feature_versions_;             // likewise
    const std::unique_ptr<ClusterService> cluster_service_;
};

}  // namespace qdrantd::cluster
