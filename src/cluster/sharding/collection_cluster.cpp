// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/collection_cluster.hpp"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/placement/place_shards.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/model/wire.hpp>

#include "cluster/sharding/resharding_steps.hpp"

namespace qdrantd::cluster {

namespace {

constexpr std::uint32_t kShardsOfKeyMax = 1024;
constexpr Duration kStepPollInterval = std::chrono::milliseconds(50);

template <typename... Args>
Error bad_request(fmt::format_string<Args...> text, Args&&... args) {
    return {ErrorCode::kBadRequest, fmt::format(text, std::forward<Args>(args)...)};
}

Error unsupported_error(std::string_view feature) {
    return {ErrorCode::kUnsupported, fmt::format("{} is not supported by this version", feature)};
}

std::string without_slash(std::string uri) {
    if (!uri.empty() && uri.back() == '/') uri.pop_back();
    return uri;
}

Status check_placement(const meta::State& state, const std::vector<PeerId>& placement) {
    if (placement.empty()) return bad_request("Shard key placement cannot be empty");
    for (const auto peer : placement) {
        if (!state.peers().contains(peer)) {
            return bad_request("Peer {} does not exist", peer.value);
        }
        QD_TRY(check_may_host_replicas(state, peer));
    }
    return {};
}

Result<meta::ShardStage> initial_stage(const std::optional<std::string>& state) {
    if (!state || *state == "Active") return meta::ShardStage::kActive;
    if (*state == "Partial") return meta::ShardStage::kPartial;
    return bad_request("Initial state cannot be {}, only Active or Partial are allowed", *state);
}

/// Validates the request for a transfer of a whole shard.
Status check_transfer(const meta::TransferKey& key, std::optional<meta::TransferMethod> method) {
    if (key.to_shard) {
        return bad_request(
            "Shard {} cannot be transferred to another shard: to_shard_id is "
            "for resharding only",
            key.shard.value);
    }
    if (method == meta::TransferMethod::kReshardingStreamRecords) {
        return bad_request("Method resharding_stream_records is for resharding only");
    }
    return {};
}

using replication::ReplicaRecord;
using replication::ReplicaState;

/// A replica's incarnation increases when it leaves the in-sync set, so a replica that is out of
/// sync in its first incarnation was never filled.
bool was_filled(const ReplicaRecord& replica) {
    return replica.in_sync || replica.incarnation > replication::Incarnation(1);
}

template <typename Predicate>
std::string peers_of(const replication::ReplicaSet& set, Predicate matches) {
    std::string peers;
    for (const auto& replica : set.replicas) {
        if (replica.state == ReplicaState::kDropped || !matches(replica)) continue;
        peers += fmt::format("{}{}", peers.empty() ? "" : ", ", replica.peer.value);
    }
    return peers;
}

/// Another in-sync replica must remain that responds and is not fenced.
Status check_drop(const meta::CollectionRecord& record, const DropShardReplica& operation,
                  const ReplicaReportMap& reports_by_peer) {
    const auto* placed = find_shard(record, operation.shard);
    if (placed == nullptr || !placed->set.in_sync(operation.peer)) return {};
    for (const auto& replica : placed->set.replicas) {
        const auto reported = reports_by_peer.find(replica.peer);
        if (replica.in_sync && replica.peer != operation.peer &&
            reported != reports_by_peer.end() && !reported->second.fenced)
            return {};
    }
    return bad_request("Shard {} must have at least one active replica after removing {}",
                       operation.shard.value, operation.peer.value);
}

/// Among replicas that are out of sync, the one with the longest log loses the fewest writes.
Status check_longest(const ForcePromoteReplica& operation,
                     const ReplicaReportMap& reports_by_peer) {
    const auto promoted = reports_by_peer.find(operation.peer);
    if (promoted == reports_by_peer.end())
        return bad_request("Peer {} cannot be reached", operation.peer.value);
    const auto longest =
        std::max_element(reports_by_peer.begin(), reports_by_peer.end(),
                         [](auto& a, auto& b) { return a.second.appended < b.second.appended; });
    if (longest->second.appended <= promoted->second.appended) return {};
    return bad_request(
        "The replica of shard {} on peer {} is behind the one on peer {}, whose log ends at {}.{} "
        "and not at {}.{}: promote that one",
        operation.shard.value, operation.peer.value, longest->first.value,
        longest->second.appended.epoch.value, longest->second.appended.seq.value,
        promoted->second.appended.epoch.value, promoted->second.appended.seq.value);
}

/// Promotes an out-of-sync replica because the in-sync ones are lost. This is the only way to lose
/// an acknowledged write while a disk survives, so the request is rejected with a description of
/// the loss until the caller accepts it.
Result<meta::Change> plan_forced_promotion(const std::string& name,
                                           const meta::CollectionRecord& record,
                                           const meta::State& state,
                                           const std::set<PeerId>& unresponsive,
                                           const std::optional<ReplicaReportMap>& reports_by_peer,
                                           const ForcePromoteReplica& operation) {
    const auto [shard, peer, accepted] = operation;
    if (!state.peers().contains(peer)) return bad_request("Peer {} does not exist", peer.value);
    const auto* placed = find_shard(record, operation.shard);
    if (placed == nullptr) return bad_request("Shard {} of {} does not exist", shard.value, name);
    const auto& set = placed->set;
    const auto* replica = set.find(peer);
    if (replica == nullptr || replica->state == ReplicaState::kDropped)
        return bad_request("Peer {} has no replica of shard {}", peer.value, shard.value);
    if (replica->in_sync) {
        return bad_request(
            "The replica of shard {} on peer {} is in sync and needs no forced promotion",
            shard.value, peer.value);
    }
    if (unresponsive.contains(peer)) return bad_request("Peer {} cannot be reached", peer.value);
    const auto better = peers_of(set, [&](const ReplicaRecord& candidate) {
        return !was_filled(*replica) && was_filled(candidate) &&
               !unresponsive.contains(candidate.peer);
    });
    if (!better.empty()) {
        return bad_request(
            "The replica of shard {} on peer {} was never filled, but one on peer {} was",
            shard.value, peer.value, better);
    }
    if (reports_by_peer) QD_TRY(check_longest(operation, *reports_by_peer));
    if (!accepted) {
        const auto members =
            peers_of(set, [](const ReplicaRecord& candidate) { return candidate.in_sync; });
        return bad_request(
            "The replica of shard {} on peer {} is not in sync{}: promoting it loses every "
            "acknowledged write that it lacks and that only peers {} have. Repeat the request with "
            "`accept_data_loss: true` to promote it anyway",
            shard.value, peer.value, was_filled(*replica) ? "" : " and was never filled",
            members.empty() ? "that are lost" : members);
    }
    meta::ReplicaChange change{name, record.incarnation, shard, {}};
    change.change.kind = replication::ChangeKind::kForcePromote;
    change.change.epoch = set.epoch;
    change.change.version = set.version;
    change.change.peer = peer;
    change.change.start = state.started(peer);
    change.change.lease_ms = meta::kLongestLeaseMs;
    log_warn("cluster", "forced_promotion", "collection={:?} shard={} peer={}", name, shard.value,
             peer.value);
    meta::ChangeReplicas entry;
    entry.changes.push_back(std::move(change));
    return meta::Change(std::move(entry));
}

}  // namespace

const meta::ShardPlacement* find_shard(const meta::CollectionRecord& record, ShardId shard) {
    const auto placed =
        std::find_if(record.shards.begin(), record.shards.end(),
                     [&](const auto& candidate) { return candidate.shard == shard; });
    return placed == record.shards.end() ? nullptr : &*placed;
}

std::set<PeerId> unresponsive_peers(const meta::State& state,
                                    const consensus::Transport* transport) {
    std::set<PeerId> unresponsive;
    if (transport == nullptr) return unresponsive;
    std::set<std::string> failing;
    for (const auto& [uri, failure] : transport->send_failures())
        failing.insert(without_slash(uri));
    for (const auto& [peer, uri] : state.peers()) {
        if (failing.contains(without_slash(uri))) unresponsive.insert(peer);
    }
    return unresponsive;
}

Result<meta::Change> CollectionCluster::plan_create_shard_key(
    const ResolvedCollection& target, const CreateShardingKey& operation) const {
    const auto& state = target.metadata->state;
    const auto& params = target.record->config.params;
    if (operation.placement) QD_TRY(check_placement(state, *operation.placement));
    QD_ASSIGN(const auto stage, initial_stage(operation.initial_state));
    const auto shards = operation.shards_number.value_or(params.shard_number);
    if (shards > kShardsOfKeyMax) {
        return bad_request("shards_number {} is above the limit of {}", shards, kShardsOfKeyMax);
    }
    const auto replicas = operation.replication_factor.value_or(
        operation.initial_state ? 1 : params.replication_factor);
    meta::CreateShardKey change{target.name, target.record->incarnation, operation.key, {}};
    change.shards = place_shards(state, deps_.cluster.self, shards, replicas,
                                 operation.placement.value_or(std::vector<PeerId>{}));
    exclude_unresponsive_peers(change.shards, unresponsive_peers(state, deps_.cluster.transport));
    for (auto& placement : change.shards)
        placement.stage = stage;
    return meta::Change(std::move(change));
}

Result<meta::Change> CollectionCluster::plan_replicate_points(
    const ResolvedCollection& target, const ReplicatePoints& operation) const {
    if (!deps_.transfers_enabled) return unsupported_error("`replicate_points`");
    const auto shards_of = [&](const model::ShardKey& key) {
        std::vector<const meta::ShardPlacement*> found;
        for (const auto& placement : target.record->shards) {
            if (placement.key == key) found.push_back(&placement);
        }
        return found;
    };
    const auto sources = shards_of(operation.from);
    const auto targets = shards_of(operation.to);
    for (const auto* key : {&operation.from, &operation.to}) {
        if (shards_of(*key).empty())
            return bad_request("Shard key {} not found", model::to_string(*key));
    }
    if (sources.size() != 1) {
        return bad_request("Points are replicated from shard keys with one shard only, {} has {}",
                           model::to_string(operation.from), sources.size());
    }
    std::vector<PeerId> holders;
    for (const auto* placement : targets) {
        for (const auto peer : placement->peers())
            holders.push_back(peer);
    }
    if (targets.size() != 1 || holders.size() != 1) {
        return bad_request("Points are replicated to shard keys with one replica only, {} has {}",
                           model::to_string(operation.to), holders.size());
    }
    meta::Transfer transfer;
    transfer.key = {sources.front()->shard, targets.front()->shard, sources.front()->set.primary,
                    holders.front()};
    transfer.method = deps_.default_method;
    if (operation.filter) {
        transfer.method = meta::TransferMethod::kStreamRecords;
        model::append_wire(model::CountRequest{operation.filter, true}, transfer.filter);
    }
    return meta::Change(
        meta::StartTransfer{target.name, target.record->incarnation, std::move(transfer)});
}

void CollectionCluster::collect_replica_reports(
    const std::string& name, const CollectionClusterOperation& operation, Deadline deadline,
    UniqueFunction<void(CollectedReports)> on_collected) const {
    std::optional<ShardId> shard;
    if (const auto* drop = std::get_if<DropShardReplica>(&operation)) shard = drop->shard;
    if (const auto* force = std::get_if<ForcePromoteReplica>(&operation)) shard = force->shard;
    const auto target = find(name);
    const auto* placed = shard && target.ok() ? find_shard(*target->record, *shard) : nullptr;
    if (deps_.reports == nullptr || placed == nullptr) return on_collected(std::nullopt);
    const auto& record = *target->record;
    deps_.reports->collect(
        {record.uid, record.incarnation, *shard}, placed->peers(), deadline,
        [on_collected = std::move(on_collected)](Result<ReplicaReportMap> reports) mutable {
            on_collected(reports.ok() ? CollectedReports(std::move(*reports))
                                      : CollectedReports(ReplicaReportMap()));
        });
}

Result<meta::Change> CollectionCluster::plan(const ResolvedCollection& target,
                                             const CollectionClusterOperation& operation,
                                             const CollectedReports& reports_by_peer) const {
    const auto& name = target.name;
    const auto incarnation = target.record->incarnation;
    if (const auto* key = std::get_if<CreateShardingKey>(&operation))
        return plan_create_shard_key(target, *key);
    if (const auto* key = std::get_if<DropShardingKey>(&operation))
        return meta::Change(meta::RemoveShardKey{name, incarnation, key->key});
    if (const auto* drop = std::get_if<DropShardReplica>(&operation)) {
        // After `--reinit` replicas are still listed for peers that are no longer members.
        const auto& cluster_state = target.metadata->state;
        if (!cluster_state.peers().contains(drop->peer) &&
            !cluster_state.has_replicas(drop->peer)) {
            return bad_request("Peer {} does not exist", drop->peer.value);
        }
        if (reports_by_peer) QD_TRY(check_drop(*target.record, *drop, *reports_by_peer));
        return meta::Change(meta::DropReplica{name, incarnation, drop->shard, drop->peer});
    }
    if (const auto* abort = std::get_if<AbortShardTransfer>(&operation))
        return meta::Change(meta::AbortTransfer{name, incarnation, abort->key});
    if (const auto* restart = std::get_if<RestartShardTransfer>(&operation)) {
        QD_TRY(check_transfer(restart->key, restart->method));
        return meta::Change(
            meta::RestartTransfer{name, incarnation, restart->key, restart->method});
    }
    if (const auto* move = std::get_if<TransferShard>(&operation)) {
        QD_TRY(check_transfer(move->key, move->method));
        if (!deps_.transfers_enabled)
            return unsupported_error(move->keep_source ? "`replicate_shard`" : "`move_shard`");
        QD_TRY(check_may_host_replicas(target.metadata->state, move->key.to));
        meta::Transfer transfer;
        transfer.key = move->key;
        transfer.keep_source = move->keep_source;
        transfer.method = move->method.value_or(deps_.default_method);
        return meta::Change(meta::StartTransfer{name, incarnation, std::move(transfer)});
    }
    if (const auto* points = std::get_if<ReplicatePoints>(&operation))
        return plan_replicate_points(target, *points);
    if (const auto* force = std::get_if<ForcePromoteReplica>(&operation)) {
        const auto& state = target.metadata->state;
        return plan_forced_promotion(name, *target.record, state,
                                     unresponsive_peers(state, deps_.cluster.transport),
                                     reports_by_peer, *force);
    }
    if (!deps_.resharding_enabled)
        return bad_request("resharding is only supported in Qdrant Cloud");
    if (!deps_.transfers_enabled) return unsupported_error("resharding");
    if (const auto* start = std::get_if<ReshardCollection>(&operation))
        return plan_resharding(target.metadata->state, deps_.cluster.self, name, *start,
                               unresponsive_peers(target.metadata->state, deps_.cluster.transport));
    return plan_step(name, *target.record, std::get<ReshardingStep>(operation));
}

void CollectionCluster::change(const std::string& name, CollectionClusterOperation operation,
                               Deadline deadline, Reply<bool> reply) {
    if (deps_.cluster.is_standalone())
        return reply(Error{ErrorCode::kStandalone, "Qdrant is running in standalone mode"});
    deps_.changes->after_read_barrier(
        deadline, std::move(reply),
        [this, name, operation = std::move(operation), deadline](Reply<bool> on_done) {
            collect_replica_reports(
                name, operation, deadline,
                [this, name, operation, deadline,
                 on_done = std::move(on_done)](const CollectedReports& reports_by_peer) mutable {
                    propose(name, operation, reports_by_peer, deadline, std::move(on_done));
                });
        });
}

void CollectionCluster::propose_later(const std::string& name,
                                      const CollectionClusterOperation& operation,
                                      Deadline deadline, Reply<bool> reply) {
    Timer::instance().after(kStepPollInterval, [this, gate = gate_, name, operation, deadline,
                                                reply = std::move(reply)]() mutable {
        const auto pass = gate->enter();
        if (!pass) return reply(executor_stopped());
        propose(name, operation, {}, deadline, std::move(reply));
    });
}

void CollectionCluster::propose(const std::string& name,
                                const CollectionClusterOperation& operation,
                                const CollectedReports& reports_by_peer, Deadline deadline,
                                Reply<bool> reply) {
    const auto target = find(name);
    if (!target.ok()) return reply(target.error());
    if (deps_.resharding_enabled) {
        const auto progress = progress_of(name, *target->record, operation);
        if (!progress.ok()) return reply(progress.error());
        if (*progress == StepProgress::kDone) return reply(true);
        if (*progress == StepProgress::kInProgress) {
            if (deadline.passed()) {
                return reply(Error{
                    ErrorCode::kTimeout,
                    "timed out waiting for resharding to reach this step; resharding continues"});
            }
            return propose_later(name, operation, deadline, std::move(reply));
        }
    }
    auto change = plan(*target, operation, reports_by_peer);
    if (!change.ok()) return reply(std::move(change).error());
    const auto uid = target->record->uid;
    const auto conflict =
        std::holds_alternative<ForcePromoteReplica>(operation)
            ? Error{ErrorCode::kUnavailable,
                    "the replica set of the shard has changed; check its state and retry", 1}
            : collection_not_found(name);  // the name now refers to another incarnation
    deps_.cluster.log->propose(
        std::move(*change), deadline,
        [this, uid, conflict, deadline, reply = std::move(reply)](Result<bool> changed) mutable {
            if (!changed.ok()) return reply(std::move(changed));
            if (!*changed) return reply(conflict);
            deps_.changes->when_applied(uid, deps_.cluster.log->published(), deadline,
                                        std::move(reply));
        });
}

}  // namespace qdrantd::cluster
