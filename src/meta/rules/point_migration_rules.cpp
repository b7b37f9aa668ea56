// SPDX-License-Identifier: Apache-2.0
#include "meta/rules/point_migration_rules.hpp"

#include <algorithm>

#include "meta/rules/shard_rules.hpp"

namespace qdrantd::meta {

namespace {

void set_stage(CollectionRecord& record, ShardPlacement& shard, ShardStage stage) {
    shard.stage = stage;
    ++record.keys_version;
}

}  // namespace

ShardPlacement* placement_of(CollectionRecord& record, ShardId shard) {
    const auto found =
        std::find_if(record.shards.begin(), record.shards.end(),
                     [shard](const auto& candidate) { return candidate.shard == shard; });
    return found == record.shards.end() ? nullptr : &*found;
}

void begin_point_migration(CollectionRecord& record, ShardPlacement& target) {
    if (target.stage != ShardStage::kActive) set_stage(record, target, ShardStage::kPartial);
}

void abort_point_migration(CollectionRecord& record, const Transfer& transfer) {
    auto* target = placement_of(record, *transfer.key.to_shard);
    if (target != nullptr && target->stage != ShardStage::kActive)
        set_stage(record, *target, ShardStage::kAbandoned);
}

bool reconcile_point_migration(CollectionRecord& record, const Transfer& transfer) {
    const auto* source = placement_of(record, transfer.key.shard);
    auto* target = placement_of(record, *transfer.key.to_shard);
    if (source == nullptr || target == nullptr || !source->has(transfer.key.from) ||
        target->peers().empty()) {
        abort_point_migration(record, transfer);
        return false;
    }
    // The replica that closed the target is out of sync, so writes must not wait for it any longer.
    if (target->stage == ShardStage::kClosing && !source->set.in_sync(transfer.key.from))
        set_stage(record, *target, ShardStage::kPartial);
    return true;
}

void end_transfers(CollectionRecord& record, const std::function<bool(const Transfer&)>& ended) {
    std::vector<Transfer> remaining;
    for (auto& transfer : std::exchange(record.transfers, {})) {
        if (!ended(transfer)) {
            remaining.push_back(std::move(transfer));
        } else if (transfer.key.to_shard) {
            abort_point_migration(record, transfer);
        }
    }
    record.transfers = std::move(remaining);
}

Result<bool> apply(CollectionRecord& record, const SetShardStage& change,
                   const RuleContext& /*context*/) {
    const auto listed =
        std::find_if(record.transfers.begin(), record.transfers.end(),
                     [&change](const Transfer& candidate) { return candidate.key == change.key; });
    if (listed == record.transfers.end() || !change.key.to_shard) return false;
    auto* source = placement_of(record, change.key.shard);
    auto* target = placement_of(record, *change.key.to_shard);
    if (source == nullptr || target == nullptr || target->stage != change.before) return false;
    if (change.min_keys_version != 0 && change.min_keys_version != source->min_keys_version)
        return false;
    set_stage(record, *target, change.stage);
    if (change.stage == ShardStage::kClosing) source->min_keys_version = record.keys_version;
    if (change.stage == ShardStage::kActive) record.transfers.erase(listed);
    return true;
}

}  // namespace qdrantd::meta
