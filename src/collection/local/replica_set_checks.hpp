// SPDX-License-Identifier: Apache-2.0
// What a shard's replica set implies for opening and evicting its local replica.
// Thread safety: pure functions.
#pragma once

#include <qdrantd/shard/shard.hpp>

namespace qdrantd::collection {

/// A replica that is not in sync may start empty, because the other replicas have all the data.
inline bool may_begin_empty(const shard::ReplicationOptions& replication) {
    const auto* replica = replication.set.find(replication.self);
    if (replica == nullptr || replica->in_sync) return false;
    return replica->is_catching_up() || replica->incarnation == replication::Incarnation(1);
}

/// True if another in-sync replica has whatever this one may have lost.
inline bool has_in_sync_peer(const shard::ReplicationOptions& replication) {
    const auto& set = replication.set;
    return set.in_sync_count() > (set.in_sync(replication.self) ? 1U : 0U);
}

/// True if this is the shard's only replica and became primary in the process start `start`.
inline bool is_sole_primary(const shard::ReplicationOptions& current,
                            replication::ProcessStart start) {
    const auto& set = current.set;
    return set.replicas.size() == 1 && set.in_sync(current.self) && set.primary == current.self &&
           set.primary_start == start;
}

}  // namespace qdrantd::collection
