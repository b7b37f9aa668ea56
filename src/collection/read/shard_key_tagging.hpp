// SPDX-License-Identifier: Apache-2.0
// Adds the shard key to the points in a shard's response, because shards do not know their keys.
// Thread safety: pure functions.
#pragma once

#include <utility>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/model/query/query.hpp>

namespace qdrantd::collection {

inline void set_shard_key(std::vector<model::Record>& records, const model::ShardKey& key) {
    for (auto& record : records)
        record.shard_key = key;
}
inline void set_shard_key(std::vector<model::ScoredPoint>& hits, const model::ShardKey& key) {
    for (auto& hit : hits)
        hit.shard_key = key;
}
inline void set_shard_key(model::ScrollPage& page, const model::ShardKey& key) {
    set_shard_key(page.points, key);
}

/// Wraps `part` so that the points it receives carry `key`, which is null without custom sharding.
template <typename T>
Reply<T> tag_with_shard_key(const model::ShardKey* key, Reply<T> part) {
    if (key == nullptr) return part;
    return [key = *key, part = std::move(part)](Result<T> response) mutable {
        if (response.ok()) set_shard_key(*response, key);
        part(std::move(response));
    };
}

}  // namespace qdrantd::collection
