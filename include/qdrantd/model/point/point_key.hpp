// SPDX-License-Identifier: Apache-2.0
// The identity of a point within a collection. With custom sharding an id is unique only within its
// shard key, so whatever combines the results of several shards compares both.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/point/shard_key.hpp>

namespace qdrantd::model {

struct PointKey {
    PointId id;
    std::optional<ShardKey> shard_key;  // Absent without custom sharding.

    auto operator<=>(const PointKey&) const = default;
};

/// The identity of a Record or a ScoredPoint.
template <typename Point>
PointKey point_key(const Point& point) {
    return {point.id, point.shard_key};
}

/// A set of points in the form that shards need. Each list is sorted, unique and not empty.
using IdsByShardKey = std::map<std::optional<ShardKey>, std::vector<PointId>>;

/// `points` may contain duplicates.
IdsByShardKey ids_by_shard_key(std::vector<PointKey> points);

/// The seed of a random sample within one shard key. Each key has its own, because equal ids would
/// otherwise be drawn together.
std::uint64_t sample_seed(std::uint64_t seed, const std::optional<ShardKey>& shard_key);

}  // namespace qdrantd::model

template <>
struct std::hash<qdrantd::model::PointKey> {
    std::size_t operator()(const qdrantd::model::PointKey& key) const {
        return key.id.stable_hash() ^
               std::hash<std::optional<qdrantd::model::ShardKey>>()(key.shard_key);
    }
};
