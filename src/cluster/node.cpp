// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/node.hpp>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <system_error>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/base/resource_gauges.hpp>
#include <qdrantd/cluster/backups/cluster_backups.hpp>
#include <qdrantd/cluster/health/health_monitor.hpp>
#include <qdrantd/cluster/placement/placement_controller.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/cluster/replicas/degraded/cluster_clock_file.hpp>
#include <qdrantd/cluster/replicas/degraded/degraded_primary_manager.hpp>
#include <qdrantd/cluster/replicas/degraded/divergent_log_merger.hpp>
#include <qdrantd/cluster/replicas/failover/graceful_shutdown.hpp>
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>
#include <qdrantd/cluster/replicas/failover/startup_recovery_monitor.hpp>
#include <qdrantd/cluster/replicas/migration/point_migration_scheduler.hpp>
#include <qdrantd/cluster/replicas/migration/resharding_scheduler.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>
#include <qdrantd/cluster/replicas/repair/replica_repairer.hpp>
#include <qdrantd/cluster/replicas/repair/replica_scrubber.hpp>
#include <qdrantd/cluster/replicas/resync/resync_manager.hpp>
#include <qdrantd/cluster/routing/remote_shard.hpp>
#include <qdrantd/cluster/routing/remote_shard_client.hpp>
#include <qdrantd/cluster/routing/replica_router.hpp>
#include <qdrantd/cluster/routing/shard_rpc_handler.hpp>
#include <qdrantd/cluster/routing/unloaded_shard.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>
#include <qdrantd/consensus/standalone_meta.hpp>
#include <qdrantd/storage/metadata_reserve.hpp>
#include <qdrantd/storage/write_reserve.hpp>

#include "cluster/audit_search.hpp"
#include "cluster/boot_id.hpp"
#include "cluster/catalog/collection_directories.hpp"
#include "cluster/catalog/peer_catch_up.hpp"
#include "cluster/catalog/reconciler.hpp"
#include "cluster/catalog/replicated_collections.hpp"
#include "cluster/directory_lock.hpp"
#include "cluster/fenced_snapshots.hpp"
#include "cluster/foreign_data.hpp"
#include "cluster/membership/cluster_member.hpp"
#include "cluster/membership/feature_version_controller.hpp"
#include "cluster/membership/process_start_registrar.hpp"
#include "cluster/membership/standalone_cluster.hpp"
#include "cluster/query/local_query_service.hpp"
#include "cluster/requests/fenced_services.hpp"
#include "cluster/requests/inference_client.hpp"
#include "cluster/requests/local_point_service.hpp"
#include "cluster/sharding/collection_cluster.hpp"
#include "cluster/usage/cluster_usage_service.hpp"
#include "cluster/usage/quota_controller.hpp"
#include "cluster/usage/usage_tracker.hpp"

namespace qdrantd::cluster {

namespace {

constexpr auto kLeadershipTransferTimeout = std::chrono::seconds(3);

class LocalNode final : public Node {
  public:
    static Result<std::unique_ptr<Node>> open(const NodeOptions& options) {
        std::error_code error;
        std::filesystem::create_directories(options.storage_path, error);
        if (error) {
            return Error{ErrorCode::kIo, fmt::format("cannot use the storage directory {}: {}",
                                                     options.storage_path, error.message())};
        }
        QD_ASSIGN(auto lock, DirectoryLock::take(options.storage_path));
        QD_TRY(reject_legacy_storage(options.storage_path));
        auto node = std::unique_ptr<LocalNode>(new LocalNode(options, std::move(lock)));
        QD_TRY(node->open_metadata());
        return std::unique_ptr<Node>(std::move(node));
    }

    ~LocalNode() override { stop(); }

    PointService& points() override { return fenced_ ? fenced_->points() : points_; }
    QueryService& queries() override { return fenced_ ? fenced_->queries() : queries_; }
    CollectionService& collections() override { return *collections_; }
    ClusterService& cluster() override { return *cluster_; }
    SnapshotService& snapshots() override { return *fenced_snapshots_; }
    HealthService& health() override { return *health_; }
    BackupService& backups() override { return *backups_; }
    UsageService& costs() override { return *usage_service_; }
    AuditService& audit() override { return *audit_; }
    Status restore(const StartupSnapshots& requested) override {
        return snapshots_->restore_at_startup(requested);
    }
    PeerId peer() const override { return self_; }
    consensus::Consensus* consensus() override { return consensus_; }
    PeerCallHandler& call_handler() override { return call_table_; }

    void start() override {
        if (consensus_ != nullptr) consensus_->start();
        if (start_registrar_) start_registrar_->begin();
        if (feature_versions_) feature_versions_->begin();
        reconciler_->start();
        if (control_loop_) control_loop_->start();
        if (migrations_) migrations_->start();
        if (resharding_) resharding_->start();
        health_->start();
        if (placement_) placement_->start();
        quotas_->begin();
        backups_->start();
    }

    void cancel_snapshots() override {
        backups_->begin_shutdown();
        snapshots_->begin_shutdown();
    }

    void transfer_leadership() override {
        if (!control_loop_) return;
        leave_replica_sets({self_, control_loop_.get(), directory_.get(), calls()},
                           kLeadershipTransferTimeout);
    }

    void stop() override {
        if (stopped_) return;
        stopped_ = true;
        if (backups_) backups_->begin_shutdown();
        if (snapshots_) snapshots_->begin_shutdown();
        if (reconciler_) reconciler_->begin_shutdown();
        if (fenced_) fenced_->fence().stop();
        // Responses from other peers may arrive until the network stops, and must not reach this
        // node.
        in_flight_->close();
        inference_.stop();
        if (health_) health_->stop();
        if (start_registrar_) start_registrar_->stop();
        if (feature_versions_) feature_versions_->stop();
        if (placement_) placement_->stop();
        if (quotas_) quotas_->stop();
        if (migrations_) migrations_->stop();
        if (resharding_) resharding_->stop();
        if (control_loop_) control_loop_->stop();
        if (degraded_) degraded_->stop();
        if (log_merger_) log_merger_->stop();
        if (unmerged_) unmerged_->stop();
        if (resyncs_) resyncs_->stop();
        if (consensus_ != nullptr) consensus_->stop();
        control_.stop();
        if (snapshots_) snapshots_->stop();
        if (backups_) backups_->stop();
        if (audit_) audit_->stop();
        reconciling_.stop();
        open_shards_->stop();
        if (reconciler_) reconciler_->stop();
        searchers_.stop();
        writers_.stop();
        background_.stop();
        checkpoints_.stop();
        scrub_pool_.stop();
    }

  private:
    LocalNode(const NodeOptions& options, std::unique_ptr<DirectoryLock> lock)
        : options_(options),
          lock_(std::move(lock)),
          meta_reserve_(options.storage_path),
          shared_({options.block_cache_bytes, options.write_buffer_bytes, nullptr}),
          control_({.name = "control", .threads = 1, .queue_capacity = 1000}),
          reconciling_({.name = "reconcile", .threads = 1, .queue_capacity = 16}),
          searchers_({.name = "search",
                      .threads = options.search_threads,
                      .queue_capacity = options.search_queue_max}),
          // Writers run at a lower priority, so that short reads do not wait behind them.
          writers_({.name = "write",
                    .threads = options.write_threads,
                    .queue_capacity = 100000,
                    .nice = 5}),
          background_({.name = "background",
                       .threads = options.background_threads,
                       .queue_capacity = 100000,
                       .nice = 10}),
          checkpoints_({.name = "checkpoint", .threads = 2, .queue_capacity = 100000, .nice = 10}),
          open_shards_(collection::OpenShardCache::make(options.open_shards, writers_)),
          usage_tracker_(options.slow_query),
          scrub_pool_({.name = "compare",
                       .threads = ReplicaScrubber::kDigestsMax,
                       .queue_capacity = 1000,
                       .nice = 10}),
          inference_(options.inference, searchers_),
          points_(registry_, inference_, searchers_, options.read_timeout, options.updates_max),
          queries_({&registry_, &searchers_, &inference_, options.read_timeout}) {}

    /// The server must start even on a full disk, so that collections can be deleted.
    Result<std::unique_ptr<consensus::MetaStore>> open_store(PeerId requested) {
        meta_reserve_.maintain();
        auto reserve = std::make_shared<storage::WriteReserve>(options_.storage_path);
        reserve->start();
        storage::set_write_reserve(shared_, std::move(reserve));
        while (true) {
            auto store =
                consensus::MetaStore::open(options_.storage_path + "/meta", shared_, requested,
                                           [this] { meta_reserve_.maintain(); });
            const bool full = !store.ok() && store.error().code == ErrorCode::kInsufficientStorage;
            if (!full || !meta_reserve_.release_one()) return store;
        }
    }

    Status open_metadata() {
        const auto requested = options_.cluster ? options_.cluster->requested_peer_id : PeerId();
        QD_ASSIGN(auto store, open_store(requested));
        self_ = store->identity().peer;
        Reconciler::Options reconciling{
            options_.storage_path,
            self_,
            &registry_,
            &reconciling_,
            &searchers_,
            shard_options(),
            remote_client_factory(),
            replication_of(),
            open_shards_,
            closed_shard_factory(),
            options_.opened,
            [this](const std::string& name) { return usage_tracker_.observer_for(name); },
            options_.optimizers,
            options_.shard_open_concurrency};
        reconciler_ = std::make_unique<Reconciler>(std::move(reconciling));
        consensus::Transport* transport = nullptr;
        if (options_.cluster) {
            consensus::MetaObserver* observer = reconciler_.get();
            if (is_replicated()) {
                directory_ = std::make_unique<ReplicaDirectory>(
                    ReplicaDirectory::Dependencies{self_, start_, boot_id(), calls(), &registry_,
                                                   reconciler_.get(), options_.listener});
                observer = directory_.get();
            }
            QD_ASSIGN(auto opened, options_.cluster->open_consensus(std::move(store), *observer));
            consensus_ = opened.consensus.get();
            log_ = std::move(opened.consensus);
            transport = opened.transport;
        } else {
            QD_ASSIGN(log_, consensus::make_standalone_meta(std::move(store), *reconciler_));
        }
        if (directory_) connect_replication();
        QD_TRY(reconciler_->load(log_->published(), is_joining()));
        make_services(transport);
        return snapshots_->remove_leftovers();
    }

    [[nodiscard]] PeerCalls* calls() const {
        return options_.cluster ? options_.cluster->calls : nullptr;
    }
    /// True if shards can have replicas on other peers.
    [[nodiscard]] bool is_replicated() const { return calls() != nullptr; }
    [[nodiscard]] meta::TransferMethod transfer_method() const {
        return options_.transfer_method.value_or(meta::TransferMethod::kSnapshot);
    }

    void connect_replication() {
        ReplicaControlLoop::Dependencies deps;
        deps.self = self_;
        deps.consensus = consensus_;
        deps.calls = calls();
        deps.directory = directory_.get();
        deps.controller.incoming_max = options_.incoming_transfers_max;
        deps.controller.outgoing_max = options_.outgoing_transfers_max;
        deps.on_quorum_status = [this](bool has_leader, bool quorum_lost) {
            degraded_->tick(has_leader, quorum_lost);
        };
        deps.on_tick = [this] {
            repairer_->tick();
            scrubber_->tick();
            log_merger_->tick();
            unmerged_->tick();
            cluster_clock_->tick();
        };
        control_loop_ = std::make_unique<ReplicaControlLoop>(deps);
        directory_->connect([this](ShardChange change) { control_loop_->propose(change); },
                            [this] { return log_->published(); });
        directory_->on_catch_up_change([this] { control_loop_->poll_faster(); });
        make_degraded_writes();
        fenced_.emplace(points_, queries_, *control_loop_, directory_->lease(), *reconciler_, *log_,
                        searchers_, options_.read_timeout);
        fenced_->register_handlers(call_table_);
        resyncs_ = std::make_unique<ResyncManager>(ResyncManager::Dependencies{
            self_, options_.storage_path + "/copies", calls(), &registry_,
            [this](const GlobalShardId& shard) { return directory_->find_set(shard); }, 2,
            options_.placement.copy_bytes_per_sec});
        resyncs_->register_handlers(call_table_);
        scrubber_ = std::make_unique<ReplicaScrubber>(
            ReplicaScrubber::Dependencies{self_, calls(), directory_.get()});
        scrubber_->register_handlers(call_table_);
        repairer_ = std::make_unique<ReplicaRepairer>(ReplicaRepairer::Dependencies{
            self_, directory_.get(),
            [this](const ShardChange& change) { control_loop_->propose(change); },
            [this](const GlobalShardId& shard, replication::Incarnation incarnation, PeerId from) {
                ignore_result(resyncs_->fetch(shard, incarnation, from), "the repairer retries");
            }});
        directory_->on_resync_needed(
            [this](const GlobalShardId& shard, const replication::ResyncRequest& resync) {
                resyncs_->request_resync(shard, resync);
                switch_transfer_method(*log_, shard, resync.peer, transfer_method());
            });
        directory_->set_is_resyncing([this](const GlobalShardId& shard) {
            return resyncs_->incoming_stage(shard).has_value();
        });
        directory_->load(log_->published());
        call_table_.serve(CallKind::kReport, [this](PeerId from, const std::string& body, Deadline,
                                                    Reply<std::string> reply) {
            control_loop_->handle_report(from, body, std::move(reply));
        });
        call_table_.serve(CallKind::kPropose, [this](PeerId from, const std::string& body, Deadline,
                                                     Reply<std::string> reply) {
            control_loop_->handle_proposals(from, body, std::move(reply));
        });
        call_table_.serve(
            CallKind::kTransferLeadership,
            [this](PeerId, const std::string& body, Deadline, Reply<std::string> reply) {
                const auto requested = decode_shard_changes(body);
                if (!requested.ok()) return reply(requested.error());
                directory_->transfer_leadership(*requested);
                reply(std::string());
            });
        report_collector_ =
            std::make_unique<ReplicaReportCollector>(ReplicaReportCollector::Dependencies{
                self_, calls(), [this](const GlobalShardId& shard) {
                    const auto replica = directory_->local_replica(shard);
                    return replica ? replica->report() : std::nullopt;
                }});
        report_collector_->register_handlers(call_table_);
        call_table_.set_listener(
            [this](PeerId from, const std::string& message) { directory_->take(from, message); });
    }

    void make_degraded_writes() {
        degraded_ = DegradedPrimaryManager::make(
            {self_, calls(), consensus_, directory_.get(), options_.degraded_primaries});
        degraded_->register_handlers(call_table_);
        unmerged_ = UnmergedTracker::make({self_, options_.storage_path, calls(), &registry_,
                                           log_.get(), options_.degraded_primaries});
        unmerged_->register_handlers(call_table_);
        directory_->set_may_forget_times(
            [this](std::uint64_t uid) { return unmerged_->may_forget_times(uid); });
        log_merger_ = DivergentLogMerger::make(
            {self_, calls(), directory_.get(), &background_, [this] { return next_id(); },
             unmerged_.get(), log_.get(), &shared_,
             [this] {
                 return directory_->lease().may_serve(directory_->applied(),
                                                      SystemClock::boot_now());
             }});
        log_merger_->register_handlers(call_table_);
        cluster_clock_.emplace(options_.storage_path, boot_id(), directory_->time(), checkpoints_);
        cluster_clock_->load();
    }

    OperationId next_id() { return {operation_origin_, ++operations_}; }

    /// Returns a function that waits until the local shards match the metadata.
    std::function<void(std::uint64_t, std::uint64_t, Deadline, Reply<bool>)> when_reconciled() {
        return
            [this](std::uint64_t uid, std::uint64_t index, Deadline deadline, Reply<bool> reply) {
                reconciler_->when_reconciled(uid, index, deadline, std::move(reply));
            };
    }

    void make_migrations(consensus::Transport* transport) {
        PointMigrationScheduler::Dependencies deps;
        deps.copy.self = self_;
        deps.copy.log = log_.get();
        deps.copy.registry = &registry_;
        deps.copy.calls = calls();
        deps.copy.unmerged = unmerged_.get();
        deps.copy.when_reconciled = when_reconciled();
        deps.copy.when_applied_on_peers = std::bind_front(
            &PeerCatchUp::wait,
            std::make_shared<PeerCatchUp>(transport, self_, fenced_->lease_remaining()));
        deps.filling = [this](const GlobalShardId& shard) {
            return resyncs_->incoming_stage(shard).has_value();
        };
        migrations_ = std::make_unique<PointMigrationScheduler>(deps);
    }

    void make_resharding() {
        ReshardingJob::Dependencies deps;
        deps.self = self_;
        deps.log = log_.get();
        deps.registry = &registry_;
        deps.calls = calls();
        deps.when_reconciled = when_reconciled();
        deps.is_leader = [this] { return consensus_->status().role == raft::Role::kLeader; };
        deps.term = [this] { return consensus_->status().term; };
        deps.unmerged = unmerged_.get();
        deps.lease_remaining = fenced_->lease_remaining();
        resharding_ = std::make_unique<ReshardingScheduler>(deps);
        resharding_->register_handlers(call_table_);
    }

    [[nodiscard]] Reconciler::RemoteClientFactory remote_client_factory() {
        return [this](const auto& name, const auto& record,
                      const auto& placement) -> std::shared_ptr<collection::ShardClient> {
            if (!is_replicated())
                return make_remote_shard_client(nullptr, nullptr, name, record, placement);
            return make_router({record.uid, record.incarnation, placement.shard});
        };
    }

    /// Creates the clients of shards that recovery mode leaves closed.
    [[nodiscard]] decltype(Reconciler::Options::closed) closed_shard_factory() {
        if (!options_.recovery_mode) return nullptr;
        return [this](const auto& record, const auto& placement) {
            const GlobalShardId name{record.uid, record.incarnation, placement.shard};
            return make_unloaded_shard(*options_.recovery_mode,
                                       [this, name] { return has_other_replica(name); });
        };
    }

    /// True if a running peer other than this one has an in-sync replica.
    [[nodiscard]] bool has_other_replica(const GlobalShardId& name) const {
        const auto set = directory_ ? directory_->find_set(name) : nullptr;
        return set &&
               std::any_of(set->replicas.begin(), set->replicas.end(), [this](const auto& replica) {
                   return replica.in_sync && replica.peer != self_ &&
                          !calls()->connection_refused(replica.peer);
               });
    }

    [[nodiscard]] decltype(Reconciler::Options::replication) replication_of() {
        if (!is_replicated()) return nullptr;
        return [this](const auto& record) { return directory_->options_of(record); };
    }

    /// Creates the client that routes the requests for a shard to its replicas.
    std::shared_ptr<collection::ShardClient> make_router(const GlobalShardId& name) {
        using Clients = std::map<PeerId, std::shared_ptr<collection::ShardClient>>;
        auto remote = std::make_shared<Guarded<Clients>>();
        auto* rpc = calls();
        ReplicaRouter::Dependencies deps;
        deps.self = self_;
        deps.shard = name.shard;
        deps.set = directory_->set_of(name);
        deps.replica_on = [this, name, rpc,
                           remote](PeerId peer) -> std::shared_ptr<collection::ShardClient> {
            if (peer == self_) {
                const auto found = registry_.find(name.uid, name.incarnation);
                return found ? found->here(name.shard) : nullptr;
            }
            const auto clients = remote->lock();
            auto& client = (*clients)[peer];
            if (!client)
                client = make_remote_shard(*rpc, peer, {name.uid, name.incarnation, name.shard},
                                           [this] { return log_->published()->index; });
            return client;
        };
        deps.connection_refused = [rpc](PeerId peer) { return rpc->connection_refused(peer); };
        deps.unresponsive = [rpc](PeerId peer) { return rpc->unresponsive(peer); };
        deps.next_id = [this] { return next_id(); };
        deps.on_commit_stalled = [this, name] { degraded_->wanted(name); };
        deps.why_no_degraded_primary = [this, name] { return degraded_->unavailable_reason(name); };
        deps.has_uncommitted_tail = [this, name] {
            const auto replica = directory_->local_replica(name);
            const auto report = replica ? replica->report() : std::nullopt;
            return report && (report->divergence || report->appended.seq > report->applied);
        };
        deps.majority = [this] { return control_loop_->majority(); };
        deps.cut_off = [this] { return control_loop_->cut_off(); };
        deps.is_corrupt = [this, name](PeerId peer) {
            const auto problem = health_->corruption_of(peer, name.uid, name.shard);
            return problem && !problem->serves;
        };
        deps.retries = &searchers_;
        deps.open = in_flight_;
        return std::make_shared<ReplicaRouter>(std::move(deps));
    }

    /// True if the peer was admitted to a cluster but has not received its metadata yet.
    [[nodiscard]] bool is_joining() const {
        return consensus_ != nullptr && log_->published()->state.peers().empty();
    }

    void make_health(consensus::Transport* transport) {
        HealthMonitor::Dependencies deps;
        deps.self = self_;
        deps.log = log_.get();
        deps.consensus = consensus_;
        deps.transport = transport;
        deps.own.self = self_;
        deps.own.storage_path = options_.storage_path;
        deps.own.registry = &registry_;
        deps.own.published = [this] { return log_->published(); };
        deps.own.opened = [this] { return reconciler_->ready(); };
        deps.own.recovery_mode = options_.recovery_mode;
        deps.backup_findings = [this] { return backups_->findings(); };
        deps.own.unmerged = unmerged_.get();
        if (options_.cluster) deps.version = options_.cluster->version;
        if (is_replicated()) {
            deps.calls = calls();
            deps.degraded_primaries = [this] {
                return DegradedWritePolicy{options_.degraded_primaries,
                                           directory_->has_timestamps()};
            };
            deps.repair_delay = [this](const meta::State& state) -> std::optional<Duration> {
                const auto& settings = options_.placement;
                if (!settings.autopilot || PlacementLabels::of(state).paused) return std::nullopt;
                return settings.grace;
            };
            deps.own.filling = [this](const ShardAddress& address) {
                const GlobalShardId shard{address.uid, address.incarnation, address.shard};
                const auto stage = resyncs_->incoming_stage(shard);
                return LocalHealthProbe::ResyncProgress{stage ? stage->done : 0,
                                                        resyncs_->last_failure(shard)};
            };
        }
        health_ = HealthMonitor::make(std::move(deps));
        health_->register_handlers(call_table_);
    }

    void make_services(consensus::Transport* transport) {
        make_health(transport);
        ReplicatedCollections::Dependencies deps;
        deps.self = self_;
        deps.log = log_.get();
        deps.reconciler = reconciler_.get();
        deps.registry = &registry_;
        deps.control = &control_;
        deps.searchers = &searchers_;
        deps.transport = transport;
        deps.defaults = options_.defaults;
        deps.max_collections = options_.max_collections;
        deps.transfers_enabled = is_replicated();
        deps.resharding_enabled = options_.resharding;
        deps.findings_of = [this](const std::string& name) {
            return health_->collection_findings(name);
        };
        deps.open_shards = open_shards_;
        deps.growth = quota_guard_;
        deps.default_method = transfer_method();
        if (is_replicated()) {
            make_migrations(transport);
            deps.fence = &fenced_->fence();
            deps.lease_remaining = fenced_->lease_remaining();
            deps.calls = calls();
            deps.warnings_of = [this](std::uint64_t uid) {
                return log_merger_->status_messages(uid);
            };
            deps.points_stage_of = [this](const GlobalShardId& shard, ShardId to) {
                return migrations_->stage_of(shard, to);
            };
            deps.stage_of = [this](const GlobalShardId& shard, PeerId to) {
                return to == self_ ? resyncs_->incoming_stage(shard)
                                   : resyncs_->outgoing_stage(shard, to);
            };
            deps.scrub_result_of = [this](const GlobalShardId& shard) {
                return scrubber_->last_of(shard);
            };
            deps.reports = report_collector_.get();
            deps.failed_transfers_of = [this](std::uint64_t uid) {
                return resyncs_->failures(uid);
            };
            make_resharding();
        }
        collections_ = std::make_unique<ReplicatedCollections>(deps);
        snapshots_ = std::make_unique<LocalSnapshots>(LocalSnapshots::Dependencies{
            self_, options_.storage_path, options_.snapshots, &registry_, collections_.get(),
            log_.get(), when_reconciled(), is_replicated()});
        fenced_snapshots_.emplace(*snapshots_, deps.fence);
        make_backups();
        make_audit();
        usage_service_ = std::make_unique<ClusterUsageService>(ClusterUsageService::Dependencies{
            &usage_tracker_, self_, calls(), [this] { return others(); }});
        usage_service_->register_handlers(call_table_);
        shard_handler_ = std::make_unique<ShardRpcHandler>(ShardRpcHandler::Dependencies{
            self_, &registry_,
            [this](std::uint64_t uid, std::uint64_t index, Deadline deadline, Reply<bool> reply) {
                reconciler_->when_reconciled(uid, std::max(index, log_->published()->index),
                                             deadline, std::move(reply));
            }});
        shard_handler_->register_handlers(call_table_);
        call_table_.serve(
            CallKind::kReplicaStats,
            [this](PeerId, const std::string& body, Deadline deadline, Reply<std::string> reply) {
                collections_->handle_replica_stats(body, deadline, std::move(reply));
            });
        quotas_ = QuotaController::make(
            {self_, log_.get(), transport, calls(), quota_guard_, options_.quotas});
        quotas_->register_handlers(call_table_);
        if (consensus_ == nullptr) {
            cluster_ = std::make_unique<StandaloneCluster>(*collections_, quotas_.get());
            return;
        }
        if (is_replicated()) make_placement(transport);
        start_registrar_ =
            ProcessStartRegistrar::make(self_, start_, *log_, std::chrono::milliseconds(250));
        feature_versions_ =
            FeatureVersionController::make(self_, *log_, *transport, std::chrono::seconds(1));
        cluster_ = std::make_unique<ClusterMember>(
            ClusterMember::Dependencies{self_, consensus_, transport, options_.cluster->version,
                                        [this] { return reconciler_->ready(); }, is_joining(),
                                        waits_for_replicas() ? make_recovery_monitor() : nullptr,
                                        placement_.get(), quotas_.get(), unmerged_.get()});
    }

    void make_placement(consensus::Transport* transport) {
        PlacementController::Dependencies deps;
        deps.self = self_;
        deps.consensus = consensus_;
        deps.calls = calls();
        deps.collections = collections_.get();
        deps.settings = options_.placement;
        deps.accepts_replicas =
            !options_.listener && !options_.recovery_mode && !options_.placement.witness;
        deps.storage_path = options_.storage_path;
        deps.directory_of = [directories = CollectionDirectories(options_.storage_path)](
                                const auto& record) { return directories.of(record); };
        deps.when_applied_on_peers =
            std::bind_front(&PeerCatchUp::wait, PeerCatchUp(transport, self_));
        placement_ = PlacementController::make(std::move(deps));
        placement_->register_handlers(call_table_);
    }

    void make_backups() {
        ClusterBackups::Dependencies deps;
        deps.self = self_;
        deps.storage_path = options_.storage_path;
        deps.options = options_.backups;
        deps.calls = calls();
        deps.registry = &registry_;
        deps.log = log_.get();
        deps.collections = collections_.get();
        deps.snapshots = snapshots_.get();
        deps.shared = &shared_;
        deps.pause = write_pause_;
        deps.leader = [this] { return consensus_ ? consensus_->status().leader : self_; };
        deps.cluster_id = [this] {
            return consensus_ ? consensus_->status().identity.cluster_id : self_.value;
        };
        backups_ = ClusterBackups::open(std::move(deps));
        backups_->register_handlers(call_table_);
    }

    void make_audit() {
        audit_ = std::make_unique<AuditSearch>(
            AuditSearch::Dependencies{options_.audit, calls(), [this] { return others(); }});
        audit_->register_handlers(call_table_);
    }

    [[nodiscard]] std::vector<PeerId> others() const {
        std::vector<PeerId> others;
        for (const auto& [peer, uri] : log_->published()->state.peers()) {
            if (peer != self_) others.push_back(peer);
        }
        return others;
    }

    /// Recovery mode leaves the replicas closed.
    [[nodiscard]] bool waits_for_replicas() const {
        return is_replicated() && !options_.recovery_mode;
    }

    std::shared_ptr<StartupRecoveryMonitor> make_recovery_monitor() {
        StartupRecoveryMonitor::Dependencies deps;
        deps.self = self_;
        deps.own = [this] {
            std::vector<GlobalShardId> names;
            for (const auto& [shard, set] : directory_->local_shards()) {
                // A sole replica that is still closed opens on first use, so it is not waited for.
                const auto replica = directory_->local_replica(shard);
                if (set->replicas.size() > 1 || (replica && replica->report()))
                    names.push_back(shard);
            }
            return names;
        };
        deps.set_of = [this](const GlobalShardId& shard) { return directory_->find_set(shard); };
        deps.local_replica = [this](const GlobalShardId& shard) {
            const auto found = registry_.find(shard.uid, shard.incarnation);
            return found ? found->here(shard.shard) : nullptr;
        };
        deps.away = [this](PeerId peer) {
            const bool member = log_->published()->state.peers().contains(peer);
            return !member || calls()->connection_refused(peer) || calls()->unresponsive(peer);
        };
        deps.cut_off = [this] { return control_loop_->cut_off(); };
        deps.is_corrupt = [this](PeerId peer, const GlobalShardId& shard) {
            return health_->corruption_of(peer, shard.uid, shard.shard).has_value();
        };
        deps.is_full = [this](const GlobalShardId& shard) {
            const auto replica = directory_->local_replica(shard);
            const auto report = replica ? replica->report() : std::nullopt;
            return report && report->full;
        };
        deps.auto_recovery =
            options_.incoming_transfers_max > 0 && options_.outgoing_transfers_max > 0;
        return std::make_shared<StartupRecoveryMonitor>(std::move(deps));
    }

    shard::ShardOptions shard_options() {
        shard::ShardOptions shard;
        shard.durability = options_.durability;
        shard.sync_interval_ms = options_.sync_interval_ms;
        shard.log_tail_bytes = options_.log_tail_bytes;
        shard.queue_operations_max = options_.update_queue_max;
        shard.update_budget = waiting_updates_;
        shard.pause = write_pause_;
        shard.growth = quota_guard_;
        shard.writers = &writers_;
        shard.background = &background_;
        shard.checkpoints = &checkpoints_;
        shard.scrub_executor = &scrub_pool_;
        shard.shared = &shared_;
        return shard;
    }

    const NodeOptions options_;
    const std::unique_ptr<DirectoryLock> lock_;
    storage::MetadataReserve meta_reserve_;  // used by the metadata thread
    storage::SharedResources shared_;
    ThreadPool control_;
    ThreadPool reconciling_;
    ThreadPool searchers_;
    ThreadPool writers_;
    ThreadPool background_;
    ThreadPool checkpoints_;
    const std::shared_ptr<collection::OpenShardCache> open_shards_;
    UsageTracker usage_tracker_;
    const std::shared_ptr<shard::WritePause> write_pause_ = shard::WritePause::make();
    const std::shared_ptr<QuotaGuard> quota_guard_ = std::make_shared<QuotaGuard>(
        QuotaGuard::Dependencies{[this] { return log_ ? log_->published() : nullptr; },
                                 [this] { return read_usage(options_.storage_path); }});
    ThreadPool scrub_pool_;
    const QueueGauge control_queue_{"control", control_},
        reconcile_queue_{"reconcile", reconciling_}, search_queue_{"search", searchers_},
        write_queue_{"write", writers_}, background_queue_{"background", background_},
        checkpoint_queue_{"checkpoint", checkpoints_}, compare_queue_{"compare", scrub_pool_};
    const std::shared_ptr<ByteBudget> waiting_updates_ =
        ByteBudget::make(options_.update_bytes_max);
    const MemoryGauge waiting_bytes_{"waiting_updates",
                                     [budget = waiting_updates_] { return budget->used(); }};
    CollectionRegistry registry_;
    InferenceClient inference_;
    LocalPointService points_;
    LocalQueryService queries_;
    PeerId self_;
    /// A random id of this process start, which is registered in the metadata.
    const replication::ProcessStart start_{std::max<std::uint64_t>(Random::entropy(), 1)};
    /// The origin in the ids of the writes that this process coordinates.
    const std::uint64_t operation_origin_ = std::max<std::uint64_t>(Random::entropy(), 1);
    std::atomic<std::uint64_t> operations_ = 0;
    const std::shared_ptr<InFlightRequests> in_flight_ = std::make_shared<InFlightRequests>();
    // Shards use the following members until they are closed.
    std::unique_ptr<ReplicaDirectory> directory_;  // null in standalone mode
    std::unique_ptr<ReplicaControlLoop> control_loop_;
    std::optional<FencedServices> fenced_;
    std::shared_ptr<DegradedPrimaryManager> degraded_;
    std::shared_ptr<UnmergedTracker> unmerged_;
    std::shared_ptr<DivergentLogMerger> log_merger_;
    std::optional<ClusterClockFile> cluster_clock_;
    std::unique_ptr<ResyncManager> resyncs_;
    std::unique_ptr<ReplicaRepairer> repairer_;
    std::unique_ptr<ReplicaScrubber> scrubber_;
    std::unique_ptr<ReplicaReportCollector> report_collector_;
    // The log notifies the reconciler, so it must be destroyed first.
    std::unique_ptr<Reconciler> reconciler_;
    std::unique_ptr<consensus::MetaLog> log_;
    consensus::Consensus* consensus_ = nullptr;  // `log_`; null in standalone mode
    std::shared_ptr<HealthMonitor> health_;
    std::unique_ptr<ReplicatedCollections> collections_;
    std::unique_ptr<LocalSnapshots> snapshots_;
    std::optional<FencedSnapshots> fenced_snapshots_;
    std::unique_ptr<ClusterBackups> backups_;
    std::unique_ptr<AuditSearch> audit_;
    std::unique_ptr<ClusterUsageService> usage_service_;
    std::unique_ptr<PointMigrationScheduler> migrations_;
    std::unique_ptr<ReshardingScheduler> resharding_;
    std::shared_ptr<PlacementController> placement_;  // null without replication
    std::shared_ptr<QuotaController> quotas_;
    std::unique_ptr<ClusterService> cluster_;
    std::unique_ptr<ShardRpcHandler> shard_handler_;
    CallTable call_table_;
    std::shared_ptr<ProcessStartRegistrar> start_registrar_;      // null in standalone mode
    std::shared_ptr<FeatureVersionController> feature_versions_;  // likewise
    bool stopped_ = false;
};

}  // namespace

Result<std::unique_ptr<Node>> Node::open(const NodeOptions& options) {
    return LocalNode::open(options);
}

}  // namespace qdrantd::cluster
