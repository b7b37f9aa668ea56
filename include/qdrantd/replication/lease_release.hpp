// SPDX-License-Identifier: Apache-2.0
// Early release of a serving lease. Once a peer has applied the removal of its replica, it
// announces that the ended incarnation serves no further reads, so the in-sync replicas need not
// wait for the lease to expire. Pass each new replica set to the local replica first (if it is
// open), then send the result of release_messages(). Delivery is best effort.
// Thread safety: pure functions.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/replication/message.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::replication {

/// `before` is the previously known replica set, which is empty after a restart.
std::vector<Message> release_messages(const ReplicaSet& before, const ReplicaSet& current,
                                      PeerId self);
/// Returns the release for a replica that started later and requests it, or nullopt if the local
/// replica may still serve.
std::optional<Message> release_message_for(PeerId requester, const ReplicaSet& current,
                                           PeerId self);

}  // namespace qdrantd::replication
