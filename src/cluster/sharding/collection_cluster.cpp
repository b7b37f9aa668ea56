// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/collection_cluster.hpp"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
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

Error unsupported_error(std::string_view feature) {
    return {ErrorCode::kUnsupported, fmt::format("{} is not supported by this version", feature)};
}

std::string without_slash(std::string uri) {
    if (!uri.empty() && uri.back() == '/') uri.pop_back();
    return uri;
}

Status check_placement(const meta::State& state, const std::vector<PeerId>& placement) {
    if (placement.empty())
        return Error{ErrorCode::kBadRequest, "Shard key placement cannot be empty"};
    for (const auto peer : placement) {
        if (!state.peers().contains(peer)) {
            return Error{ErrorCode::kBadRequest, fmt::format("Peer {} does not exist", peer.value)};
        }
        QD_TRY(check_may_host_replicas(state, peer));
    }
    return {};
}

Result<meta::ShardStage> initial_stage(const std::optional<std::string>& state) {
    if (!state || *state == "Active") return meta::ShardStage::kActive;
    if (*state == "Partial") return meta::ShardStage::kPartial;
    return Error{
        ErrorCode::kBadRequest,
        fmt::format("Initial state cannot be {}, only Active or Partial are allowed", *state)};
}

/// Validates the request for a transfer of a whole shard.
Status check_transfer(const meta::TransferKey& key, std::optional<meta::TransferMethod> method) {
    if (key.to_shard) {
        return Error{ErrorCode::kBadRequest,
                     fmt::format("Shard {} cannot be transferred to another shard: to_shard_id is "
                                 "for resharding only",
                                 key.shard.value)};
    }
    if (method == meta::TransferMethod::kReshardingStreamRecords) {
        return Error{ErrorCode::kBadRequest,
                     "Method resharding_stream_records is for resharding only"};
    }
    return {};
}

using replication::ReplicaRecord;
using replication::ReplicaState;

template <typename... Args>
Error bad_request(fmt::format_string<Args...> text, Args&&... args) {
    return {ErrorCode::kBadRequest, fmt::format(text, std::forward<Args>(args)...)};
}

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

const meta::ShardPlacement* find_shard(const meta::CollectionRecord& record, ShardId shard) {
    const auto placed =
        std::find_if(record.shards.begin(), record.shards.end(),
                     [&](const auto& candidate) { return candidate.shard == shard; });
    return placed == record.shards.end() ? nullptr : &*placed;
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

std::string_view replica_state_name(const meta::CollectionRecord& record,
                                    const meta::ShardPlacement& placement,
                                    const replication::ReplicaRecord& replica) {
    using meta::ShardStage;
    if (replica.in_sync && replica.state == ReplicaState::kActive) {
        if (const auto state = resharding_state(record, placement); !state.empty()) return state;
        if (placement.stage == ShardStage::kActive) return "Active";
        if (placement.stage == ShardStage::kActiveRead) return "ActiveRead";
        return placement.stage == ShardStage::kAbandoned ? "Dead" : "Partial";
    }
    if (replica.state == replication::ReplicaState::kDead) return "Dead";
    if (replica.state == replication::ReplicaState::kListener) return "Listener";
    const auto listed = std::find_if(
        record.transfers.begin(), record.transfers.end(), [&](const meta::Transfer& transfer) {
            const auto& key = transfer.key;
            return key.shard == placement.shard && key.to == replica.peer && !key.to_shard;
        });
    if (listed == record.transfers.end())
        return replica.incarnation == replication::Incarnation(1) ? "Initializing" : "Partial";
    const bool by_records = listed->method == meta::TransferMethod::kStreamRecords;
    return by_records || listed->filled ? "Partial" : "Recovery";
}

std::string transfer_comment(const TransferStage& stage, bool incoming, std::uint64_t points,
                             TimePoint now) {
    using Kind = TransferStage::Kind;
    const auto seconds = std::chrono::duration<double>(now - stage.since).count();
    const auto text = [&](std::string_view name) {
        return fmt::format("{} ({:.2f}s)", name, seconds);
    };
    if (incoming) return text(stage.kind == Kind::kSent ? "restoring" : "downloading");
    if (stage.kind == Kind::kPreparing) return text("creating snapshot");
    if (stage.kind == Kind::kSent) return text("recovering");
    auto comment = text("transferring");
    if (stage.all == 0) return comment;
    // For a file transfer, the number of records is estimated from the bytes.
    const auto done = std::min(stage.done, stage.all);
    const auto fraction = static_cast<double>(done) / static_cast<double>(stage.all);
    comment +=
        fmt::format(" | Transferring records ({}/{})",
                    static_cast<std::uint64_t>(fraction * static_cast<double>(points)), points);
    if (done > 0) comment += fmt::format(", ETA: {:.2f}s", seconds * (1 - fraction) / fraction);
    return comment;
}

std::string_view transfer_stage(const meta::Transfer& transfer, const replication::ReplicaSet& set,
                                bool is_primary) {
    if (set.in_sync(transfer.key.to)) return "finalizing";
    if (transfer.filled) return "syncing queued updates";
    const bool by_snapshot = transfer.method == meta::TransferMethod::kSnapshot;
    return by_snapshot && is_primary ? "creating snapshot" : "transferring";
}

std::string CollectionCluster::timed_comment(const GlobalShardId& shard, PeerId to,
                                             std::string_view stage, TimePoint now) const {
    constexpr auto kStageExpiry = std::chrono::minutes(2);
    const auto seen = seen_stages_.lock();
    std::erase_if(*seen, [&](const auto& entry) { return now - entry.second.last > kStageExpiry; });
    auto& seen_stage = (*seen)[{shard, to}];
    if (seen_stage.name != stage) seen_stage = {stage, now, now};
    seen_stage.last = now;
    const auto elapsed = std::max(now - seen_stage.first, Duration::zero());
    return fmt::format("{} ({:.2f}s)", stage, std::chrono::duration<double>(elapsed).count());
}

namespace {

/// Returns the stage of a replica that is catching up from the log.
std::optional<TransferStage> catch_up_stage(const ShardReplicaInfo& source, PeerId to) {
    for (const auto& replica : source.catching_up_replicas) {
        if (replica.peer == to)
            return TransferStage{TransferStage::Kind::kSending, replica.since, replica.done,
                                 replica.all};
    }
    return std::nullopt;
}

}  // namespace

void CollectionCluster::add_transfer_comments(const meta::CollectionRecord& record,
                                              CollectionClusterInfo& info) const {
    if (!deps_.stage_of || !deps_.points_stage_of) return;
    const auto now = SystemClock::instance().now();
    for (const auto& transfer : info.transfers) {
        const auto& key = transfer.key;
        const GlobalShardId shard{record.uid, record.incarnation, key.shard};
        auto stage = key.to_shard ? deps_.points_stage_of(shard, *key.to_shard)
                                  : deps_.stage_of(shard, key.to);
        const auto replica = std::find_if(
            info.local.begin(), info.local.end(),
            [&](const ShardReplicaInfo& candidate) { return candidate.shard == key.shard; });
        auto points = replica == info.local.end() ? 0 : replica->points;
        // The target is restoring the files until it reports that it has been filled.
        const bool transferring_files =
            stage && (stage->kind != TransferStage::Kind::kSent || !transfer.filled);
        if (!transferring_files && !key.to_shard && replica != info.local.end()) {
            if (key.to != deps_.self) stage = catch_up_stage(*replica, key.to);
            // The log shows no progress while a snapshot transfer waits for its files.
            const bool by_snapshot = transfer.method == meta::TransferMethod::kSnapshot;
            if (stage && by_snapshot && stage->done == 0 && key.from == deps_.self) stage.reset();
        }
        const auto* placed = find_shard(record, key.shard);
        if (!stage && !key.to_shard && key.from == deps_.self && placed != nullptr) {
            const auto& set = placed->set;
            const auto name = transfer_stage(transfer, set, set.primary == deps_.self);
            info.comments.push_back(timed_comment(shard, key.to, name, now));
            continue;
        }
        if (key.to_shard && stage) points = stage->all;
        const bool incoming = key.to == deps_.self && !key.to_shard;
        info.comments.push_back(stage ? transfer_comment(*stage, incoming, points, now)
                                      : std::string());
    }
}

Result<CollectionCluster::ResolvedCollection> CollectionCluster::find(
    const std::string& name) const {
    ResolvedCollection found{deps_.registry->resolve(name), nullptr, deps_.log->published()};
    found.record = found.metadata->state.collection(found.name);
    if (!found.record) return collection_not_found(name);
    return found;
}

namespace {

/// How long a count waits for the local replica to apply pending entries.
constexpr auto kInfoBarrierTimeout = std::chrono::seconds(1);

/// Replies with the replica's info after a read barrier, or else with possibly stale info. A shard
/// that fails to open yields an empty info.
void read_replica_info(const std::shared_ptr<collection::ShardClient>& replica, Deadline deadline,
                       Reply<shard::ShardInfo> reply) {
    collection::ReadOptions consistent;
    consistent.deadline = Deadline::after(std::min<Duration>(kInfoBarrierTimeout, deadline.left()));
    consistent.stale_allowed = false;
    replica->info(consistent, [replica, deadline,
                               reply = std::move(reply)](Result<shard::ShardInfo> current) mutable {
        if (current.ok()) return reply(std::move(current));
        replica->info({deadline},
                      [reply = std::move(reply)](Result<shard::ShardInfo> stale) mutable {
                          reply(stale.ok() ? *std::move(stale) : shard::ShardInfo());
                      });
    });
}

/// While a local replica is a degraded primary, the other replicas lack its writes, whatever the
/// metadata says.
void add_degraded_primaries(collection::Collection& collection, CollectionClusterInfo& info) {
    for (auto& replica : info.local) {
        const auto local = collection.replica(replica.shard);
        replica.degraded_primary = local ? local->degraded_mode() : std::nullopt;
        if (!replica.degraded_primary) continue;
        for (auto& other : info.remote) {
            if (other.shard == replica.shard) other.state = "Dead";
        }
    }
}

}  // namespace

void CollectionCluster::info(const std::string& name, Deadline deadline,
                             Reply<CollectionClusterInfo> reply) const {
    const auto found = find(name);
    const auto target = deps_.registry->find(name);
    if (!found.ok() || !target.ok()) return reply(collection_not_found(name));
    const auto& record = *found->record;
    CollectionClusterInfo info;
    info.peer = deps_.self;
    info.shard_count = record.shards.size();
    if (deps_.failed_transfers_of) info.failed_transfers = deps_.failed_transfers_of(record.uid);
    for (const auto& placement : record.shards) {
        for (const auto& replica : placement.set.replicas) {
            if (replica.state == replication::ReplicaState::kDropped) continue;
            auto& list = replica.peer == deps_.self ? info.local : info.remote;
            list.push_back({placement.shard, placement.key, replica.peer,
                            replica_state_name(record, placement, replica)});
        }
    }
    info.transfers = record.transfers;
    if (record.resharding && !record.resharding->over()) info.resharding = record.resharding;
    std::stable_sort(info.transfers.begin(), info.transfers.end(),
                     [](const auto& a, const auto& b) { return a.key.shard < b.key.shard; });
    const auto count = info.local.size();
    std::vector<std::shared_ptr<collection::ShardClient>> local_clients;
    for (const auto& replica : info.local)
        local_clients.push_back((*target)->here(replica.shard));
    auto gather = Gather<shard::ShardInfo>::make(
        count, [this, info = std::move(info), record = found->record, target = *target,
                reply = std::move(reply)](Result<std::vector<shard::ShardInfo>> infos) mutable {
            if (!infos.ok()) return reply(std::move(infos).error());
            for (std::size_t i = 0; i < infos->size(); ++i) {
                info.local[i].points = (*infos)[i].points;
                info.local[i].waiting = (*infos)[i].queue_length;
                info.local[i].applied = (*infos)[i].applied;
                info.local[i].deferred = (*infos)[i].deferred_points;
                info.local[i].catching_up_replicas = std::move((*infos)[i].catching_up_replicas);
                info.local[i].vectors = std::move((*infos)[i].vectors);
                info.local[i].disk_bytes = (*infos)[i].disk_bytes;
                info.local[i].optimizing = (*infos)[i].optimizing;
            }
            add_degraded_primaries(*target, info);
            add_transfer_comments(*record, info);
            reply(std::move(info));
        });
    for (std::size_t i = 0; i < count; ++i) {
        auto part = gather->part(i);
        if (!local_clients[i]) {
            part(shard::ShardInfo());
            continue;
        }
        read_replica_info(local_clients[i], deadline, std::move(part));
    }
}

void CollectionCluster::keys(const std::string& name,
                             Reply<std::optional<std::vector<model::ShardKey>>> reply) const {
    const auto found = find(name);
    if (!found.ok()) return reply(found.error());
    std::optional<std::vector<model::ShardKey>> keys;
    if (found->record->config.params.custom_sharding) {
        std::set<model::ShardKey> sorted;
        for (const auto& placement : found->record->shards) {
            if (placement.key) sorted.insert(*placement.key);
        }
        keys.emplace(sorted.begin(), sorted.end());
    }
    reply(std::move(keys));
}

Result<meta::Change> CollectionCluster::plan_create_shard_key(
    const ResolvedCollection& target, const CreateShardingKey& operation) const {
    const auto& state = target.metadata->state;
    const auto& params = target.record->config.params;
    if (operation.placement) QD_TRY(check_placement(state, *operation.placement));
    QD_ASSIGN(const auto stage, initial_stage(operation.initial_state));
    const auto shards = operation.shards_number.value_or(params.shard_number);
    if (shards > kShardsOfKeyMax) {
        return Error{
            ErrorCode::kBadRequest,
            fmt::format("shards_number {} is above the limit of {}", shards, kShardsOfKeyMax)};
    }
    const auto replicas = operation.replication_factor.value_or(
        operation.initial_state ? 1 : params.replication_factor);
    meta::CreateShardKey change{target.name, target.record->incarnation, operation.key, {}};
    change.shards = place_shards(state, deps_.self, shards, replicas,
                                 operation.placement.value_or(std::vector<PeerId>{}));
    exclude_unresponsive_peers(change.shards, unresponsive_peers(state, deps_.transport));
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
    deps_.reports->ask(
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
            return Error{ErrorCode::kBadRequest,
                         fmt::format("Peer {} does not exist", drop->peer.value)};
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
                                     unresponsive_peers(state, deps_.transport), reports_by_peer,
                                     *force);
    }
    if (!deps_.resharding_enabled)
        return bad_request("resharding is only supported in Qdrant Cloud");
    if (!deps_.transfers_enabled) return unsupported_error("resharding");
    if (const auto* start = std::get_if<ReshardCollection>(&operation))
        return plan_resharding(target.metadata->state, deps_.self, name, *start,
                               unresponsive_peers(target.metadata->state, deps_.transport));
    return plan_step(name, *target.record, std::get<ReshardingStep>(operation));
}

void CollectionCluster::change(const std::string& name, CollectionClusterOperation operation,
                               Deadline deadline, Reply<bool> reply) {
    if (deps_.transport == nullptr) {
        reply(Error{ErrorCode::kStandalone, "Qdrant is running in standalone mode"});
        return;
    }
    deps_.strand->run_async<bool>(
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
    auto shared_reply = std::make_shared<Reply<bool>>(std::move(reply));
    Timer::instance().after(
        kStepPollInterval, [this, gate = gate_, name, operation, deadline, shared_reply] {
            const auto pass = gate->enter();
            if (!pass)
                return (*shared_reply)(Error{ErrorCode::kUnavailable, "the server is stopping"});
            propose(name, operation, {}, deadline, std::move(*shared_reply));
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
    deps_.log->propose(
        std::move(*change), deadline,
        [this, uid, conflict, deadline, reply = std::move(reply)](Result<bool> changed) mutable {
            if (changed.ok() && !*changed) {
                reply(conflict);
            } else if (!changed.ok()) {
                reply(std::move(changed));
            } else {
                deps_.when_applied_on_peers(uid, deps_.log->published(), deadline,
                                            std::move(reply));
            }
        });
}

}  // namespace qdrantd::cluster
