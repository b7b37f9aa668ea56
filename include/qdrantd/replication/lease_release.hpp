// SPDX-License-Identifier: Apache-2.0
// What a peer tells once its copy has left the set as applied here: that no read which begins from
// now on is answered by the life that ended. Its members then need not wait for the lease that it
// may still hold. How to use: hand every new set to the copy here first, if one is open; then send
// what release_messages() gives, over any way, with any loss. Thread safety: pure. Errors: none.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/replication/message.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::replication {

/// `before`: the set that was known here so far, empty at the start of a process.
std::vector<Message> release_messages(const ReplicaSet& before, const ReplicaSet& now, PeerId self);
/// The same for one that asks: a copy that began later. Nothing where the copy here may serve.
std::optional<Message> release_message_for(PeerId asking, const ReplicaSet& now, PeerId self);

}  // namespace qdrantd::replication
