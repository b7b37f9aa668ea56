// SPDX-License-Identifier: Apache-2.0
// What answers for a shard that this peer does not serve alone: the one other peer that has it, or
// a refusal that names who has it.
// Thread safety: pure.
#pragma once

#include <memory>
#include <string>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/routing/remote_shard.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

/// `calls` is borrowed; null where no other peer can be asked, and then `applied` is, too.
std::shared_ptr<collection::ShardClient> make_remote_shard_client(PeerCalls* calls, AppliedIndexGetter applied,
                                                         const std::string& collection,
                                                         const meta::CollectionRecord& record,
                                                         const meta::ShardPlacement& placement);

}  // namespace qdrantd::cluster
