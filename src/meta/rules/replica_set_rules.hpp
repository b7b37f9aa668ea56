// SPDX-License-Identifier: Apache-2.0
// The metadata's own operations on replica sets, built on replication::apply().
// Invariants: every change advances the set's version.
#pragma once

#include <map>
#include <vector>

#include <qdrantd/meta/shard_placement.hpp>

namespace qdrantd::meta {

using StartTable = std::map<PeerId, replication::ProcessStart>;

/// Returns the latest known process start of `peer`, or 0.
replication::ProcessStart start_of(const StartTable& starts, PeerId peer);

/// Permanently drops the replica on `peer`. If it was the primary, another in-sync replica is
/// promoted. If there is none, the in-sync set becomes empty, the loss counts as a forced
/// promotion, and the remaining replicas stay dead until an operator promotes one or restores a
/// snapshot. Returns false if the replica does not exist.
bool drop_replica_from_set(replication::ReplicaSet& set, PeerId peer, const StartTable& starts);

/// Marks an in-sync replica as dead. Returns false if it is the primary or the last one in sync.
bool remove_member(replication::ReplicaSet& set, PeerId peer);

/// Makes `self` the only replica of the shard. The shard has no active primary until a promotion.
void keep_only_replica(replication::ReplicaSet& set, PeerId self);

/// Clears the primary's process start, so that no replica acts as primary until a promotion.
void depose(replication::ReplicaSet& set);

/// Returns the first epoch of a cluster that `survivor` re-initializes after epoch `last`. It is
/// above any that the former peers can reach by increments, and far from another survivor's choice.
Epoch first_epoch_after_reinit(Epoch last, PeerId survivor);

/// Returns an id above all those in `shards`, and at least 1.
std::uint32_t next_shard_after(const std::vector<ShardPlacement>& shards);

}  // namespace qdrantd::meta
