// SPDX-License-Identifier: Apache-2.0
#include "meta/rules/resharding_rules.hpp"

#include <algorithm>

#include <fmt/core.h>

#include "meta/rules/point_migration_rules.hpp"

namespace qdrantd::meta {

using Stage = ReshardingStage;

namespace {

constexpr std::size_t kReshardedShardsMax = 1024;

template <typename... Args>
Error resharding_error(fmt::format_string<Args...> text, Args&&... args) {
    return {ErrorCode::kBadRequest, fmt::format(text, std::forward<Args>(args)...)};
}

/// Returns the shards of `key` other than `excluded`, in ascending order.
std::vector<ShardId> shards_of_key(const CollectionRecord& record,
                                   const std::optional<model::ShardKey>& key,
                                   std::optional<ShardId> excluded = {}) {
    std::vector<ShardId> shards;
    for (const auto& placement : record.shards) {
        if (placement.key == key && placement.shard != excluded) shards.push_back(placement.shard);
    }
    std::sort(shards.begin(), shards.end());
    return shards;
}

Status check_key(const CollectionRecord& record, const StartResharding& change) {
    const bool custom = record.config.params.custom_sharding;
    if (change.key && !custom) {
        return resharding_error("cannot specify shard key {} on collection with auto sharding",
                                model::to_string(*change.key));
    }
    if (!change.key && custom)
        return resharding_error("must specify shard key on collection with custom sharding");
    if (change.key && shards_of_key(record, change.key).empty()) {
        return resharding_error("sharding key {} does not exist for collection {}",
                                model::to_string(*change.key), change.collection);
    }
    return {};
}

/// Every shard involved must have its data, and no point migration may modify it meanwhile.
Status check_shards(const CollectionRecord& record, const std::vector<ShardId>& shards) {
    for (const auto& placement : record.shards) {
        if (std::find(shards.begin(), shards.end(), placement.shard) == shards.end()) continue;
        if (placement.is_lost() || placement.stage != ShardStage::kActive)
            return resharding_error("shard {} has no active replica", placement.shard.value);
    }
    for (const auto& transfer : record.transfers) {
        const auto& key = transfer.key;
        const auto is_involved = [&](ShardId shard) {
            return std::find(shards.begin(), shards.end(), shard) != shards.end();
        };
        if (key.to_shard && (is_involved(key.shard) || is_involved(*key.to_shard))) {
            return resharding_error("points are being copied from shard {} to shard {}",
                                    key.shard.value, key.to_shard->value);
        }
    }
    return {};
}

/// Updates `shard_number`, which counts the shards of a collection without shard keys.
void update_shard_number(CollectionRecord& record) {
    if (record.config.params.custom_sharding) return;
    record.config.params.shard_number = static_cast<std::uint32_t>(record.shards.size());
    ++record.config_version;
}

void remove_shard(CollectionRecord& record, ShardId shard) {
    std::erase_if(record.shards, [&](const auto& placement) { return placement.shard == shard; });
    end_transfers(record, [&](const Transfer& transfer) { return transfer.key.shard == shard; });
    update_shard_number(record);
}

/// Makes the shards reject writes that were routed before this step.
void fence_writes(CollectionRecord& record, const std::vector<ShardId>& shards) {
    for (const auto shard : shards)
        placement_of(record, shard)->min_keys_version = record.keys_version;
}

void enter_stage(CollectionRecord& record, Stage stage) {
    auto& resharding = *record.resharding;
    resharding.stage = stage;
    resharding.version = ++record.keys_version;
}

void abort_resharding(CollectionRecord& record) {
    const auto resharding = *record.resharding;
    if (!resharding.up) {
        enter_stage(record, Stage::kAborting);
        // Fences off any migration that is still running.
        fence_writes(record, resharding_targets(record));
        return;
    }
    ++record.keys_version;
    record.resharding.reset();
    remove_shard(record, resharding.shard);
}

bool is_valid_transition(Stage from, Stage to) {
    switch (from) {
        case Stage::kMigrating:
            return to == Stage::kMigrating || to == Stage::kClosing;
        case Stage::kClosing:
            return to == Stage::kMigrating || to == Stage::kReadCommitted;
        case Stage::kReadCommitted:
            return to == Stage::kWriteCommitted;
        case Stage::kWriteCommitted:
        case Stage::kAborting:
        case Stage::kFinished:
            return to == Stage::kFinished;
    }
    return false;
}

}  // namespace

bool Resharding::excludes_shard() const {
    const bool switched = stage == Stage::kReadCommitted || stage == Stage::kWriteCommitted;
    return !over() && up != switched;
}
bool Resharding::blocks_writes() const {
    return stage == Stage::kClosing || stage == Stage::kReadCommitted;
}
bool Resharding::has_foreign_points() const {
    const bool switched = stage == Stage::kReadCommitted || stage == Stage::kWriteCommitted;
    return !over() && up == switched;
}
bool Resharding::may_abort() const {
    return stage == Stage::kMigrating || stage == Stage::kClosing;
}

std::vector<ShardId> resharding_sources(const CollectionRecord& record) {
    const auto& resharding = *record.resharding;
    if (!resharding.up) return {resharding.shard};
    return shards_of_key(record, resharding.key, resharding.shard);
}

std::vector<ShardId> resharding_targets(const CollectionRecord& record) {
    const auto& resharding = *record.resharding;
    if (resharding.up) return {resharding.shard};
    return shards_of_key(record, resharding.key, resharding.shard);
}

Result<bool> apply(CollectionRecord& record, const StartResharding& change,
                   const RuleContext& context) {
    if (record.resharding && !record.resharding->over()) {
        return resharding_error(
            "another resharding is in progress for collection {}: {} of shard {}",
            change.collection, record.resharding->up ? "up" : "down",
            record.resharding->shard.value);
    }
    QD_TRY(check_key(record, change));
    const auto shards = shards_of_key(record, change.key);
    QD_TRY(check_shards(record, shards));
    Resharding resharding{change.placed.has_value(), {}, change.peer, change.key, change.uuid};
    if (change.placed) {
        if (record.shards.size() >= kReshardedShardsMax)
            return resharding_error("the collection would have more than {} shards",
                                    kReshardedShardsMax);
        auto placement = *change.placed;
        for (const auto peer : placement.peers()) {
            if (!context.peers.contains(peer))
                return resharding_error("Peer {} does not exist", peer.value);
        }
        placement.shard = ShardId(record.next_shard++);
        placement.key = change.key;
        init_replica_set(placement.set, record.config, context);
        resharding.shard = placement.shard;
        record.shards.push_back(std::move(placement));
        update_shard_number(record);
    } else {
        resharding.shard = shards.back();
        if (shards.size() == 1) {
            return resharding_error(
                "cannot remove shard {} by resharding down, it is the last shard",
                resharding.shard.value);
        }
        const auto& removed_shard = *placement_of(record, resharding.shard);
        if (change.peer != PeerId() && !removed_shard.has(change.peer)) {
            return resharding_error("Peer {} has no replica of shard {}", change.peer.value,
                                    resharding.shard.value);
        }
        if (change.peer == PeerId()) resharding.peer = removed_shard.set.primary;
    }
    record.resharding = std::move(resharding);
    enter_stage(record, Stage::kMigrating);
    return true;
}

Result<bool> apply(CollectionRecord& record, const StepResharding& change,
                   const RuleContext& /*context*/) {
    if (!record.resharding || record.resharding->version != change.expected_version) return false;
    const auto before = record.resharding->stage;
    if (!is_valid_transition(before, change.stage)) return false;
    if (before == Stage::kAborting || before == Stage::kFinished) {
        record.resharding.reset();
        ++record.keys_version;
        return true;
    }
    enter_stage(record, change.stage);
    record.resharding->owner_token = change.owner_token;
    // Fence off the previous owner's migration.
    if (change.stage == Stage::kMigrating) fence_writes(record, resharding_targets(record));
    if (change.stage == Stage::kClosing) fence_writes(record, resharding_sources(record));
    if (change.stage == Stage::kFinished && !record.resharding->up)
        remove_shard(record, record.resharding->shard);
    return true;
}

Result<bool> apply(CollectionRecord& record, const AbortResharding& change,
                   const RuleContext& /*context*/) {
    if (!record.resharding || record.resharding->over()) {
        return resharding_error("resharding is not in progress for collection {}",
                                change.collection);
    }
    if (record.resharding->stage == Stage::kAborting) return true;
    if (!record.resharding->may_abort()) {
        return resharding_error(
            "can't abort resharding of shard {}: read hash ring has been committed already, "
            "resharding must be completed",
            record.resharding->shard.value);
    }
    abort_resharding(record);
    return true;
}

void reconcile_resharding(CollectionRecord& record) {
    if (!record.resharding || record.resharding->over()) return;
    if (placement_of(record, record.resharding->shard) == nullptr) {
        record.resharding.reset();  // Its shard key was removed.
        ++record.keys_version;
        return;
    }
    const bool lost = std::any_of(
        record.shards.begin(), record.shards.end(), [&](const ShardPlacement& placement) {
            return placement.key == record.resharding->key && placement.is_lost();
        });
    if (lost && record.resharding->may_abort()) abort_resharding(record);
}

}  // namespace qdrantd::meta
