// SPDX-License-Identifier: Apache-2.0
// What the metadata does to the replica sets of shards, on top of the one rule of the replication
// module. Thread safety: pure functions. Invariant: every change moves the version of a set.
#pragma once

#include <map>
#include <vector>

#include <qdrantd/meta/shard_placement.hpp>

namespace qdrantd::meta {

using StartTable = std::map<PeerId, replication::ProcessStart>;

/// The start of the newest process of `peer`; 0 when none is known.
replication::ProcessStart start_of(const StartTable& starts, PeerId peer);

/// Takes the copy of `peer` out for good. The reign goes to another member. Where there is none the
/// set is empty from then on and counts the loss; the copies that are left are dead until an
/// operator promotes one or a snapshot is restored. False when there is no such copy.
bool drop_replica_from_set(replication::ReplicaSet& set, PeerId peer, const StartTable& starts);

/// Takes a member out of the set and leaves its copy dead. False where it reigns or is the last.
bool remove_member(replication::ReplicaSet& set, PeerId peer);

/// The set of a shard that is on `self` alone, whoever had it before; nobody reigns.
void keep_only_replica(replication::ReplicaSet& set, PeerId self);

/// Nobody reigns until a promotion: the process that does is not known.
void depose(replication::ReplicaSet& set);

/// Where epochs go on when `survivor` begins a cluster anew after `last`: above what the others may
/// have given without its knowledge, one by one, and apart from where another survivor goes on.
Epoch first_epoch_after_reinit(Epoch last, PeerId survivor);

/// Above all numbers of `shards`, and at least 1.
std::uint32_t next_shard_after(const std::vector<ShardPlacement>& shards);

}  // namespace qdrantd::meta
