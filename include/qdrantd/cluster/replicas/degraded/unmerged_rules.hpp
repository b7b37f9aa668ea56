// SPDX-License-Identifier: Apache-2.0
// Derives from the metadata which peers can have acknowledged writes without quorum, and which
// shard must receive those writes; see docs/operations/consistency.md.
// Thread safety: pure functions.
// Ownership: returned pointers point into the arguments.
#pragma once

#include <cstddef>
#include <vector>

#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/meta/state.hpp>
#include <qdrantd/shard/unmerged_writes.hpp>

namespace qdrantd::cluster {

/// These return null if the collection or the shard does not exist.
[[nodiscard]] meta::CollectionPtr find_collection(const meta::State& state,
                                                  const GlobalShardId& shard);
[[nodiscard]] const meta::ShardPlacement* find_placement(const meta::CollectionRecord& record,
                                                         ShardId shard);

/// The shards on the hash ring that serves the shard key of `shard` now. A shard that resharding is
/// filling, or has emptied, is not on it. Empty if the shard does not exist.
[[nodiscard]] std::vector<ShardId> serving_ring(const meta::CollectionRecord& record,
                                                ShardId shard);

/// Whether `peer` has or had a replica of a replicated shard of the collection.
[[nodiscard]] bool has_had_replica(const meta::CollectionRecord& record, PeerId peer);

/// Whether the collection's settings let a minority of `members` peers accept writes. This is the
/// condition of choose_degraded_primary() for the largest possible minority.
[[nodiscard]] bool allows_writes_without_quorum(const meta::CollectionRecord& record,
                                                std::size_t members);

/// Whether a forced promotion or a snapshot recovery replaced the shard's state after `divergence`.
[[nodiscard]] bool is_superseded(const meta::CollectionRecord& record, ShardId shard,
                                 const replication::DivergenceMarker& divergence);

/// Routes each unmerged write of `shard` to the shard that owns its id now. `written_ring` is the
/// ring at the time of the writes: a point that `shard` did not own then was a temporary duplicate
/// made by resharding, and is left out. If the ring is unknown (empty), the writes stay in `shard`.
/// Errors: kNotFound if the shard key was deleted; kUnavailable while resharding switches rings;
/// kPreconditionFailed if the shard is gone and the ring is unknown.
Result<shard::PointRouter> route_unmerged(const meta::CollectionRecord& record, ShardId shard,
                                          const std::vector<ShardId>& written_ring);

}  // namespace qdrantd::cluster
