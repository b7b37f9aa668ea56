// SPDX-License-Identifier: Apache-2.0
// The shard that another peer has on its disk: each request is encoded once and asked there, where
// a ShardRpcHandler answers. How to use: as any ShardClient; it never routes on to a third peer.
// Thread safety: all methods. Ownership: borrows the calls. Errors: those of the shard there;
// kUnavailable where the peer cannot be reached or broke off, after which a write may have been
// made; usable() where its process is known to be gone.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>

namespace qdrantd::cluster {

/// The index up to which the metadata is applied here: what is asked for may rest on it.
using AppliedIndexGetter = std::function<std::uint64_t()>;

std::shared_ptr<collection::ShardClient> make_remote_shard(PeerCalls& calls, PeerId peer,
                                                           const ShardAddress& address,
                                                           AppliedIndexGetter applied);

}  // namespace qdrantd::cluster
