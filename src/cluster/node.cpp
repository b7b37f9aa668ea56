// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/node.hpp>

#include <qdrantd/base/random.hpp>
#include <qdrantd/consensus/standalone_meta.hpp>

#include "cluster/node/boot_id.hpp"
#include "cluster/node/node_services.hpp"
#include "cluster/node/replication_subsystem.hpp"
#include "cluster/node/shard_client_factory.hpp"

namespace qdrantd::cluster {

namespace {

/// Owns the parts of a node, and creates them in the order in which they depend on each other.
class LocalNode final : public Node {
  public:
    explicit LocalNode(NodeOptions options) : options_(std::move(options)) {}
    ~LocalNode() override { lifecycle_.stop(); }

    Status open() {
        lifecycle_.stop_later(LifecycleStage::kExecutors, executors_);
        QD_ASSIGN(auto store, storage_.open());
        cluster_.self = store->identity().peer;
        if (options_.cluster) cluster_.calls = options_.cluster->calls;
        make_reconciler();
        QD_TRY(open_metadata(std::move(store)));
        const NodeContext node{options_, cluster_,    lifecycle_, executors_,
                               storage_, call_table_, registry_,  *reconciler_};
        if (directory_) replication_ = std::make_unique<ReplicationSubsystem>(node, *directory_);
        make_health();
        clients_.connect({cluster_, directory_.get(), replication_.get(), &registry_, health_.get(),
                          &executors_.search, options_.recovery_mode});
        lifecycle_.stop_later(LifecycleStage::kRouting, clients_);
        // A peer that was just admitted to a cluster has not received its metadata yet.
        const bool joining = !cluster_.is_standalone() && log_->published()->state.peers().empty();
        QD_TRY(reconciler_->load(log_->published(), joining));
        services_ = std::make_unique<NodeServices>(
            node, NodeServices::Dependencies{replication_.get(), health_.get(), &usage_, start_,
                                             joining});
        return services_->local_snapshots().remove_leftovers();
    }

    PointService& points() override { return services_->points(); }
    QueryService& queries() override { return services_->queries(); }
    CollectionService& collections() override { return services_->collections(); }
    ClusterService& cluster() override { return services_->cluster(); }
    SnapshotService& snapshots() override { return services_->snapshots(); }
    HealthService& health() override { return *health_; }
    BackupService& backups() override { return services_->backups(); }
    UsageService& usage() override { return services_->usage(); }
    AuditService& audit() override { return services_->audit(); }
    PeerId peer() const override { return cluster_.self; }
    consensus::Consensus* consensus() override { return cluster_.consensus; }
    PeerCallHandler& call_handler() override { return call_table_; }

    void start() override { lifecycle_.start(); }
    Status restore(const StartupSnapshots& requested) override {
        return services_->local_snapshots().restore_at_startup(requested);
    }
    void cancel_snapshots() override { services_->cancel_snapshots(); }
    void transfer_leadership() override {
        if (replication_) replication_->transfer_leadership();
    }
    void stop() override { lifecycle_.stop(); }

  private:
    void make_reconciler() {
        reconciler_ = std::make_unique<Reconciler>(Reconciler::Options{
            options_.storage_path, cluster_.self, &registry_, &executors_.reconcile,
            &executors_.search, storage_.shard_options(), &clients_, storage_.open_shards(),
            options_.opened, &usage_, options_.optimizers, options_.shard_open_concurrency});
        // The reconciler closes the collections last, when nothing else opens or closes shards.
        lifecycle_.run(LifecycleStage::kCollections, *reconciler_);
        lifecycle_.stop_later(LifecycleStage::kCollections, *storage_.open_shards());
        lifecycle_.stop_later(LifecycleStage::kCollections, executors_.reconcile);
    }

    Status open_metadata(std::unique_ptr<consensus::MetaStore> store) {
        consensus::MetaObserver* observer = reconciler_.get();
        if (cluster_.calls != nullptr) {
            directory_ = std::make_unique<ReplicaDirectory>(
                ReplicaDirectory::Dependencies{cluster_.self, start_, boot_id(), cluster_.calls,
                                               &registry_, observer, options_.listener});
            observer = directory_.get();
        }
        if (options_.cluster) {
            QD_ASSIGN(auto opened, options_.cluster->open_consensus(std::move(store), *observer));
            cluster_.consensus = opened.consensus.get();
            cluster_.transport = opened.transport;
            log_ = std::move(opened.consensus);
            lifecycle_.run(LifecycleStage::kConsensus, *cluster_.consensus);
        } else {
            QD_ASSIGN(log_, consensus::make_standalone_meta(std::move(store), *observer));
        }
        cluster_.log = log_.get();
        return {};
    }

    /// Routers consult the health monitor, so it precedes the collections and the other services.
    void make_health() {
        HealthMonitor::Dependencies deps{{cluster_, options_.storage_path, &registry_,
                                          [this] { return reconciler_->ready(); },
                                          options_.recovery_mode}};
        if (options_.cluster) deps.version = options_.cluster->version;
        if (replication_) {
            deps.resyncs = &replication_->resyncs();
            deps.unmerged = &replication_->unmerged();
        }
        deps.directory = directory_.get();
        deps.degraded_primaries = options_.degraded_primaries;
        deps.placement = options_.placement;
        deps.backup_findings = [this] { return services_->backups().findings(); };
        health_ = std::make_unique<HealthMonitor>(std::move(deps));
    }

    const NodeOptions options_;
    /// A random id of this process start, which is registered in the metadata.
    const replication::ProcessStart start_{std::max<std::uint64_t>(Random::entropy(), 1)};
    Lifecycle lifecycle_;
    ClusterContext cluster_;
    NodeExecutors executors_{options_};
    NodeStorage storage_{options_, executors_, cluster_};
    UsageTracker usage_{options_.slow_query};
    ShardClientFactory clients_;
    CollectionRegistry registry_;
    // Shards use the next two until they are closed. Both are null without replication.
    std::unique_ptr<ReplicaDirectory> directory_;
    std::unique_ptr<ReplicationSubsystem> replication_;
    // The log notifies the reconciler, so it must be destroyed first.
    std::unique_ptr<Reconciler> reconciler_;
    std::unique_ptr<consensus::MetaLog> log_;
    std::unique_ptr<HealthMonitor> health_;
    std::unique_ptr<NodeServices> services_;
    CallTable call_table_;
};

}  // namespace

Result<std::unique_ptr<Node>> Node::open(const NodeOptions& options) {
    auto node = std::make_unique<LocalNode>(options);
    QD_TRY(node->open());
    return std::unique_ptr<Node>(std::move(node));
}

}  // namespace qdrantd::cluster
