// SPDX-License-Identifier: Apache-2.0
#include "meta/rules/resharding_rules.hpp"

#include <algorithm>

#include <fmt/core.h>

#include "meta/rules/point_migration_rules.hpp"

namespace qdrantd::meta {

using Stage = ReshardingStage;

namespace {

constexpr std::size_t kReshardedMax = 1024;

template <typename... Args>
Error not_resharded(fmt::format_string<Args...> text, Args&&... args) {
    return {ErrorCode::kBadRequest, fmt::format(text, std::forward<Args>(args)...)};
}

/// In ascending order; `but`: all others.
std::vector<ShardId> shards_of_key(const CollectionRecord& record,
                                   const std::optional<model::ShardKey>& key,
                                   std::optional<ShardId> but = {}) {
    std::vector<ShardId> shards;
    for (const auto& placement : record.shards) {
        if (placement.key == key && placement.shard != but) shards.push_back(placement.shard);
    }
    std::sort(shards.begin(), shards.end());
    return shards;
}

Status check_key(const CollectionRecord& record, const StartResharding& change) {
    const bool custom = record.config.params.custom_sharding;
    if (change.key && !custom) {
        return not_resharded("cannot specify shard key {} on collection with auto sharding",
                             model::to_string(*change.key));
    }
    if (!change.key && custom)
        return not_resharded("must specify shard key on collection with custom sharding");
    if (change.key && shards_of_key(record, change.key).empty()) {
        return not_resharded("sharding key {} does not exist for collection {}",
                             model::to_string(*change.key), change.collection);
    }
    return {};
}

/// Points must come from somewhere, and no other copying may change them meanwhile.
Status check_shards(const CollectionRecord& record, const std::vector<ShardId>& shards) {
    for (const auto& placement : record.shards) {
        if (std::find(shards.begin(), shards.end(), placement.shard) == shards.end()) continue;
        if (placement.is_lost() || placement.stage != ShardStage::kActive)
            return not_resharded("shard {} has no active replica", placement.shard.value);
    }
    for (const auto& transfer : record.transfers) {
        const auto& key = transfer.key;
        const auto is_of = [&](ShardId shard) {
            return std::find(shards.begin(), shards.end(), shard) != shards.end();
        };
        if (key.to_shard && (is_of(key.shard) || is_of(*key.to_shard))) {
            return not_resharded("points are being copied from shard {} to shard {}",
                                 key.shard.value, key.to_shard->value);
        }
    }
    return {};
}

/// `shard_number` counts the shards of a collection without keys.
void count_shards(CollectionRecord& record) {
    if (record.config.params.custom_sharding) return;
    record.config.params.shard_number = static_cast<std::uint32_t>(record.shards.size());
    ++record.config_version;
}

void remove_shard(CollectionRecord& record, ShardId shard) {
    std::erase_if(record.shards, [&](const auto& placement) { return placement.shard == shard; });
    end_transfers(record, [&](const Transfer& transfer) { return transfer.key.shard == shard; });
    count_shards(record);
}

/// Writes that were routed before this step are refused there from now on.
void close(CollectionRecord& record, const std::vector<ShardId>& shards) {
    for (const auto shard : shards)
        placement_of(record, shard)->min_keys_version = record.keys_version;
}

void enter(CollectionRecord& record, Stage stage) {
    auto& resharding = *record.resharding;
    resharding.stage = stage;
    resharding.version = ++record.keys_version;
}

void give_up(CollectionRecord& record) {
    const auto resharding = *record.resharding;
    if (!resharding.up) {
        enter(record, Stage::kAborting);
        close(record, resharding_targets(record));  // to who still copies
        return;
    }
    ++record.keys_version;
    record.resharding.reset();
    remove_shard(record, resharding.shard);
}

bool follows(Stage from, Stage to) {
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
        return not_resharded("another resharding is in progress for collection {}: {} of shard {}",
                             change.collection, record.resharding->up ? "up" : "down",
                             record.resharding->shard.value);
    }
    QD_TRY(check_key(record, change));
    const auto shards = shards_of_key(record, change.key);
    QD_TRY(check_shards(record, shards));
    Resharding resharding{change.placed.has_value(), {}, change.peer, change.key, change.uuid};
    if (change.placed) {
        if (record.shards.size() >= kReshardedMax)
            return not_resharded("the collection would have more than {} shards", kReshardedMax);
        auto placement = *change.placed;
        for (const auto peer : placement.peers()) {
            if (!context.peers.contains(peer))
                return not_resharded("Peer {} does not exist", peer.value);
        }
        placement.shard = ShardId(record.next_shard++);
        placement.key = change.key;
        init_replica_set(placement.set, record.config, context);
        resharding.shard = placement.shard;
        record.shards.push_back(std::move(placement));
        count_shards(record);
    } else {
        resharding.shard = shards.back();
        if (shards.size() == 1) {
            return not_resharded("cannot remove shard {} by resharding down, it is the last shard",
                                 resharding.shard.value);
        }
        const auto& going = *placement_of(record, resharding.shard);
        if (change.peer != PeerId() && !going.has(change.peer)) {
            return not_resharded("Peer {} has no replica of shard {}", change.peer.value,
                                 resharding.shard.value);
        }
        if (change.peer == PeerId()) resharding.peer = going.set.primary;
    }
    record.resharding = std::move(resharding);
    enter(record, Stage::kMigrating);
    return true;
}

Result<bool> apply(CollectionRecord& record, const StepResharding& change,
                   const RuleContext& /*context*/) {
    if (!record.resharding || record.resharding->version != change.expected_version) return false;
    const auto before = record.resharding->stage;
    if (!follows(before, change.stage)) return false;
    if (before == Stage::kAborting || before == Stage::kFinished) {
        record.resharding.reset();
        ++record.keys_version;
        return true;
    }
    enter(record, change.stage);
    record.resharding->owner_token = change.owner_token;
    // Who copied before does so no more.
    if (change.stage == Stage::kMigrating) close(record, resharding_targets(record));
    if (change.stage == Stage::kClosing) close(record, resharding_sources(record));
    if (change.stage == Stage::kFinished && !record.resharding->up)
        remove_shard(record, record.resharding->shard);
    return true;
}

Result<bool> apply(CollectionRecord& record, const AbortResharding& change,
                   const RuleContext& /*context*/) {
    if (!record.resharding || record.resharding->over()) {
        return not_resharded("resharding is not in progress for collection {}", change.collection);
    }
    if (record.resharding->stage == Stage::kAborting) return true;
    if (!record.resharding->may_abort()) {
        return not_resharded(
            "can't abort resharding of shard {}: read hash ring has been committed already, "
            "resharding must be completed",
            record.resharding->shard.value);
    }
    give_up(record);
    return true;
}

void reconcile_resharding(CollectionRecord& record) {
    if (!record.resharding || record.resharding->over()) return;
    if (placement_of(record, record.resharding->shard) == nullptr) {
        record.resharding.reset();  // its key was removed
        ++record.keys_version;
        return;
    }
    const bool lost = std::any_of(
        record.shards.begin(), record.shards.end(), [&](const ShardPlacement& placement) {
            return placement.key == record.resharding->key && placement.is_lost();
        });
    if (lost && record.resharding->may_abort()) give_up(record);
}

}  // namespace qdrantd::meta
