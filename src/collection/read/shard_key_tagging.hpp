// SPDX-License-Identifier: Apache-2.0
// Names the shard key of the points in a shard's answer: shards do not know their keys. Thread
// safety: pure functions.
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

/// `part`, given points that name `key`, which is null without custom sharding.
template <typename T>
Reply<T> tag_with_shard_key(const model::ShardKey* key, Reply<T> part) {
    if (key == nullptr) return part;
    return [key = *key, part = std::move(part)](Result<T> answer) mutable {
        if (answer.ok()) set_shard_key(*answer, key);
        part(std::move(answer));
    };
}

}  // namespace qdrantd::collection
