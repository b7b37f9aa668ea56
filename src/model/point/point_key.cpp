// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/point/point_key.hpp>

#include <algorithm>

#include <qdrantd/base/checksum.hpp>

namespace qdrantd::model {

IdsByShardKey ids_by_shard_key(std::vector<PointKey> points) {
    IdsByShardKey by_key;
    for (auto& point : points)
        by_key[std::move(point.shard_key)].push_back(point.id);
    for (auto& [key, ids] : by_key) {
        std::sort(ids.begin(), ids.end());
        ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    }
    return by_key;
}

std::uint64_t sample_seed(std::uint64_t seed, const std::optional<ShardKey>& shard_key) {
    return shard_key ? checksum64(to_string(*shard_key), seed) : seed;
}

}  // namespace qdrantd::model
