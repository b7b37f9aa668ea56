// SPDX-License-Identifier: Apache-2.0
// Splits an operation among the shards that own its points. A filter goes to every shard.
#pragma once

#include <utility>
#include <vector>

#include <qdrantd/collection/hash_ring.hpp>
#include <qdrantd/model/point/write_batch.hpp>

namespace qdrantd::collection {

using RoutedUpdate = std::vector<std::pair<ShardId, model::WriteBatch>>;

/// True if the operation names points by id, so that their owners decide where it goes.
bool names_points(const model::UpdateOperation& operation);

/// Returns the parts in ascending order of shard. A shard that owns none of the points gets no
/// part. Vectors and payloads are moved into the parts.
RoutedUpdate route_update(const HashRing& ring, const std::vector<ShardId>& shards,
                          model::UpdateOperation operation);
/// Like route_update(), for a batch that is routed more than once. The parts share the batch,
/// unless its points must be divided among several shards.
RoutedUpdate route_batch(const HashRing& ring, const std::vector<ShardId>& shards,
                         const model::WriteBatch& batch);

}  // namespace qdrantd::collection
