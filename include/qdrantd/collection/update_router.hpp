// SPDX-License-Identifier: Apache-2.0
// Splits an operation among the shards that own its points. A filter goes to every shard.
// Thread safety: pure functions.
// Ownership: vectors and payloads are moved into the parts.
#pragma once

#include <utility>
#include <vector>

#include <qdrantd/collection/hash_ring.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::collection {

using RoutedUpdate = std::vector<std::pair<ShardId, model::UpdateOperation>>;

/// Returns the parts in ascending order of shard. A shard that owns none of the points gets no
/// part.
RoutedUpdate route_update(const HashRing& ring, const std::vector<ShardId>& shards,
                          model::UpdateOperation operation);

}  // namespace qdrantd::collection
