// SPDX-License-Identifier: Apache-2.0
// Client for a shard on another peer. Each request is encoded once and sent to that peer's
// ShardRpcHandler; it is never forwarded to a third peer.
// Thread safety: all methods.
// Ownership: borrows `calls`.
// Errors: those of the remote shard; kUnavailable if the peer is unreachable or the connection
// broke, in which case a write may have been applied. usable() fails if the peer is known to be
// down.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>

namespace qdrantd::cluster {

/// Returns the metadata index that this peer has applied, on which a request may depend.
using AppliedIndexGetter = std::function<std::uint64_t()>;

std::shared_ptr<collection::ShardClient> make_remote_shard(PeerCalls& calls, PeerId peer,
                                                           const ShardAddress& address,
                                                           AppliedIndexGetter applied);

}  // namespace qdrantd::cluster
