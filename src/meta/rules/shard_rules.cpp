// SPDX-License-Identifier: Apache-2.0
#include "meta/rules/shard_rules.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/assert.hpp>

#include "meta/rules/point_migration_rules.hpp"
#include "meta/rules/resharding_rules.hpp"

namespace qdrantd::meta {

using replication::ChangeKind;
using replication::ReplicaSet;
using replication::ReplicaState;
using replication::SetChange;

namespace {

/// With more shards in a key or collection, the metadata would not fit in one entry.
constexpr std::size_t kShardsMax = 1024;

template <typename... Args>
Error bad_request(fmt::format_string<Args...> text, Args&&... args) {
    return {ErrorCode::kBadRequest, fmt::format(text, std::forward<Args>(args)...)};
}

Result<ShardPlacement*> find_shard(CollectionRecord& record, ShardId shard,
                                   const std::string& collection) {
    if (auto* placement = placement_of(record, shard)) return placement;
    return bad_request("Shard {} of {} does not exist", shard.value, collection);
}

/// Returns false if the change is void, as it is for an in-sync replica.
bool set_state(ReplicaSet& set, PeerId peer, ReplicaState state) {
    SetChange change;
    change.kind = ChangeKind::kSetState;
    change.epoch = set.epoch;
    change.version = set.version;
    change.peer = peer;
    change.state = state;
    return replication::apply(set, change);
}

auto find_transfer(CollectionRecord& record, const TransferKey& key) {
    return std::find_if(record.transfers.begin(), record.transfers.end(),
                        [&key](const Transfer& transfer) { return transfer.key == key; });
}

Error transfer_not_found(const TransferKey& key, const std::string& collection) {
    return {ErrorCode::kNotFound,
            fmt::format("Shard transfer {} -> {} for collection {}:{} does not exist",
                        key.from.value, key.to.value, collection, key.shard.value)};
}

/// Returns a transfer that uses a peer of `key` for the same shard, or that involves the same
/// target shard.
const Transfer* find_conflicting_transfer(const CollectionRecord& record, const TransferKey& key) {
    for (const auto& other : record.transfers) {
        const auto uses = [&other](PeerId peer) {
            return other.key.from == peer || other.key.to == peer;
        };
        if (other.key.shard == key.shard && (uses(key.from) || uses(key.to))) return &other;
        if (key.to_shard && (other.key.to_shard == key.to_shard || other.key.shard == key.to_shard))
            return &other;
    }
    return nullptr;
}

Error last_active_error(ShardId shard, PeerId peer) {
    return bad_request("Shard {} must have at least one active replica after removing {}",
                       shard.value, peer.value);
}

/// Drops the target of a failed move, or marks the target of a failed replication as dead.
void abandon_target(ReplicaSet& set, const Transfer& transfer) {
    (void)set_state(set, transfer.key.to,
                    transfer.keep_source ? ReplicaState::kDead : ReplicaState::kDropped);
}

/// Like abandon_target(), but also handles a target that is in sync and still indexing.
Status cancel_transfer(ReplicaSet& set, const Transfer& transfer, const StartTable& starts) {
    const auto target = transfer.key.to;
    if (!set.in_sync(target)) {
        abandon_target(set, transfer);
        return {};
    }
    if (set.in_sync_count() == 1) return last_active_error(transfer.key.shard, target);
    const bool done = transfer.keep_source ? remove_member(set, target)
                                           : drop_replica_from_set(set, target, starts);
    return done ? Status() : last_active_error(transfer.key.shard, target);
}

}  // namespace

void init_replica_set(ReplicaSet& set, const model::CollectionConfig& config,
                      const RuleContext& context) {
    set.write_consistency_factor = config.params.write_consistency_factor;
    set.epoch = context.first_epoch;
    set.primary_start = start_of(context.starts, set.primary);
}

Result<bool> apply(CollectionRecord& record, const CreateShardKey& change,
                   const RuleContext& context) {
    if (!record.config.params.custom_sharding)
        return bad_request("Shard Key cannot be created with Auto sharding method");
    const bool exists =
        std::any_of(record.shards.begin(), record.shards.end(),
                    [&change](const auto& placement) { return placement.key == change.key; });
    if (exists) {
        return bad_request("Sharding key {} already exists for collection {}",
                           model::to_string(change.key), change.collection);
    }
    if (record.shards.size() + change.shards.size() > kShardsMax) {
        return bad_request("the collection would have more than {} shards", kShardsMax);
    }
    for (auto placement : change.shards) {
        for (const auto peer : placement.peers()) {
            if (!context.peers.contains(peer))
                return Error{ErrorCode::kPreconditionFailed,
                             fmt::format("Peer {} does not exist", peer.value)};
        }
        placement.shard = ShardId(record.next_shard++);
        placement.key = change.key;
        init_replica_set(placement.set, record.config, context);
        record.shards.push_back(std::move(placement));
    }
    ++record.keys_version;
    return true;
}

Result<bool> apply(CollectionRecord& record, const RemoveShardKey& change,
                   const RuleContext& /*context*/) {
    const auto removed = std::erase_if(
        record.shards, [&change](const auto& placement) { return placement.key == change.key; });
    if (removed == 0) {
        return bad_request("Sharding key {} does not exist for collection {}",
                           model::to_string(change.key), change.collection);
    }
    const auto exists = [&record](ShardId shard) {
        return std::any_of(record.shards.begin(), record.shards.end(),
                           [shard](const auto& placement) { return placement.shard == shard; });
    };
    ++record.keys_version;
    end_transfers(record, [&exists](const Transfer& transfer) {
        return !exists(transfer.key.shard) ||
               (transfer.key.to_shard && !exists(*transfer.key.to_shard));
    });
    reconcile_resharding(record);
    return true;
}

Result<bool> apply(CollectionRecord& record, const StartTransfer& change,
                   const RuleContext& context) {
    const auto& key = change.transfer.key;
    QD_ASSIGN(auto* placement, find_shard(record, key.shard, change.collection));
    if (!context.peers.contains(key.to) || !context.peers.contains(key.from)) {
        return bad_request("Peer {} does not exist",
                           (context.peers.contains(key.to) ? key.from : key.to).value);
    }
    auto& set = placement->set;
    const auto* source = set.find(key.from);
    if (source == nullptr || !source->in_sync || source->state != ReplicaState::kActive ||
        placement->stage != ShardStage::kActive)
        return bad_request("Shard {} is not active on peer {}", key.shard.value, key.from.value);
    if (const auto* other = find_conflicting_transfer(record, key)) {
        return bad_request("Shard {} is already involved in transfer {} -> {}", key.shard.value,
                           other->key.from.value, other->key.to.value);
    }
    if (key.to_shard) {
        QD_ASSIGN(auto* target, find_shard(record, *key.to_shard, change.collection));
        if (record.resharding && !record.resharding->over())
            return bad_request("the number of shards of {} is being changed", change.collection);
        begin_point_migration(record, *target);
        record.transfers.push_back(change.transfer);
        return true;
    }
    // This has no effect if the target is already catching up.
    (void)set_state(set, key.to, ReplicaState::kCatchingUp);
    record.transfers.push_back(change.transfer);
    reconcile_transfers(record, context.starts);
    return true;
}

Result<bool> apply(CollectionRecord& record, const AbortTransfer& change,
                   const RuleContext& context) {
    const auto found = find_transfer(record, change.key);
    if (found == record.transfers.end()) return transfer_not_found(change.key, change.collection);
    const auto transfer = std::move(*found);
    record.transfers.erase(found);
    if (transfer.key.to_shard) {
        abort_point_migration(record, transfer);
        return true;
    }
    QD_ASSIGN(auto* placement, find_shard(record, change.key.shard, change.collection));
    QD_TRY(cancel_transfer(placement->set, transfer, context.starts));
    return true;
}

Result<bool> apply(CollectionRecord& record, const RestartTransfer& change,
                   const RuleContext& /*context*/) {
    const auto found = find_transfer(record, change.key);
    if (found == record.transfers.end()) return transfer_not_found(change.key, change.collection);
    if (found->method == change.method)
        return bad_request(
            "Cannot restart transfer for shard {} from {} to {}, its configuration "
            "did not change",
            change.key.shard.value, change.key.from.value, change.key.to.value);
    found->method = change.method;
    found->filled = false;
    return true;
}

Result<bool> apply(CollectionRecord& record, const DropReplica& change,
                   const RuleContext& context) {
    QD_ASSIGN(auto* placement, find_shard(record, change.shard, change.collection));
    auto& set = placement->set;
    if (!placement->has(change.peer)) {
        return bad_request("Peer {} has no replica of shard {}", change.peer.value,
                           change.shard.value);
    }
    const auto members_left = set.in_sync_count() - (set.in_sync(change.peer) ? 1 : 0);
    if (members_left == 0) return last_active_error(change.shard, change.peer);
    QD_ASSERT(drop_replica_from_set(set, change.peer, context.starts));
    end_transfers(record, [&change](const Transfer& transfer) {
        const auto& key = transfer.key;
        return key.shard == change.shard &&
               (key.from == change.peer || (!key.to_shard && key.to == change.peer));
    });
    // The primary may have changed to the target of a remaining transfer.
    reconcile_transfers(record, context.starts);
    return true;
}

Result<bool> apply(CollectionRecord& record, const MarkTransferFilled& change,
                   const RuleContext& /*context*/) {
    const auto found = find_transfer(record, change.key);
    if (found == record.transfers.end() || found->filled) return false;
    found->filled = true;
    return true;
}

void reconcile_transfers(CollectionRecord& record, const StartTable& starts) {
    std::vector<Transfer> remaining;
    for (auto& transfer : record.transfers) {
        if (transfer.key.to_shard) {
            if (reconcile_point_migration(record, transfer))
                remaining.push_back(std::move(transfer));
            continue;
        }
        const auto it = std::find_if(
            record.shards.begin(), record.shards.end(),
            [&transfer](const auto& placement) { return placement.shard == transfer.key.shard; });
        if (it == record.shards.end()) continue;
        auto& set = it->set;
        const auto* target = set.find(transfer.key.to);
        const bool is_listener = target != nullptr && target->state == ReplicaState::kListener;
        if (is_listener ||
            (target != nullptr && target->in_sync && target->state == ReplicaState::kActive)) {
            // A listener never replaces a serving replica, because the others may be unavailable.
            if (!transfer.keep_source && !is_listener)
                (void)drop_replica_from_set(set, transfer.key.from, starts);
        } else if (target == nullptr || target->state != ReplicaState::kCatchingUp) {
            abandon_target(set, transfer);
        } else {
            remaining.push_back(std::move(transfer));
        }
    }
    record.transfers = std::move(remaining);
    reconcile_resharding(record);
}

void add_recovery_transfer(CollectionRecord& record, const ShardPlacement& placement,
                           PeerId target) {
    for (const auto& transfer : record.transfers) {
        const auto& key = transfer.key;
        if (key.shard == placement.shard && key.to == target && !key.to_shard) return;
    }
    Transfer recovery;
    recovery.key = {placement.shard, std::nullopt, placement.set.primary, target};
    recovery.method = TransferMethod::kWalDelta;
    record.transfers.push_back(std::move(recovery));
}

}  // namespace qdrantd::meta
