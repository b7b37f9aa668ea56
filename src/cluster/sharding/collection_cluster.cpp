// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/collection_cluster.hpp"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/cluster/placement/place_shards.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/model/wire.hpp>

#include "cluster/sharding/resharding_steps.hpp"

namespace qdrantd::cluster {

namespace {

constexpr std::uint32_t kShardsOfKeyMax = 1024;
constexpr Duration kLookAtSteps = std::chrono::milliseconds(50);

Error missing(std::string_view name) {
    return {ErrorCode::kNotFound, fmt::format("Collection `{}` doesn't exist!", name)};
}

Error not_served(std::string_view what) {
    return {ErrorCode::kUnsupported, fmt::format("{} is not supported by this version", what)};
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

/// What is asked of a transfer of a whole shard.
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
Error refused(fmt::format_string<Args...> text, Args&&... args) {
    return {ErrorCode::kBadRequest, fmt::format(text, std::forward<Args>(args)...)};
}

/// The first life of a copy ends when it leaves the set, so in the first one it was never filled.
bool was_filled(const ReplicaRecord& copy) {
    return copy.in_sync || copy.incarnation > replication::Incarnation(1);
}

template <typename Wanted>
std::string peers_of(const replication::ReplicaSet& set, Wanted wanted) {
    std::string peers;
    for (const auto& copy : set.replicas) {
        if (copy.state == ReplicaState::kDropped || !wanted(copy)) continue;
        peers += fmt::format("{}{}", peers.empty() ? "" : ", ", copy.peer.value);
    }
    return peers;
}

const meta::ShardPlacement* find_shard(const meta::CollectionRecord& record, ShardId shard) {
    const auto placed = std::find_if(record.shards.begin(), record.shards.end(),
                                     [&](const auto& one) { return one.shard == shard; });
    return placed == record.shards.end() ? nullptr : &*placed;
}

/// A member that is there, and holds all that it acknowledged, must stay.
Status check_drop(const meta::CollectionRecord& record, const DropShardReplica& operation,
                  const ReplicaReportMap& heard) {
    const auto* placed = find_shard(record, operation.shard);
    if (placed == nullptr || !placed->set.in_sync(operation.peer)) return {};
    for (const auto& copy : placed->set.replicas) {
        const auto at = heard.find(copy.peer);
        if (copy.in_sync && copy.peer != operation.peer && at != heard.end() && !at->second.fenced)
            return {};
    }
    return refused("Shard {} must have at least one active replica after removing {}",
                   operation.shard.value, operation.peer.value);
}

/// Among copies that miss something the one with the longest log misses least.
Status check_longest(const ForcePromoteReplica& operation, const ReplicaReportMap& heard) {
    const auto own = heard.find(operation.peer);
    if (own == heard.end()) return refused("Peer {} cannot be reached", operation.peer.value);
    const auto longest = std::max_element(heard.begin(), heard.end(), [](auto& a, auto& b) {
        return a.second.appended < b.second.appended;
    });
    if (longest->second.appended <= own->second.appended) return {};
    return refused(
        "The replica of shard {} on peer {} has less than the one on peer {}, whose log ends at "
        "{}.{} and not at {}.{}: promote that one",
        operation.shard.value, operation.peer.value, longest->first.value,
        longest->second.appended.epoch.value, longest->second.appended.seq.value,
        own->second.appended.epoch.value, own->second.appended.seq.value);
}

/// Lets a copy outside the set reign because its members are lost: the one way to lose an
/// acknowledged write while a disk survives, so the refusal names the loss until it is accepted.
/// `unresponsive`: peers that cannot be reached.
Result<meta::Change> plan_forced_promotion(const std::string& name,
                                           const meta::CollectionRecord& record,
                                           const meta::State& state, const std::set<PeerId>& unresponsive,
                                           const std::optional<ReplicaReportMap>& heard,
                                           const ForcePromoteReplica& operation) {
    const auto [shard, peer, accepted] = operation;
    if (!state.peers().contains(peer)) return refused("Peer {} does not exist", peer.value);
    const auto* placed = find_shard(record, operation.shard);
    if (placed == nullptr) return refused("Shard {} of {} does not exist", shard.value, name);
    const auto& set = placed->set;
    const auto* copy = set.find(peer);
    if (copy == nullptr || copy->state == ReplicaState::kDropped)
        return refused("Peer {} has no replica of shard {}", peer.value, shard.value);
    if (copy->in_sync) {
        return refused(
            "The replica of shard {} on peer {} is in sync and needs no forced promotion",
            shard.value, peer.value);
    }
    if (unresponsive.contains(peer)) return refused("Peer {} cannot be reached", peer.value);
    const auto better = peers_of(set, [&](const ReplicaRecord& one) {
        return !was_filled(*copy) && was_filled(one) && !unresponsive.contains(one.peer);
    });
    if (!better.empty()) {
        return refused(
            "The replica of shard {} on peer {} was never filled, but one on peer {} was",
            shard.value, peer.value, better);
    }
    if (heard) QD_TRY(check_longest(operation, *heard));
    if (!accepted) {
        const auto members = peers_of(set, [](const ReplicaRecord& one) { return one.in_sync; });
        return refused(
            "The replica of shard {} on peer {} is not in sync{}: to promote it loses every "
            "acknowledged write that it misses, and what only peers {} have. Repeat the request "
            "with `accept_data_loss: true` to do it",
            shard.value, peer.value, was_filled(*copy) ? "" : " and was never filled",
            members.empty() ? "that are gone" : members);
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

std::set<PeerId> unresponsive_peers(const meta::State& state, const consensus::Transport* transport) {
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
                             const replication::ReplicaRecord& copy) {
    using meta::ShardStage;
    if (copy.in_sync && copy.state == ReplicaState::kActive) {
        if (const auto state = resharding_state(record, placement); !state.empty()) return state;
        if (placement.stage == ShardStage::kActive) return "Active";
        if (placement.stage == ShardStage::kActiveRead) return "ActiveRead";
        return placement.stage == ShardStage::kAbandoned ? "Dead" : "Partial";
    }
    if (copy.state == replication::ReplicaState::kDead) return "Dead";
    if (copy.state == replication::ReplicaState::kListener) return "Listener";
    const auto listed = std::find_if(
        record.transfers.begin(), record.transfers.end(), [&](const meta::Transfer& transfer) {
            const auto& key = transfer.key;
            return key.shard == placement.shard && key.to == copy.peer && !key.to_shard;
        });
    if (listed == record.transfers.end())
        return copy.incarnation == replication::Incarnation(1) ? "Initializing" : "Partial";
    const bool by_records = listed->method == meta::TransferMethod::kStreamRecords;
    return by_records || listed->filled ? "Partial" : "Recovery";
}

std::string transfer_comment(const TransferStage& stage, bool to_here, std::uint64_t points,
                             TimePoint now) {
    using Kind = TransferStage::Kind;
    const auto seconds = std::chrono::duration<double>(now - stage.since).count();
    const auto text = [&](std::string_view name) {
        return fmt::format("{} ({:.2f}s)", name, seconds);
    };
    if (to_here) return text(stage.kind == Kind::kSent ? "restoring" : "downloading");
    if (stage.kind == Kind::kPreparing) return text("creating snapshot");
    if (stage.kind == Kind::kSent) return text("recovering");
    auto comment = text("transferring");
    if (stage.all == 0) return comment;
    // Of what is sent as files, records are estimated by bytes.
    const auto done = std::min(stage.done, stage.all);
    const auto share = static_cast<double>(done) / static_cast<double>(stage.all);
    comment += fmt::format(" | Transferring records ({}/{})",
                           static_cast<std::uint64_t>(share * static_cast<double>(points)), points);
    if (done > 0) comment += fmt::format(", ETA: {:.2f}s", seconds * (1 - share) / share);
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
    constexpr auto kForgottenAfter = std::chrono::minutes(2);
    const auto seen = seen_stages_.lock();
    std::erase_if(*seen, [&](const auto& one) { return now - one.second.last > kForgottenAfter; });
    auto& known = (*seen)[{shard, to}];
    if (known.name != stage) known = {stage, now, now};
    known.last = now;
    const auto elapsed = std::max(now - known.first, Duration::zero());
    return fmt::format("{} ({:.2f}s)", stage, std::chrono::duration<double>(elapsed).count());
}

namespace {

/// Of a copy that follows the log: one that needs no files, or has them.
std::optional<TransferStage> stage_of_fed(const ShardReplicaInfo& source, PeerId to) {
    for (const auto& copy : source.catching_up_replicas) {
        if (copy.peer == to)
            return TransferStage{TransferStage::Kind::kSending, copy.since, copy.done, copy.all};
    }
    return std::nullopt;
}

}  // namespace

void CollectionCluster::comment(const meta::CollectionRecord& record,
                                CollectionClusterInfo& info) const {
    if (!deps_.stage_of || !deps_.points_stage_of) return;
    const auto now = SystemClock::instance().now();
    for (const auto& transfer : info.transfers) {
        const auto& key = transfer.key;
        const GlobalShardId shard{record.uid, record.incarnation, key.shard};
        auto stage = key.to_shard ? deps_.points_stage_of(shard, *key.to_shard)
                                  : deps_.stage_of(shard, key.to);
        const auto copy =
            std::find_if(info.local.begin(), info.local.end(),
                         [&](const ShardReplicaInfo& one) { return one.shard == key.shard; });
        auto points = copy == info.local.end() ? 0 : copy->points;
        // The target is restoring the files until it reports that it has been filled.
        const bool files_go = stage && (stage->kind != TransferStage::Kind::kSent || !transfer.filled);
        if (!files_go && !key.to_shard && copy != info.local.end()) {
            if (key.to != deps_.self) stage = stage_of_fed(*copy, key.to);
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
        const bool to_here = key.to == deps_.self && !key.to_shard;
        info.comments.push_back(stage ? transfer_comment(*stage, to_here, points, now)
                                      : std::string());
    }
}

Result<CollectionCluster::ResolvedCollection> CollectionCluster::find(const std::string& name) const {
    ResolvedCollection found{deps_.registry->resolve(name), nullptr, deps_.log->published()};
    found.record = found.now->state.collection(found.name);
    if (!found.record) return missing(name);
    return found;
}

namespace {

/// How long a count waits for what this copy has not applied yet.
constexpr auto kSettled = std::chrono::seconds(1);

/// A copy as a read would see it, or else as it is there. Nothing of a shard that cannot be loaded.
void collect_local_inventory(const std::shared_ptr<collection::ShardClient>& copy, Deadline deadline,
               Reply<shard::ShardInfo> reply) {
    collection::ReadOptions settled;
    settled.deadline = Deadline::after(std::min<Duration>(kSettled, deadline.left()));
    settled.stale_allowed = false;
    copy->info(settled, [copy, deadline,
                         reply = std::move(reply)](Result<shard::ShardInfo> now) mutable {
        if (now.ok()) return reply(std::move(now));
        copy->info({deadline}, [reply = std::move(reply)](Result<shard::ShardInfo> there) mutable {
            reply(there.ok() ? *std::move(there) : shard::ShardInfo());
        });
    });
}

/// While a copy here takes writes alone, the others lack them, whatever the metadata says.
void show_stand_ins(collection::Collection& collection, CollectionClusterInfo& info) {
    for (auto& copy : info.local) {
        const auto here = collection.replica(copy.shard);
        copy.degraded_primary = here ? here->degraded_mode() : std::nullopt;
        if (!copy.degraded_primary) continue;
        for (auto& other : info.remote) {
            if (other.shard == copy.shard) other.state = "Dead";
        }
    }
}

}  // namespace

void CollectionCluster::info(const std::string& name, Deadline deadline,
                             Reply<CollectionClusterInfo> reply) const {
    const auto found = find(name);
    const auto target = deps_.registry->find(name);
    if (!found.ok() || !target.ok()) return reply(missing(name));
    const auto& record = *found->record;
    CollectionClusterInfo info;
    info.peer = deps_.self;
    info.shard_count = record.shards.size();
    if (deps_.failed_transfers_of) info.failed_transfers = deps_.failed_transfers_of(record.uid);
    for (const auto& placement : record.shards) {
        for (const auto& copy : placement.set.replicas) {
            if (copy.state == replication::ReplicaState::kDropped) continue;
            auto& list = copy.peer == deps_.self ? info.local : info.remote;
            list.push_back(
                {placement.shard, placement.key, copy.peer, replica_state_name(record, placement, copy)});
        }
    }
    info.transfers = record.transfers;
    if (record.resharding && !record.resharding->over()) info.resharding = record.resharding;
    std::stable_sort(info.transfers.begin(), info.transfers.end(),
                     [](const auto& a, const auto& b) { return a.key.shard < b.key.shard; });
    const auto count = info.local.size();
    std::vector<std::shared_ptr<collection::ShardClient>> here;
    for (const auto& copy : info.local)
        here.push_back((*target)->here(copy.shard));
    auto gather = Gather<shard::ShardInfo>::make(
        count, [this, info = std::move(info), record = found->record, target = *target,
                reply = std::move(reply)](Result<std::vector<shard::ShardInfo>> looks) mutable {
            if (!looks.ok()) return reply(std::move(looks).error());
            for (std::size_t i = 0; i < looks->size(); ++i) {
                info.local[i].points = (*looks)[i].points;
                info.local[i].waiting = (*looks)[i].queue_length;
                info.local[i].applied = (*looks)[i].applied;
                info.local[i].deferred = (*looks)[i].deferred_points;
                info.local[i].catching_up_replicas = std::move((*looks)[i].catching_up_replicas);
                info.local[i].vectors = std::move((*looks)[i].vectors);
                info.local[i].disk_bytes = (*looks)[i].disk_bytes;
                info.local[i].optimizing = (*looks)[i].optimizing;
            }
            show_stand_ins(*target, info);
            comment(*record, info);
            reply(std::move(info));
        });
    for (std::size_t i = 0; i < count; ++i) {
        auto part = gather->part(i);
        if (!here[i]) {
            part(shard::ShardInfo());
            continue;
        }
        collect_local_inventory(here[i], deadline, std::move(part));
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

Result<meta::Change> CollectionCluster::plan_create_shard_key(const ResolvedCollection& target,
                                                 const CreateShardingKey& operation) const {
    const auto& state = target.now->state;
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

Result<meta::Change> CollectionCluster::plan_replicate_points(const ResolvedCollection& target,
                                                    const ReplicatePoints& operation) const {
    if (!deps_.transfers_enabled) return not_served("`replicate_points`");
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
            return refused("Shard key {} not found", model::to_string(*key));
    }
    if (sources.size() != 1) {
        return refused("Points are replicated from shard keys with one shard only, {} has {}",
                       model::to_string(operation.from), sources.size());
    }
    std::vector<PeerId> holders;
    for (const auto* placement : targets) {
        for (const auto peer : placement->peers())
            holders.push_back(peer);
    }
    if (targets.size() != 1 || holders.size() != 1) {
        return refused("Points are replicated to shard keys with one replica only, {} has {}",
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

void CollectionCluster::collect_replica_reports(const std::string& name,
                                    const CollectionClusterOperation& operation, Deadline deadline,
                                    UniqueFunction<void(CollectedReports)> then) const {
    std::optional<ShardId> shard;
    if (const auto* drop = std::get_if<DropShardReplica>(&operation)) shard = drop->shard;
    if (const auto* force = std::get_if<ForcePromoteReplica>(&operation)) shard = force->shard;
    const auto target = find(name);
    const auto* placed = shard && target.ok() ? find_shard(*target->record, *shard) : nullptr;
    if (deps_.reports == nullptr || placed == nullptr) return then(std::nullopt);
    const auto& record = *target->record;
    deps_.reports->ask(
        {record.uid, record.incarnation, *shard}, placed->peers(), deadline,
        [then = std::move(then)](Result<ReplicaReportMap> reports) mutable {
            then(reports.ok() ? CollectedReports(std::move(*reports)) : CollectedReports(ReplicaReportMap()));
        });
}

Result<meta::Change> CollectionCluster::plan(const ResolvedCollection& target,
                                             const CollectionClusterOperation& operation,
                                             const CollectedReports& heard) const {
    const auto& name = target.name;
    const auto incarnation = target.record->incarnation;
    if (const auto* key = std::get_if<CreateShardingKey>(&operation)) return plan_create_shard_key(target, *key);
    if (const auto* key = std::get_if<DropShardingKey>(&operation))
        return meta::Change(meta::RemoveShardKey{name, incarnation, key->key});
    if (const auto* drop = std::get_if<DropShardReplica>(&operation)) {
        // After `--reinit` replicas are still listed for peers that are no longer members.
        const auto& known = target.now->state;
        if (!known.peers().contains(drop->peer) && !known.has_replicas(drop->peer)) {
            return Error{ErrorCode::kBadRequest,
                         fmt::format("Peer {} does not exist", drop->peer.value)};
        }
        if (heard) QD_TRY(check_drop(*target.record, *drop, *heard));
        return meta::Change(meta::DropReplica{name, incarnation, drop->shard, drop->peer});
    }
    if (const auto* abort = std::get_if<AbortShardTransfer>(&operation))
        return meta::Change(meta::AbortTransfer{name, incarnation, abort->key});
    if (const auto* again = std::get_if<RestartShardTransfer>(&operation)) {
        QD_TRY(check_transfer(again->key, again->method));
        return meta::Change(meta::RestartTransfer{name, incarnation, again->key, again->method});
    }
    if (const auto* move = std::get_if<TransferShard>(&operation)) {
        QD_TRY(check_transfer(move->key, move->method));
        if (!deps_.transfers_enabled)
            return not_served(move->keep_source ? "`replicate_shard`" : "`move_shard`");
        QD_TRY(check_may_host_replicas(target.now->state, move->key.to));
        meta::Transfer transfer;
        transfer.key = move->key;
        transfer.keep_source = move->keep_source;
        transfer.method = move->method.value_or(deps_.default_method);
        return meta::Change(meta::StartTransfer{name, incarnation, std::move(transfer)});
    }
    if (const auto* points = std::get_if<ReplicatePoints>(&operation))
        return plan_replicate_points(target, *points);
    if (const auto* force = std::get_if<ForcePromoteReplica>(&operation)) {
        const auto& state = target.now->state;
        return plan_forced_promotion(name, *target.record, state,
                                     unresponsive_peers(state, deps_.transport), heard, *force);
    }
    if (!deps_.resharding_enabled) return refused("resharding is only supported in Qdrant Cloud");
    if (!deps_.transfers_enabled) return not_served("resharding");
    if (const auto* start = std::get_if<ReshardCollection>(&operation))
        return plan_resharding(target.now->state, deps_.self, name, *start,
                               unresponsive_peers(target.now->state, deps_.transport));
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
        [this, name, operation = std::move(operation), deadline](Reply<bool> answer) {
            collect_replica_reports(name, operation, deadline,
                        [this, name, operation, deadline,
                         answer = std::move(answer)](const CollectedReports& heard) mutable {
                            propose(name, operation, heard, deadline, std::move(answer));
                        });
        });
}

void CollectionCluster::propose_later(const std::string& name,
                                      const CollectionClusterOperation& operation,
                                      Deadline deadline, Reply<bool> reply) {
    auto held = std::make_shared<Reply<bool>>(std::move(reply));
    Timer::instance().after(kLookAtSteps, [this, gate = gate_, name, operation, deadline, held] {
        const auto pass = gate->enter();
        if (!pass) return (*held)(Error{ErrorCode::kUnavailable, "the server is stopping"});
        propose(name, operation, {}, deadline, std::move(*held));
    });
}

void CollectionCluster::propose(const std::string& name,
                                const CollectionClusterOperation& operation, const CollectedReports& heard,
                                Deadline deadline, Reply<bool> reply) {
    const auto target = find(name);
    if (!target.ok()) return reply(target.error());
    if (deps_.resharding_enabled) {
        const auto progress = progress_of(name, *target->record, operation);
        if (!progress.ok()) return reply(progress.error());
        if (*progress == StepProgress::kDone) return reply(true);
        if (*progress == StepProgress::kInProgress) {
            if (deadline.passed()) {
                return reply(
                    Error{ErrorCode::kTimeout, "resharding goes on and has not come so far yet"});
            }
            return propose_later(name, operation, deadline, std::move(reply));
        }
    }
    auto change = plan(*target, operation, heard);
    if (!change.ok()) return reply(std::move(change).error());
    const auto uid = target->record->uid;
    const auto moved =
        std::holds_alternative<ForcePromoteReplica>(operation)
            ? Error{ErrorCode::kUnavailable,
                    "the replicas of the shard have changed meanwhile; look again", 1}
            : missing(name);  // another life of the name by now
    deps_.log->propose(
        std::move(*change), deadline,
        [this, uid, moved, deadline, reply = std::move(reply)](Result<bool> changed) mutable {
            if (changed.ok() && !*changed) {
                reply(moved);
            } else if (!changed.ok()) {
                reply(std::move(changed));
            } else {
                deps_.when_applied_on_peers(uid, deps_.log->published(), deadline, std::move(reply));
            }
        });
}

}  // namespace qdrantd::cluster
