// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/node.hpp>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <system_error>

#include <fmt/core.h>

#include <qdrantd/cluster/backups/cluster_backups.hpp>
#include <qdrantd/cluster/replicas/degraded/divergent_log_merger.hpp>
#include <qdrantd/cluster/replicas/degraded/cluster_clock_file.hpp>
#include <qdrantd/cluster/replicas/repair/replica_scrubber.hpp>
#include <qdrantd/cluster/replicas/repair/replica_repairer.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>
#include <qdrantd/cluster/replicas/failover/graceful_shutdown.hpp>
#include <qdrantd/cluster/replicas/migration/point_migration_scheduler.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>
#include <qdrantd/cluster/replicas/migration/resharding_scheduler.hpp>
#include <qdrantd/cluster/replicas/failover/startup_recovery_monitor.hpp>
#include <qdrantd/cluster/replicas/degraded/degraded_primary_manager.hpp>
#include <qdrantd/cluster/replicas/resync/resync_manager.hpp>
#include <qdrantd/cluster/health/health_monitor.hpp>
#include <qdrantd/cluster/placement/placement_controller.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/cluster/routing/remote_shard_client.hpp>
#include <qdrantd/cluster/routing/remote_shard.hpp>
#include <qdrantd/cluster/routing/replica_router.hpp>
#include <qdrantd/cluster/routing/shard_rpc_handler.hpp>
#include <qdrantd/cluster/routing/unloaded_shard.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/base/resource_gauges.hpp>
#include <qdrantd/consensus/standalone_meta.hpp>
#include <qdrantd/storage/metadata_reserve.hpp>
#include <qdrantd/storage/write_reserve.hpp>

#include "cluster/audit_search.hpp"
#include "cluster/boot_id.hpp"
#include "cluster/membership/cluster_member.hpp"
#include "cluster/usage/usage_tracker.hpp"
#include "cluster/requests/fenced_services.hpp"
#include "cluster/fenced_snapshots.hpp"
#include "cluster/directory_lock.hpp"
#include "cluster/catalog/collection_directories.hpp"
#include "cluster/foreign_data.hpp"
#include "cluster/requests/inference_client.hpp"
#include "cluster/membership/feature_version_controller.hpp"
#include "cluster/requests/local_point_service.hpp"
#include "cluster/query/local_query_service.hpp"
#include "cluster/catalog/peer_catch_up.hpp"
#include "cluster/usage/cluster_usage_service.hpp"
#include "cluster/usage/quota_controller.hpp"
#include "cluster/catalog/reconciler.hpp"
#include "cluster/catalog/replicated_collections.hpp"
#include "cluster/membership/standalone_cluster.hpp"
#include "cluster/membership/process_start_registrar.hpp"

namespace qdrantd::cluster {

namespace {

constexpr auto kHandOverTime = std::chrono::seconds(3);
constexpr auto kShowTime = std::chrono::seconds(5);

class LocalNode final : public Node {
  public:
    static Result<std::unique_ptr<Node>> open(const NodeOptions& options) {
        std::error_code error;
        std::filesystem::create_directories(options.storage_path, error);
        if (error) {
            return Error{ErrorCode::kIo, fmt::format("cannot use the storage folder {}: {}",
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
    UsageService& costs() override { return *peer_costs_; }
    AuditService& audit() override { return *audit_; }
    Status restore(const StartupSnapshots& wanted) override {
        return snapshots_->restore_at_startup(wanted);
    }
    PeerId peer() const override { return self_; }
    consensus::Consensus* consensus() override { return consensus_; }
    PeerCallHandler& call_handler() override { return call_table_; }

    void start() override {
        if (consensus_ != nullptr) consensus_->start();
        if (start_keeper_) start_keeper_->begin();
        if (level_keeper_) level_keeper_->begin();
        reconciler_->start();
        if (replica_lane_) replica_lane_->start();
        if (points_lane_) points_lane_->start();
        if (reshard_lane_) reshard_lane_->start();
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
        if (!replica_lane_) return;
        leave_replica_sets({self_, replica_lane_.get(), directory_.get(), options_.cluster->calls},
               kHandOverTime);
    }

    void stop() override {
        if (stopped_) return;
        stopped_ = true;
        if (backups_) backups_->begin_shutdown();
        if (snapshots_) snapshots_->begin_shutdown();
        if (reconciler_) reconciler_->begin_shutdown();
        if (fenced_) fenced_->fence().stop();
        // Answers of other peers may come until the network stops, and find nothing of this.
        open_requests_->close();
        inference_.stop();
        if (health_) health_->stop();
        if (start_keeper_) start_keeper_->stop();
        if (level_keeper_) level_keeper_->stop();
        if (placement_) placement_->stop();
        if (quotas_) quotas_->stop();
        if (points_lane_) points_lane_->stop();
        if (reshard_lane_) reshard_lane_->stop();
        if (replica_lane_) replica_lane_->stop();
        if (stand_ins_) stand_ins_->stop();
        if (branch_merges_) branch_merges_->stop();
        if (unmerged_) unmerged_->stop();
        if (whole_copies_) whole_copies_->stop();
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
        comparisons_.stop();
    }

  private:
    LocalNode(const NodeOptions& options, std::unique_ptr<DirectoryLock> lock)
        : options_(options),
          lock_(std::move(lock)),
          spare_(options.storage_path),
          shared_({options.block_cache_bytes, options.write_buffer_bytes, nullptr}),
          control_({.name = "control", .threads = 1, .queue_capacity = 1000}),
          reconciling_({.name = "reconcile", .threads = 1, .queue_capacity = 16}),
          searchers_({.name = "search",
                      .threads = options.search_threads,
                      .queue_capacity = options.search_queue_max}),
          // Reads go first: each takes little, and waits for turns of threads that write.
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
          costs_(options.slow_query),
          comparisons_({.name = "compare",
                        .threads = ReplicaScrubber::kDigestsMax,
                        .queue_capacity = 1000,
                        .nice = 10}),
          inference_(options.inference, searchers_),
          points_(registry_, inference_, searchers_, options.read_timeout, options.updates_max),
          queries_({&registry_, &searchers_, &inference_, options.read_timeout}) {}

    /// A full disk must not keep the server from starting: then collections can be deleted.
    Result<std::unique_ptr<consensus::MetaStore>> open_store(PeerId wanted) {
        spare_.maintain();
        auto reserve = std::make_shared<storage::WriteReserve>(options_.storage_path);
        reserve->start();
        storage::set_write_reserve(shared_, std::move(reserve));
        while (true) {
            auto store = consensus::MetaStore::open(options_.storage_path + "/meta", shared_,
                                                    wanted, [this] { spare_.maintain(); });
            const bool full = !store.ok() && store.error().code == ErrorCode::kInsufficientStorage;
            if (!full || !spare_.release_one()) return store;
        }
    }

    Status open_metadata() {
        const auto wanted = options_.cluster ? options_.cluster->requested_peer_id : PeerId();
        QD_ASSIGN(auto store, open_store(wanted));
        self_ = store->identity().peer;
        Reconciler::Options reconciling{
            options_.storage_path,
            self_,
            &registry_,
            &reconciling_,
            &searchers_,
            shard_options(),
            elsewhere(),
            replication_of(),
            open_shards_,
            closed(),
            options_.opened,
            [this](const std::string& name) { return costs_.watch(name); },
            options_.optimizers,
            options_.shard_open_concurrency};
        reconciler_ = std::make_unique<Reconciler>(std::move(reconciling));
        consensus::Transport* transport = nullptr;
        if (options_.cluster) {
            consensus::MetaObserver* observer = reconciler_.get();
            if (has_copies()) {
                directory_ = std::make_unique<ReplicaDirectory>(
                    ReplicaDirectory::Dependencies{self_, start_, boot_id(), options_.cluster->calls,
                                            &registry_, reconciler_.get(), options_.listener});
                observer = directory_.get();
            }
            QD_ASSIGN(auto opened, options_.cluster->open_consensus(std::move(store), *observer));
            consensus_ = opened.consensus.get();
            log_ = std::move(opened.consensus);
            transport = opened.transport;
        } else {
            QD_ASSIGN(log_, consensus::make_standalone_meta(std::move(store), *reconciler_));
        }
        if (directory_) connect_copies();
        QD_TRY(reconciler_->load(log_->published(), is_joining()));
        make_services(transport);
        return snapshots_->remove_leftovers();
    }

    /// Shards have copies on other peers, or may have them once.
    [[nodiscard]] bool has_copies() const {
        return options_.cluster && options_.cluster->calls != nullptr;
    }

    void connect_copies() {
        ReplicaControlLoop::Dependencies parts;
        parts.self = self_;
        parts.consensus = consensus_;
        parts.calls = options_.cluster->calls;
        parts.directory = directory_.get();
        parts.controller.incoming_max = options_.incoming_transfers_max;
        parts.controller.outgoing_max = options_.outgoing_transfers_max;
        parts.on_quorum_status = [this](bool led, bool cut_off) { stand_ins_->tick(led, cut_off); };
        parts.on_tick = [this] {
            copy_mender_->tick();
            copy_comparer_->tick();
            branch_merges_->tick();
            unmerged_->tick();
            common_time_->tick();
        };
        replica_lane_ = std::make_unique<ReplicaControlLoop>(parts);
        directory_->connect([this](ShardChange change) { replica_lane_->propose(change); },
                            [this] { return log_->published(); });
        directory_->on_catch_up_change([this] { replica_lane_->poll_faster(); });
        make_stand_ins();
        fenced_.emplace(points_, queries_, *replica_lane_, directory_->lease(), *reconciler_, *log_,
                        searchers_, options_.read_timeout);
        fenced_->register_handlers(call_table_);
        whole_copies_ = std::make_unique<ResyncManager>(ResyncManager::Dependencies{
            self_, options_.storage_path + "/copies", options_.cluster->calls, &registry_,
            [this](const GlobalShardId& shard) { return directory_->find_set(shard); }, 2,
            options_.placement.copy_bytes_per_sec});
        whole_copies_->register_handlers(call_table_);
        copy_comparer_ = std::make_unique<ReplicaScrubber>(
            ReplicaScrubber::Dependencies{self_, options_.cluster->calls, directory_.get()});
        copy_comparer_->register_handlers(call_table_);
        copy_mender_ = std::make_unique<ReplicaRepairer>(ReplicaRepairer::Dependencies{
            self_, directory_.get(),
            [this](const ShardChange& change) { replica_lane_->propose(change); },
            [this](const GlobalShardId& shard, replication::Incarnation incarnation, PeerId from) {
                ignore_result(whole_copies_->fetch(shard, incarnation, from), "asked again");
            }});
        directory_->on_resync_needed(
            [this](const GlobalShardId& shard, const replication::ResyncRequest& need) {
                whole_copies_->request_resync(shard, need);
                show_files_needed(shard, need.peer);
            });
        directory_->set_is_resyncing(
            [this](const GlobalShardId& shard) { return whole_copies_->incoming_stage(shard).has_value(); });
        directory_->load(log_->published());
        call_table_.serve(CallKind::kReport, [this](PeerId from, const std::string& body, Deadline,
                                                    Reply<std::string> reply) {
            replica_lane_->handle_report(from, body, std::move(reply));
        });
        call_table_.serve(CallKind::kPropose, [this](PeerId from, const std::string& body, Deadline,
                                                     Reply<std::string> reply) {
            replica_lane_->handle_proposals(from, body, std::move(reply));
        });
        call_table_.serve(CallKind::kTransferLeadership, [this](PeerId, const std::string& body, Deadline,
                                                      Reply<std::string> reply) {
            const auto wanted = decode_shard_changes(body);
            if (!wanted.ok()) return reply(wanted.error());
            directory_->transfer_leadership(*wanted);
            reply(std::string());
        });
        copy_reports_ = std::make_unique<ReplicaReportCollector>(
            ReplicaReportCollector::Dependencies{self_, options_.cluster->calls, [this](const GlobalShardId& shard) {
                                   const auto copy = directory_->local_replica(shard);
                                   return copy ? copy->report() : std::nullopt;
                               }});
        copy_reports_->register_handlers(call_table_);
        call_table_.set_listener(
            [this](PeerId from, const std::string& message) { directory_->take(from, message); });
    }

    void make_stand_ins() {
        stand_ins_ = DegradedPrimaryManager::make(
            {self_, options_.cluster->calls, consensus_, directory_.get(), options_.degraded_primaries});
        stand_ins_->register_handlers(call_table_);
        unmerged_ = UnmergedTracker::make({self_, options_.storage_path, options_.cluster->calls,
                                           &registry_, log_.get(), options_.degraded_primaries});
        unmerged_->register_handlers(call_table_);
        directory_->set_may_forget_times(
            [this](std::uint64_t uid) { return unmerged_->may_forget_times(uid); });
        branch_merges_ =
            DivergentLogMerger::make({self_, options_.cluster->calls, directory_.get(), &background_,
                                [this] { return next_id(); }, unmerged_.get(), log_.get(), &shared_,
                                [this] {
                                    return directory_->lease().may_serve(directory_->applied(),
                                                                         SystemClock::boot_now());
                                }});
        branch_merges_->register_handlers(call_table_);
        common_time_.emplace(options_.storage_path, boot_id(), directory_->time(), checkpoints_);
        common_time_->load();
    }

    OperationId next_id() { return {operations_from_, ++operations_}; }

    /// For those who wait until the shards here are as the metadata says.
    std::function<void(std::uint64_t, std::uint64_t, Deadline, Reply<bool>)> when_reconciled() {
        return
            [this](std::uint64_t uid, std::uint64_t index, Deadline deadline, Reply<bool> reply) {
                reconciler_->when_reconciled(uid, index, deadline, std::move(reply));
            };
    }

    void make_points_lane(consensus::Transport* transport) {
        PointMigrationScheduler::Dependencies parts;
        parts.copy.self = self_;
        parts.copy.log = log_.get();
        parts.copy.registry = &registry_;
        parts.copy.calls = options_.cluster->calls;
        parts.copy.unmerged = unmerged_.get();
        parts.copy.when_reconciled = when_reconciled();
        parts.copy.when_applied_on_peers = std::bind_front(
            &PeerCatchUp::wait,
            std::make_shared<PeerCatchUp>(transport, self_, fenced_->lease_remaining()));
        parts.filling = [this](const GlobalShardId& shard) {
            return whole_copies_->incoming_stage(shard).has_value();
        };
        points_lane_ = std::make_unique<PointMigrationScheduler>(parts);
    }

    void make_reshard_lane() {
        ReshardingJob::Dependencies parts;
        parts.self = self_;
        parts.log = log_.get();
        parts.registry = &registry_;
        parts.calls = options_.cluster->calls;
        parts.when_reconciled = when_reconciled();
        parts.is_leader = [this] { return consensus_->status().role == raft::Role::kLeader; };
        parts.term = [this] { return consensus_->status().term; };
        parts.unmerged = unmerged_.get();
        parts.lease_remaining = fenced_->lease_remaining();
        reshard_lane_ = std::make_unique<ReshardingScheduler>(parts);
        reshard_lane_->register_handlers(call_table_);
    }

    /// A listed transfer by the log, which does not reach, goes on by the other method.
    void show_files_needed(const GlobalShardId& shard, PeerId to) {
        using Method = meta::TransferMethod;
        const auto now = log_->published();
        const auto method = options_.transfer_method.value_or(Method::kSnapshot);
        for (const auto& [name, record] : now->state.collections()) {
            if (record->uid != shard.uid || record->incarnation != shard.incarnation) continue;
            for (const auto& transfer : record->transfers) {
                const auto& key = transfer.key;
                if (key.shard != shard.shard || key.to != to ||
                    transfer.method != Method::kWalDelta || method == Method::kWalDelta)
                    continue;
                log_->propose(meta::RestartTransfer{name, record->incarnation, key, method},
                              Deadline::after(kShowTime), [](const Result<bool>& done) {
                                  ignore_result(done, "shown at the next need");
                              });
            }
        }
    }

    [[nodiscard]] Reconciler::RemoteClientFactory elsewhere() {
        return [this](const auto& name, const auto& record,
                      const auto& placement) -> std::shared_ptr<collection::ShardClient> {
            if (!has_copies()) return make_remote_shard_client(nullptr, nullptr, name, record, placement);
            return make_router({record.uid, record.incarnation, placement.shard});
        };
    }

    /// Who answers for shards that recovery mode leaves closed.
    [[nodiscard]] decltype(Reconciler::Options::closed) closed() {
        if (!options_.recovery_mode) return nullptr;
        return [this](const auto& record, const auto& placement) {
            const GlobalShardId name{record.uid, record.incarnation, placement.shard};
            return make_unloaded_shard(*options_.recovery_mode,
                                       [this, name] { return has_other_copy(name); });
        };
    }

    /// Whether a copy in sync is on another peer that runs.
    [[nodiscard]] bool has_other_copy(const GlobalShardId& name) const {
        const auto set = directory_ ? directory_->find_set(name) : nullptr;
        return set && std::any_of(set->replicas.begin(), set->replicas.end(), [this](const auto& copy) {
                   return copy.in_sync && copy.peer != self_ &&
                          !options_.cluster->calls->connection_refused(copy.peer);
               });
    }

    [[nodiscard]] decltype(Reconciler::Options::replication) replication_of() {
        if (!has_copies()) return nullptr;
        return [this](const auto& record) { return directory_->options_of(record); };
    }

    /// Requests for a shard go to its copies, wherever they are.
    std::shared_ptr<collection::ShardClient> make_router(const GlobalShardId& name) {
        using Clients = std::map<PeerId, std::shared_ptr<collection::ShardClient>>;
        auto remote = std::make_shared<Guarded<Clients>>();
        auto* calls = options_.cluster->calls;
        ReplicaRouter::Dependencies parts;
        parts.self = self_;
        parts.shard = name.shard;
        parts.set = directory_->set_of(name);
        parts.replica_on = [this, name, calls,
                         remote](PeerId peer) -> std::shared_ptr<collection::ShardClient> {
            if (peer == self_) {
                const auto found = registry_.find(name.uid, name.incarnation);
                return found ? found->here(name.shard) : nullptr;
            }
            const auto known = remote->lock();
            auto& client = (*known)[peer];
            if (!client)
                client = make_remote_shard(*calls, peer, {name.uid, name.incarnation, name.shard},
                                           [this] { return log_->published()->index; });
            return client;
        };
        parts.connection_refused = [calls](PeerId peer) { return calls->connection_refused(peer); };
        parts.unresponsive = [calls](PeerId peer) { return calls->unresponsive(peer); };
        parts.next_id = [this] { return next_id(); };
        parts.on_commit_stalled = [this, name] { stand_ins_->wanted(name); };
        parts.why_no_degraded_primary = [this, name] { return stand_ins_->unavailable_reason(name); };
        parts.has_uncommitted_tail = [this, name] {
            const auto copy = directory_->local_replica(name);
            const auto report = copy ? copy->report() : std::nullopt;
            return report && (report->divergence || report->appended.seq > report->applied);
        };
        parts.majority = [this] { return replica_lane_->majority(); };
        parts.cut_off = [this] { return replica_lane_->cut_off(); };
        parts.is_corrupt = [this, name](PeerId peer) {
            const auto trouble = health_->corruption_of(peer, name.uid, name.shard);
            return trouble && !trouble->serves;
        };
        parts.retries = &searchers_;
        parts.open = open_requests_;
        return std::make_shared<ReplicaRouter>(std::move(parts));
    }

    /// Admitted by others, and nothing of theirs has come yet.
    [[nodiscard]] bool is_joining() const {
        return consensus_ != nullptr && log_->published()->state.peers().empty();
    }

    void make_health(consensus::Transport* transport) {
        HealthMonitor::Dependencies parts;
        parts.self = self_;
        parts.log = log_.get();
        parts.consensus = consensus_;
        parts.transport = transport;
        parts.own.self = self_;
        parts.own.storage_path = options_.storage_path;
        parts.own.registry = &registry_;
        parts.own.published = [this] { return log_->published(); };
        parts.own.opened = [this] { return reconciler_->ready(); };
        parts.own.recovery_mode = options_.recovery_mode;
        parts.backup_findings = [this] { return backups_->findings(); };
        parts.own.unmerged = unmerged_.get();
        if (options_.cluster) parts.version = options_.cluster->version;
        if (has_copies()) {
            parts.calls = options_.cluster->calls;
            parts.degraded_primaries = [this] {
                return DegradedWritePolicy{options_.degraded_primaries, directory_->has_timestamps()};
            };
            parts.repair_delay = [this](const meta::State& state) -> std::optional<Duration> {
                const auto& settings = options_.placement;
                if (!settings.autopilot || PlacementLabels::of(state).paused) return std::nullopt;
                return settings.grace;
            };
            parts.own.filling = [this](const ShardAddress& address) {
                const GlobalShardId shard{address.uid, address.incarnation, address.shard};
                const auto stage = whole_copies_->incoming_stage(shard);
                return LocalHealthProbe::ResyncProgress{stage ? stage->done : 0,
                                             whole_copies_->last_failure(shard)};
            };
        }
        health_ = HealthMonitor::make(std::move(parts));
        health_->register_handlers(call_table_);
    }

    void make_services(consensus::Transport* transport) {
        make_health(transport);
        ReplicatedCollections::Dependencies parts;
        parts.self = self_;
        parts.log = log_.get();
        parts.reconciler = reconciler_.get();
        parts.registry = &registry_;
        parts.control = &control_;
        parts.searchers = &searchers_;
        parts.transport = transport;
        parts.defaults = options_.defaults;
        parts.max_collections = options_.max_collections;
        parts.transfers_enabled = has_copies();
        parts.resharding_enabled = options_.resharding;
        parts.findings_of = [this](const std::string& name) {
            return health_->collection_findings(name);
        };
        parts.open_shards = open_shards_;
        parts.growth = quota_guard_;
        parts.default_method = options_.transfer_method.value_or(meta::TransferMethod::kSnapshot);
        if (has_copies()) {
            make_points_lane(transport);
            parts.fence = &fenced_->fence();
            parts.lease_remaining = fenced_->lease_remaining();
            parts.calls = options_.cluster->calls;
            parts.warnings_of = [this](std::uint64_t uid) { return branch_merges_->status_messages(uid); };
            parts.points_stage_of = [this](const GlobalShardId& shard, ShardId to) {
                return points_lane_->stage_of(shard, to);
            };
            parts.stage_of = [this](const GlobalShardId& shard, PeerId to) {
                return to == self_ ? whole_copies_->incoming_stage(shard)
                                   : whole_copies_->outgoing_stage(shard, to);
            };
            parts.scrub_result_of = [this](const GlobalShardId& shard) {
                return copy_comparer_->last_of(shard);
            };
            parts.reports = copy_reports_.get();
            parts.failed_transfers_of = [this](std::uint64_t uid) { return whole_copies_->failures(uid); };
            make_reshard_lane();
        }
        collections_ = std::make_unique<ReplicatedCollections>(parts);
        snapshots_ = std::make_unique<LocalSnapshots>(
            LocalSnapshots::Dependencies{self_, options_.storage_path, options_.snapshots, &registry_,
                                  collections_.get(), log_.get(), when_reconciled(), has_copies()});
        fenced_snapshots_.emplace(*snapshots_, parts.fence);
        make_backups();
        make_audit();
        peer_costs_ = std::make_unique<ClusterUsageService>(
            ClusterUsageService::Dependencies{&costs_, self_, has_copies() ? options_.cluster->calls : nullptr,
                             [this] { return others(); }});
        peer_costs_->register_handlers(call_table_);
        shard_door_ = std::make_unique<ShardRpcHandler>(ShardRpcHandler::Dependencies{
            self_, &registry_,
            [this](std::uint64_t uid, std::uint64_t index, Deadline deadline, Reply<bool> reply) {
                reconciler_->when_reconciled(uid, std::max(index, log_->published()->index), deadline,
                                          std::move(reply));
            }});
        shard_door_->register_handlers(call_table_);
        call_table_.serve(CallKind::kReplicaStats, [this](PeerId /*from*/, const std::string& body,
                                                    Deadline deadline, Reply<std::string> reply) {
            collections_->handle_replica_stats(body, deadline, std::move(reply));
        });
        quotas_ = QuotaController::make({self_, log_.get(), transport,
                                     has_copies() ? options_.cluster->calls : nullptr, quota_guard_,
                                     options_.quotas});
        quotas_->register_handlers(call_table_);
        if (consensus_ == nullptr) {
            cluster_ = std::make_unique<StandaloneCluster>(*collections_, quotas_.get());
            return;
        }
        if (has_copies()) make_placement(transport);
        start_keeper_ = ProcessStartRegistrar::make(self_, start_, *log_, std::chrono::milliseconds(250));
        level_keeper_ = FeatureVersionController::make(self_, *log_, *transport, std::chrono::seconds(1));
        cluster_ = std::make_unique<ClusterMember>(
            ClusterMember::Dependencies{self_, consensus_, transport, options_.cluster->version,
                                 [this] { return reconciler_->ready(); }, is_joining(),
                                 waits_for_copies() ? returning_copies() : nullptr,
                                 placement_.get(), quotas_.get(), unmerged_.get()});
    }

    void make_placement(consensus::Transport* transport) {
        PlacementController::Dependencies parts;
        parts.self = self_;
        parts.consensus = consensus_;
        parts.calls = options_.cluster->calls;
        parts.collections = collections_.get();
        parts.settings = options_.placement;
        parts.accepts_replicas =
            !options_.listener && !options_.recovery_mode && !options_.placement.witness;
        parts.storage_path = options_.storage_path;
        parts.directory_of = [directories = CollectionDirectories(options_.storage_path)](const auto& record) {
            return directories.of(record);
        };
        parts.when_applied_on_peers = std::bind_front(&PeerCatchUp::wait, PeerCatchUp(transport, self_));
        placement_ = PlacementController::make(std::move(parts));
        placement_->register_handlers(call_table_);
    }

    void make_backups() {
        ClusterBackups::Dependencies parts;
        parts.self = self_;
        parts.storage_path = options_.storage_path;
        parts.options = options_.backups;
        parts.calls = has_copies() ? options_.cluster->calls : nullptr;
        parts.registry = &registry_;
        parts.log = log_.get();
        parts.collections = collections_.get();
        parts.snapshots = snapshots_.get();
        parts.shared = &shared_;
        parts.pause = write_pause_;
        parts.leader = [this] { return consensus_ ? consensus_->status().leader : self_; };
        parts.cluster_id = [this] {
            return consensus_ ? consensus_->status().identity.cluster_id : self_.value;
        };
        backups_ = ClusterBackups::open(std::move(parts));
        backups_->register_handlers(call_table_);
    }

    void make_audit() {
        audit_ = std::make_unique<AuditSearch>(
            AuditSearch::Dependencies{options_.audit, has_copies() ? options_.cluster->calls : nullptr,
                               [this] { return others(); }});
        audit_->register_handlers(call_table_);
    }

    /// All other members of the cluster.
    [[nodiscard]] std::vector<PeerId> others() const {
        std::vector<PeerId> others;
        for (const auto& [peer, uri] : log_->published()->state.peers()) {
            if (peer != self_) others.push_back(peer);
        }
        return others;
    }

    /// Recovery mode leaves them closed.
    [[nodiscard]] bool waits_for_copies() const { return has_copies() && !options_.recovery_mode; }

    std::shared_ptr<StartupRecoveryMonitor> returning_copies() {
        StartupRecoveryMonitor::Dependencies parts;
        parts.self = self_;
        parts.own = [this] {
            std::vector<GlobalShardId> names;
            for (const auto& [shard, set] : directory_->local_shards()) {
                // An only copy that is not open yet waits for its first use.
                const auto copy = directory_->local_replica(shard);
                if (set->replicas.size() > 1 || (copy && copy->report())) names.push_back(shard);
            }
            return names;
        };
        parts.set_of = [this](const GlobalShardId& shard) { return directory_->find_set(shard); };
        parts.local_replica = [this](const GlobalShardId& shard) {
            const auto found = registry_.find(shard.uid, shard.incarnation);
            return found ? found->here(shard.shard) : nullptr;
        };
        parts.away = [this, calls = options_.cluster->calls](PeerId peer) {
            const bool member = log_->published()->state.peers().contains(peer);
            return !member || calls->connection_refused(peer) || calls->unresponsive(peer);
        };
        parts.cut_off = [this] { return replica_lane_->cut_off(); };
        parts.is_corrupt = [this](PeerId peer, const GlobalShardId& shard) {
            return health_->corruption_of(peer, shard.uid, shard.shard).has_value();
        };
        parts.is_full = [this](const GlobalShardId& shard) {
            const auto copy = directory_->local_replica(shard);
            const auto report = copy ? copy->report() : std::nullopt;
            return report && report->full;
        };
        parts.auto_recovery = options_.incoming_transfers_max > 0 && options_.outgoing_transfers_max > 0;
        return std::make_shared<StartupRecoveryMonitor>(std::move(parts));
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
        shard.scrub_executor = &comparisons_;
        shard.shared = &shared_;
        return shard;
    }

    const NodeOptions options_;
    const std::unique_ptr<DirectoryLock> lock_;
    storage::MetadataReserve spare_;  // of the metadata's thread
    storage::SharedResources shared_;
    ThreadPool control_;
    ThreadPool reconciling_;
    ThreadPool searchers_;
    ThreadPool writers_;
    ThreadPool background_;
    ThreadPool checkpoints_;
    const std::shared_ptr<collection::OpenShardCache> open_shards_;
    UsageTracker costs_;
    const std::shared_ptr<shard::WritePause> write_pause_ = shard::WritePause::make();
    const std::shared_ptr<QuotaGuard> quota_guard_ = std::make_shared<QuotaGuard>(
        QuotaGuard::Dependencies{[this] { return log_ ? log_->published() : nullptr; },
                          [this] { return read_usage(options_.storage_path); }});
    ThreadPool comparisons_;
    const QueueGauge control_queue_{"control", control_},
        reconcile_queue_{"reconcile", reconciling_}, search_queue_{"search", searchers_},
        write_queue_{"write", writers_}, background_queue_{"background", background_},
        checkpoint_queue_{"checkpoint", checkpoints_}, compare_queue_{"compare", comparisons_};
    const std::shared_ptr<ByteBudget> waiting_updates_ =
        ByteBudget::make(options_.update_bytes_max);
    const MemoryGauge waiting_bytes_{"waiting_updates",
                                     [budget = waiting_updates_] { return budget->used(); }};
    CollectionRegistry registry_;
    InferenceClient inference_;
    LocalPointService points_;
    LocalQueryService queries_;
    PeerId self_;
    /// Of this process: drawn once, told to the metadata.
    const replication::ProcessStart start_{std::max<std::uint64_t>(Random::entropy(), 1)};
    /// Of the writes that this process coordinates.
    const std::uint64_t operations_from_ = std::max<std::uint64_t>(Random::entropy(), 1);
    std::atomic<std::uint64_t> operations_ = 0;
    const std::shared_ptr<InFlightRequests> open_requests_ = std::make_shared<InFlightRequests>();
    // Shards speak by these until they are closed.
    std::unique_ptr<ReplicaDirectory> directory_;  // of a peer of a cluster
    std::unique_ptr<ReplicaControlLoop> replica_lane_;
    std::optional<FencedServices> fenced_;
    std::shared_ptr<DegradedPrimaryManager> stand_ins_;
    std::shared_ptr<UnmergedTracker> unmerged_;
    std::shared_ptr<DivergentLogMerger> branch_merges_;
    std::optional<ClusterClockFile> common_time_;
    std::unique_ptr<ResyncManager> whole_copies_;
    std::unique_ptr<ReplicaRepairer> copy_mender_;
    std::unique_ptr<ReplicaScrubber> copy_comparer_;
    std::unique_ptr<ReplicaReportCollector> copy_reports_;
    // The log tells the reconciler until it is stopped, so it goes first.
    std::unique_ptr<Reconciler> reconciler_;
    std::unique_ptr<consensus::MetaLog> log_;
    consensus::Consensus* consensus_ = nullptr;  // log_ of a peer of a cluster
    std::shared_ptr<HealthMonitor> health_;
    std::unique_ptr<ReplicatedCollections> collections_;
    std::unique_ptr<LocalSnapshots> snapshots_;
    std::optional<FencedSnapshots> fenced_snapshots_;
    std::unique_ptr<ClusterBackups> backups_;
    std::unique_ptr<AuditSearch> audit_;
    std::unique_ptr<ClusterUsageService> peer_costs_;
    std::unique_ptr<PointMigrationScheduler> points_lane_;
    std::unique_ptr<ReshardingScheduler> reshard_lane_;
    std::shared_ptr<PlacementController> placement_;  // of a peer with copies
    std::shared_ptr<QuotaController> quotas_;
    std::unique_ptr<ClusterService> cluster_;
    std::unique_ptr<ShardRpcHandler> shard_door_;
    CallTable call_table_;
    std::shared_ptr<ProcessStartRegistrar> start_keeper_;  // of a peer of a cluster
    std::shared_ptr<FeatureVersionController> level_keeper_;  // the same
    bool stopped_ = false;
};

}  // namespace

Result<std::unique_ptr<Node>> Node::open(const NodeOptions& options) {
    return LocalNode::open(options);
}

}  // namespace qdrantd::cluster
