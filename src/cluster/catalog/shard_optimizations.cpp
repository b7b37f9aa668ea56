// SPDX-License-Identifier: Apache-2.0
// The operations of ReplicatedCollections that report indexing progress and memory usage.
#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>

#include "cluster/catalog/replicated_collections.hpp"

namespace qdrantd::cluster {

namespace {

/// The UUID is derived from the incarnation and the shard number, so that it is stable.
model::PointId uuid_of_shard(std::uint64_t incarnation, ShardId shard) {
    std::array<std::uint8_t, 16> bytes{};
    for (std::size_t i = 0; i < 8; ++i)
        bytes[i] = static_cast<std::uint8_t>(incarnation >> (56 - 8 * i));
    for (std::size_t i = 0; i < 4; ++i)
        bytes[12 + i] = static_cast<std::uint8_t>(shard.value >> (24 - 8 * i));
    return model::PointId::uuid(bytes);
}

}  // namespace

void ReplicatedCollections::shard_optimizations(std::string name, Deadline deadline,
                                                Reply<std::vector<ShardOptimizationInfo>> reply) {
    const auto target = deps_.registry->find(name);
    const auto record = deps_.log->published()->state.collection(deps_.registry->resolve(name));
    if (!target.ok() || !record) {
        return reply(
            Error{ErrorCode::kNotFound, fmt::format("Collection `{}` doesn't exist!", name)});
    }
    const auto local_ids = (*target)->local_shards();
    auto gather = Gather<ShardOptimizationInfo>::make(local_ids.size(), std::move(reply));
    std::size_t part_index = 0;
    for (const auto shard : local_ids) {
        auto part = gather->part(part_index++);
        const auto id = uuid_of_shard(record->incarnation, shard);
        const auto replica = (*target)->here(shard);
        if (!replica) {  // the shard has just been moved away
            part(ShardOptimizationInfo{id, shard});
            continue;
        }
        replica->info({deadline}, [id, shard, replica, part = std::move(part)](
                                      const Result<shard::ShardInfo>& info) mutable {
            if (!info.ok()) return part(info.error());
            part(ShardOptimizationInfo{id, shard, *info});
        });
    }
}

void ReplicatedCollections::memory(std::string name, Deadline deadline,
                                   Reply<model::MemoryReport> reply) {
    const auto target = deps_.registry->find(name);
    if (!target.ok()) return reply(target.error());
    (*target)->local_memory_usage(deadline, std::move(reply));
}

}  // namespace qdrantd::cluster
