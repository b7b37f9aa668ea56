// SPDX-License-Identifier: Apache-2.0
// Adds the shard key to the points in a shard's response, because shards do not know their keys.
#pragma once

#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::collection {

template <typename Points>
void set_shard_key(Points* points, const model::ShardKey& key) {
    if (points == nullptr) return;
    for (auto& point : *points)
        point.shard_key = key;
}

/// Wraps `part` so that the points it receives carry `key`, which is null without custom sharding.
inline Reply<ShardResponse> tag_with_shard_key(const model::ShardKey* key,
                                               Reply<ShardResponse> part) {
    if (key == nullptr) return part;
    return [key = *key, part = std::move(part)](Result<ShardResponse> result) mutable {
        auto* response = result.ok() ? &*result : nullptr;
        set_shard_key(std::get_if<std::vector<model::ScoredPoint>>(response), key);
        set_shard_key(std::get_if<std::vector<model::Record>>(response), key);
        if (auto* page = std::get_if<model::ScrollPage>(response))
            set_shard_key(&page->points, key);
        part(std::move(result));
    };
}

}  // namespace qdrantd::collection
