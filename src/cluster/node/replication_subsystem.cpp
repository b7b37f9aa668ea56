// SPDX-License-Identifier: Apache-2.0
#include "cluster/node/replication_subsystem.hpp"

#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/replicas/failover/graceful_shutdown.hpp>

#include "cluster/node/boot_id.hpp"

namespace qdrantd::cluster {

namespace {

constexpr auto kLeadershipTransferTimeout = std::chrono::seconds(3);

/// Restarts a WAL delta transfer of `shard` to peer `to` with `method`, because the replica turned
/// out to need a full resync.
void switch_transfer_method(consensus::MetaLog& log, const GlobalShardId& shard, PeerId to,
                            meta::TransferMethod method) {
    using Method = meta::TransferMethod;
    constexpr auto kRestartTransferTimeout = std::chrono::seconds(5);
    const auto metadata = log.published();
    for (const auto& [name, record] : metadata->state.collections()) {
        if (record->uid != shard.uid || record->incarnation != shard.incarnation) continue;
        for (const auto& transfer : record->transfers) {
            const auto& key = transfer.key;
            if (key.shard != shard.shard || key.to != to || transfer.method != Method::kWalDelta ||
                method == Method::kWalDelta)
                continue;
            log.propose(meta::RestartTransfer{name, record->incarnation, key, method},
                        Deadline::after(kRestartTransferTimeout), [](const Result<bool>& done) {
                            ignore_result(done, "retried at the next resync request");
                        });
        }
    }
}

}  // namespace

ReplicationSubsystem::ReplicationSubsystem(const NodeContext& node, ReplicaDirectory& directory)
    : node_(node),
      cluster_(node.cluster),
      directory_(directory),
      operation_origin_(std::max<std::uint64_t>(Random::entropy(), 1)),
      control_loop_(control_loop_dependencies()),
      degraded_(DegradedPrimaryManager::make({cluster_.self, cluster_.calls, cluster_.consensus,
                                              &directory, node.options.degraded_primaries})),
      unmerged_(
          UnmergedTracker::make({cluster_.self, node.options.storage_path, cluster_.calls,
                                 &node.registry, cluster_.log, node.options.degraded_primaries})),
      log_merger_(DivergentLogMerger::make(
          {cluster_.self, cluster_.calls, &directory, &node.executors.background,
           [this] { return next_operation_id(); }, unmerged_.get(), cluster_.log,
           &node.storage.shared(),
           [this] {
               return directory_.lease().may_serve(directory_.applied(), SystemClock::boot_now());
           }})),
      cluster_clock_(node.options.storage_path, boot_id(), directory.time(),
                     node.executors.checkpoints),
      resyncs_({cluster_.self, node.options.storage_path + "/copies", cluster_.calls,
                &node.registry, std::bind_front(&ReplicaDirectory::find_set, &directory), 2,
                node.options.placement.copy_bytes_per_sec}),
      repairer_(
          {cluster_.self, &directory, std::bind_front(&ReplicaControlLoop::propose, &control_loop_),
           [this](const GlobalShardId& shard, replication::Incarnation incarnation, PeerId from) {
               ignore_result(resyncs_.fetch(shard, incarnation, from), "the repairer retries");
           }}),
      scrubber_({cluster_.self, cluster_.calls, &directory}),
      reports_({cluster_.self, cluster_.calls,
                std::bind_front(&ReplicaDirectory::local_report, &directory)}),
      migrations_({cluster_.self, cluster_.consensus, &node.registry, cluster_.calls,
                   unmerged_.get(), &control_loop_, node.when_reconciled(),
                   std::bind_front(&PeerCatchUp::wait, PeerCatchUp(cluster_, lease_remaining()))},
                  resyncs_) {
    cluster_clock_.load();
    connect_directory();

    control_loop_.register_handlers(node.call_table);
    degraded_->register_handlers(node.call_table);
    unmerged_->register_handlers(node.call_table);
    log_merger_->register_handlers(node.call_table);
    resyncs_.register_handlers(node.call_table);
    scrubber_.register_handlers(node.call_table);
    reports_.register_handlers(node.call_table);
    migrations_.register_handlers(node.call_table);
    node.call_table.set_listener(
        [this](PeerId from, const std::string& message) { directory_.receive(from, message); });

    // The control loop drives the components before it, and migrations depend on all of them.
    node.lifecycle.stop_later(LifecycleStage::kReplication, resyncs_);
    node.lifecycle.stop_later(LifecycleStage::kReplication, *unmerged_);
    node.lifecycle.stop_later(LifecycleStage::kReplication, *log_merger_);
    node.lifecycle.stop_later(LifecycleStage::kReplication, *degraded_);
    node.lifecycle.run(LifecycleStage::kReplication, control_loop_);
    node.lifecycle.run(LifecycleStage::kReplication, migrations_);
}

ReplicaControlLoop::Dependencies ReplicationSubsystem::control_loop_dependencies() {
    ReplicaControlLoop::Dependencies deps{cluster_.self, cluster_.consensus, cluster_.calls,
                                          &directory_};
    deps.controller.incoming_max = node_.options.incoming_transfers_max;
    deps.controller.outgoing_max = node_.options.outgoing_transfers_max;
    deps.on_quorum_status = [this](bool has_leader, bool quorum_lost) {
        degraded_->tick(has_leader, quorum_lost);
    };
    deps.on_tick = [this] {
        repairer_.tick();
        scrubber_.tick();
        log_merger_->tick();
        unmerged_->tick();
        cluster_clock_.tick();
    };
    return deps;
}

void ReplicationSubsystem::connect_directory() {
    directory_.connect([this](const ShardChange& change) { control_loop_.propose(change); },
                       [this] { return cluster_.log->published(); });
    directory_.on_catch_up_change([this] { control_loop_.poll_faster(); });
    directory_.set_may_forget_times(
        [this](std::uint64_t uid) { return unmerged_->may_forget_times(uid); });
    directory_.on_resync_needed(
        [this](const GlobalShardId& shard, const replication::ResyncRequest& resync) {
            resyncs_.request_resync(shard, resync);
            switch_transfer_method(
                *cluster_.log, shard, resync.peer,
                node_.options.transfer_method.value_or(meta::TransferMethod::kSnapshot));
        });
    directory_.set_is_resyncing(
        [this](const GlobalShardId& shard) { return resyncs_.incoming_stage(shard).has_value(); });
    directory_.load(cluster_.log->published());
}

void ReplicationSubsystem::transfer_leadership() {
    leave_replica_sets({cluster_.self, &control_loop_, &directory_, cluster_.calls},
                       kLeadershipTransferTimeout);
}

std::optional<TransferStage> ReplicationSubsystem::stage_of(const GlobalShardId& shard,
                                                            const meta::TransferKey& key) const {
    if (key.to_shard) return migrations_.stage_of(shard, *key.to_shard);
    return key.to == cluster_.self ? resyncs_.incoming_stage(shard)
                                   : resyncs_.outgoing_stage(shard, key.to);
}

}  // namespace qdrantd::cluster
