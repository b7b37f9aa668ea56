// SPDX-License-Identifier: Apache-2.0
// Assigns points to shards with a consistent hash ring (Karger et al., 1997) that has 256 tokens
// per shard. The ring is part of the data layout, so it is identical on every peer and in every
// version.
// Thread safety: immutable after construction.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/point/point_id.hpp>

namespace qdrantd::collection {

class HashRing {
  public:
    /// REQUIRES: `shards` is not empty and has no duplicates.
    explicit HashRing(const std::vector<ShardId>& shards);

    [[nodiscard]] ShardId owner(const model::PointId& id) const;
    /// Returns a condition that matches the points of `shard`, or none if it is not on the ring.
    [[nodiscard]] model::HashRangesCondition hash_ranges_of(ShardId shard) const;

  private:
    // Sorted by token. Empty if there is only one shard.
    std::vector<std::pair<std::uint64_t, ShardId>> tokens_;
    ShardId only_;
};

}  // namespace qdrantd::collection
