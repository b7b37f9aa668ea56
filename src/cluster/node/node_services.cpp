// SPDX-License-Identifier: Apache-2.0
#include "cluster/node/node_services.hpp"

#include "cluster/membership/cluster_member.hpp"
#include "cluster/membership/standalone_cluster.hpp"
#include "cluster/node/replication_subsystem.hpp"

namespace qdrantd::cluster {

namespace {

std::shared_ptr<StartupRecoveryMonitor> make_recovery_monitor(const NodeContext& node,
                                                              ReplicationSubsystem& subsystem,
                                                              const HealthMonitor& health) {
    StartupRecoveryMonitor::Dependencies deps;
    deps.self = node.cluster.self;
    deps.local_shards = [&subsystem] {
        std::vector<GlobalShardId> shards;
        for (const auto& [shard, set] : subsystem.directory().local_shards()) {
            // A sole replica that is still closed opens on first use, so it is not waited for.
            if (set->replicas.size() > 1 || subsystem.directory().local_report(shard))
                shards.push_back(shard);
        }
        return shards;
    };
    deps.set_of = std::bind_front(&ReplicaDirectory::find_set, &subsystem.directory());
    deps.local_replica = [&registry = node.registry](const GlobalShardId& shard) {
        const auto found = registry.find(shard.uid, shard.incarnation);
        return found ? found->here(shard.shard) : nullptr;
    };
    deps.is_unreachable = [cluster = node.cluster](PeerId peer) {
        const bool member = cluster.log->published()->state.peers().contains(peer);
        return !member || cluster.calls->connection_refused(peer) ||
               cluster.calls->unresponsive(peer);
    };
    deps.is_partitioned = [&subsystem] { return subsystem.control_loop().is_partitioned(); };
    deps.is_corrupt = [&health](PeerId peer, const GlobalShardId& shard) {
        return health.corruption_of(peer, shard.uid, shard.shard).has_value();
    };
    deps.is_full = [&subsystem](const GlobalShardId& shard) {
        const auto report = subsystem.directory().local_report(shard);
        return report && report->full;
    };
    deps.auto_recovery =
        node.options.incoming_transfers_max > 0 && node.options.outgoing_transfers_max > 0;
    return std::make_shared<StartupRecoveryMonitor>(std::move(deps));
}

}  // namespace

NodeServices::NodeServices(const NodeContext& node, const Dependencies& deps)
    : node_(node),
      deps_(deps),
      inference_(node.options.inference, node.executors.search),
      points_(node.registry, inference_, node.executors.search, node.options.read_timeout,
              node.options.updates_max),
      queries_({&node.registry, &node.executors.search, &inference_, node.options.read_timeout}),
      fenced_(make_fenced_services()),
      collections_({node.cluster, &node.options, &node.reconciler, &node.registry,
                    &node.executors.control, node.storage.open_shards().get(),
                    &node.storage.quota_guard(), deps.health, deps.replication,
                    deps.replication != nullptr ? &deps.replication->reports() : nullptr, fence()}),
      snapshots_({node.cluster.self, node.options.storage_path, node.options.snapshots,
                  &node.registry, &collections_, node.cluster.log, node.when_reconciled(),
                  deps.replication != nullptr}),
      fenced_snapshots_(snapshots_, fence()),
      backups_(make_backups()),
      audit_(node.cluster, node.options.audit),
      usage_(node.cluster, *deps.usage),
      shard_handler_(
          {node.cluster.self, &node.registry,
           [this](std::uint64_t uid, std::uint64_t index, Deadline deadline, Reply<bool> reply) {
               const auto applied = node_.cluster.log->published()->index;
               node_.reconciler.when_reconciled(uid, std::max(index, applied), std::move(deadline),
                                                std::move(reply));
           }}),
      quotas_(node.cluster, node.storage.quota_guard(), node.options.quotas),
      placement_(make_placement()),
      start_registrar_(node.cluster, deps.start),
      feature_versions_(node.cluster),
      cluster_service_(make_cluster_service()) {
    register_handlers(node.call_table);
    add_to(node.lifecycle);
}

void NodeServices::register_handlers(CallTable& table) {
    if (placement_) placement_->register_handlers(table);
    deps_.health->register_handlers(table);
    collections_.register_handlers(table);
    backups_->register_handlers(table);
    audit_.register_handlers(table);
    usage_.register_handlers(table);
    shard_handler_.register_handlers(table);
    quotas_.register_handlers(table);
}

void NodeServices::add_to(Lifecycle& lifecycle) {
    // A backup may be blocked on a snapshot, and both on a metadata change. Stopping them from the
    // bottom up fails each such wait before its waiter is joined.
    lifecycle.stop_later(LifecycleStage::kJobs, audit_);
    lifecycle.run(LifecycleStage::kJobs, *backups_);
    lifecycle.stop_later(LifecycleStage::kJobs, snapshots_);
    lifecycle.stop_later(LifecycleStage::kJobs, node_.executors.control);

    lifecycle.run(LifecycleStage::kServices, quotas_);
    if (placement_) lifecycle.run(LifecycleStage::kServices, *placement_);
    if (!node_.cluster.is_standalone()) {
        lifecycle.run(LifecycleStage::kServices, feature_versions_);
        lifecycle.run(LifecycleStage::kServices, start_registrar_);
    }
    lifecycle.run(LifecycleStage::kServices, *deps_.health);
    lifecycle.stop_later(LifecycleStage::kServices, inference_);

    // Jobs learn of the shutdown before their waits fail, so that they do not report a failure.
    if (fenced_) lifecycle.stop_later(LifecycleStage::kCancellation, fenced_->fence());
    lifecycle.on_stop(LifecycleStage::kCancellation, [this] {
        cancel_snapshots();
        node_.reconciler.begin_shutdown();
    });
}

std::unique_ptr<FencedServices> NodeServices::make_fenced_services() {
    if (deps_.replication == nullptr) return nullptr;
    return std::make_unique<FencedServices>(points_, queries_, deps_.replication->control_loop(),
                                            deps_.replication->directory().lease(),
                                            node_.reconciler, *node_.cluster.log,
                                            node_.executors.search, node_.options.read_timeout);
}

std::unique_ptr<ClusterBackups> NodeServices::make_backups() {
    const auto& cluster = node_.cluster;
    ClusterBackups::Dependencies deps;
    deps.self = cluster.self;
    deps.storage_path = node_.options.storage_path;
    deps.options = node_.options.backups;
    deps.calls = cluster.calls;
    deps.registry = &node_.registry;
    deps.log = cluster.log;
    deps.collections = &collections_;
    deps.snapshots = &snapshots_;
    deps.shared = &node_.storage.shared();
    deps.pause = node_.storage.write_pause();
    deps.leader = [cluster] {
        return cluster.is_standalone() ? cluster.self : cluster.consensus->status().leader;
    };
    deps.cluster_id = [cluster] {
        return cluster.is_standalone() ? cluster.self.value
                                       : cluster.consensus->status().identity.cluster_id;
    };
    return ClusterBackups::open(std::move(deps));
}

std::shared_ptr<PlacementController> NodeServices::make_placement() {
    if (deps_.replication == nullptr) return nullptr;
    const auto& options = node_.options;
    return std::make_shared<PlacementController>(PlacementController::Dependencies{
        .cluster = node_.cluster,
        .collections = &collections_,
        .settings = options.placement,
        .accepts_replicas =
            !options.listener && !options.recovery_mode && !options.placement.witness,
        .storage_path = options.storage_path,
        .directory_of = std::bind_front(&CollectionDirectories::of,
                                        CollectionDirectories(options.storage_path))});
}

std::unique_ptr<ClusterService> NodeServices::make_cluster_service() {
    if (!node_.options.cluster) return std::make_unique<StandaloneCluster>(collections_, &quotas_);
    ClusterMember::Dependencies deps{
        {node_.cluster, [this] { return node_.reconciler.ready(); }, deps_.joining},
        node_.options.cluster->version,
        placement_.get(),
        &quotas_};
    if (deps_.replication != nullptr) {
        deps.unmerged = &deps_.replication->unmerged();
        // Recovery mode leaves the replicas closed, so readiness does not wait for them.
        if (!node_.options.recovery_mode)
            deps.readiness.replicas =
                make_recovery_monitor(node_, *deps_.replication, *deps_.health);
    }
    return std::make_unique<ClusterMember>(deps);
}

}  // namespace qdrantd::cluster
