// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/collection/hash_ring.hpp>

namespace qdrantd::cluster {

meta::CollectionPtr find_collection(const meta::State& state, const GlobalShardId& shard) {
    for (const auto& [name, record] : state.collections()) {
        if (record->uid == shard.uid && record->incarnation == shard.incarnation) return record;
    }
    return nullptr;
}

const meta::ShardPlacement* find_placement(const meta::CollectionRecord& record, ShardId shard) {
    const auto found =
        std::find_if(record.shards.begin(), record.shards.end(),
                     [shard](const auto& placement) { return placement.shard == shard; });
    return found == record.shards.end() ? nullptr : &*found;
}

std::vector<ShardId> serving_ring(const meta::CollectionRecord& record, ShardId shard) {
    std::vector<ShardId> ring;
    const auto* placement = find_placement(record, shard);
    if (placement == nullptr) return ring;
    const auto& change = record.resharding;
    for (const auto& other : record.shards) {
        const bool excluded = change && change->excludes_shard() && change->shard == other.shard;
        if (other.key == placement->key && !excluded) ring.push_back(other.shard);
    }
    return ring;
}

bool has_had_replica(const meta::CollectionRecord& record, PeerId peer) {
    return std::any_of(record.shards.begin(), record.shards.end(), [peer](const auto& placement) {
        return placement.set.replicas.size() > 1 && placement.set.find(peer) != nullptr;
    });
}

bool allows_writes_without_quorum(const meta::CollectionRecord& record, std::size_t members) {
    const auto& params = record.config.params;
    const auto fewest_unreachable = members - members / 2;
    return params.write_consistency_factor <= 1 && fewest_unreachable < params.replication_factor;
}

bool is_superseded(const meta::CollectionRecord& record, ShardId shard,
                   const replication::DivergenceMarker& divergence) {
    const auto* placement = find_placement(record, shard);
    return placement != nullptr && placement->set.forced_promotions > divergence.forced_promotions;
}

Result<shard::PointRouter> route_unmerged(const meta::CollectionRecord& record, ShardId shard,
                                          const std::vector<ShardId>& written_ring) {
    if (written_ring.empty()) {
        if (find_placement(record, shard) != nullptr)
            return shard::PointRouter([shard](const model::PointId&) { return shard; });
        return Error{ErrorCode::kPreconditionFailed,
                     fmt::format("shard {} no longer exists, and its marker file does not say "
                                 "which shards took over its points",
                                 shard.value)};
    }
    // Resharding never removes the first shard of a key, so that one identifies the key.
    const auto first = *std::min_element(written_ring.begin(), written_ring.end());
    const auto* placement = find_placement(record, first);
    if (placement == nullptr) return Error{ErrorCode::kNotFound, "the shard key was deleted"};
    const auto& change = record.resharding;
    if (change && change->blocks_writes() && change->key == placement->key)
        return Error{ErrorCode::kUnavailable, "resharding is switching to the new shards"};
    return shard::PointRouter([shard, before = collection::HashRing(written_ring),
                               current = collection::HashRing(serving_ring(record, first))](
                                  const model::PointId& id) -> std::optional<ShardId> {
        if (before.owner(id) != shard) return std::nullopt;
        return current.owner(id);
    });
}

}  // namespace qdrantd::cluster
