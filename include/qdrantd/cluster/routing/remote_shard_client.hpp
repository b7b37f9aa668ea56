// SPDX-License-Identifier: Apache-2.0
// Makes the client for a shard that this peer does not hold alone. If a single other peer holds the
// shard, the client calls that peer; otherwise it fails with an error that names the holders.
#pragma once

#include <memory>
#include <string>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/routing/remote_shard.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

/// `calls` is borrowed. Outside cluster mode, both `calls` and `applied` are null.
std::shared_ptr<collection::ShardClient> make_remote_shard_client(
    PeerCalls* calls, AppliedIndexGetter applied, const std::string& collection,
    const meta::CollectionRecord& record, const meta::ShardPlacement& placement);

}  // namespace qdrantd::cluster
