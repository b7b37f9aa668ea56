// SPDX-License-Identifier: Apache-2.0
// The state that the services of the peer server share: this peer's identity, the handlers, and the
// newest stream of each sender.
// Thread safety: all functions and methods.
// Ownership: borrows the handlers, and each stream while it is registered.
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

/// The current stream of each sender. A new stream cancels the previous one, which may be stuck on
/// a dead connection that has not been detected yet.
class StreamTable {
  public:
    void add(PeerId sender, grpc::CallbackServerContext* context) {
        auto streams = streams_.lock();
        auto& current = (*streams)[sender];
        if (current != nullptr) current->TryCancel();
        current = context;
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
    cluster::PeerCallHandler* calls = nullptr;  // if null, calls are rejected
    StreamTable streams;
    StreamTable call_streams;
};

inline Error bad_input_error(std::string message) {
    return {ErrorCode::kBadInput, std::move(message)};
}
inline Error precondition_failed_error(std::string message) {
    return {ErrorCode::kPreconditionFailed, std::move(message)};
}

Status check_protocol(std::uint32_t protocol);
/// Checks that the caller has a full-access API key. Tokens and read-only keys are not accepted.
Status check_key(const InboundContext& incoming, const grpc::ServerContextBase& context);
/// Checks that the message is addressed to this peer and comes from the same cluster.
Status check_recipient(const InboundContext& incoming, const internal::Address& address);
inline Error caller_removed_error(PeerId peer) {
    return make_error(ErrorCode::kPreconditionFailed, ErrorReason::kCallerRemoved,
                      fmt::format("peer {} was removed from the cluster", peer.value));
}
/// Like check_recipient(), but also rejects a sender that was removed from the cluster.
Status check_address(const InboundContext& incoming, const internal::Address& address);

}  // namespace qdrantd::p2p
