// SPDX-License-Identifier: Apache-2.0
// What all services of the door for other peers share: who it is, whom it hears, and which stream
// of a sender is the newest. Thread safety: all functions and methods. Ownership: borrows the
// handlers; streams are borrowed while they are listed.
#pragma once

#include <map>

#include <fmt/core.h>
#include <grpcpp/server_context.h>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/p2p/server.hpp>

#include "internal/peers.pb.h"
#include "p2p/call_limits.hpp"

namespace qdrantd::p2p {

/// The stream of each sender. A newer one takes the place of the one before, which may hang on a
/// connection that nobody has found dead yet.
class StreamTable {
  public:
    void add(PeerId sender, grpc::CallbackServerContext* context) {
        auto streams = streams_.lock();
        auto& place = (*streams)[sender];
        if (place != nullptr) place->TryCancel();
        place = context;
    }
    void remove(PeerId sender, grpc::CallbackServerContext* context) {
        auto streams = streams_.lock();
        const auto found = streams->find(sender);
        if (found != streams->end() && found->second == context) streams->erase(found);
    }

  private:
    Guarded<std::map<PeerId, grpc::CallbackServerContext*>> streams_;
};

struct InboundContext {
    const ServerOptions options;
    PeerHandler& handler;
    cluster::PeerCallHandler* calls = nullptr;  // null: calls are refused
    StreamTable streams;
    StreamTable call_streams;
};

inline Error bad_input_error(std::string why) { return {ErrorCode::kBadInput, std::move(why)}; }
inline Error refused(std::string why) { return {ErrorCode::kPreconditionFailed, std::move(why)}; }

Status check_protocol(std::uint32_t protocol);
/// Whether the caller has a key that peers have. Tokens and keys for reading are none.
Status check_key(const InboundContext& incoming, const grpc::ServerContextBase& context);
/// Whether this peer is meant, by one of its cluster.
Status check_recipient(const InboundContext& incoming, const internal::Address& address);
inline Error caller_removed_error(PeerId peer) {
    return make_error(ErrorCode::kPreconditionFailed, ErrorReason::kCallerRemoved,
                      fmt::format("peer {} was removed from the cluster", peer.value));
}
/// The same, and by one that was not removed.
Status check_address(const InboundContext& incoming, const internal::Address& address);

}  // namespace qdrantd::p2p
