// SPDX-License-Identifier: Apache-2.0
// The gRPC server for other peers (port 6335). It authenticates the sender, checks that the message
// is addressed to this peer, decodes it and passes it to the handler.
// How to use: call start() once this peer's identity is known, and stop() before destroying the
// handlers.
// Thread safety: all methods. The handlers run on gRPC's threads and must not block.
// Ownership: borrows the handlers until stop() has returned.
// Errors: those of net::Listener.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <qdrantd/access/authenticator.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/consensus/consensus.hpp>
#include <qdrantd/net/certificates.hpp>
#include <qdrantd/raft/message.hpp>

namespace qdrantd::p2p {

/// What this peer knows about the sender of a message.
enum class MembershipStatus : std::uint8_t {
    kMember,   // in the address book
    kRemoved,  // a former member; its calls are rejected
    /// Its Raft messages are accepted, because a peer that was down for a long time does not know
    /// the newest members yet and must still be able to follow them.
    kUnknown,
};

class PeerHandler {
  public:
    virtual ~PeerHandler() = default;

    [[nodiscard]] virtual MembershipStatus membership_status(PeerId peer) const = 0;
    /// An unknown peer has opened a stream and reported its URI.
    virtual void on_unknown_peer(PeerId peer, std::string uri) = 0;
    /// A peer has opened a call stream, so it is up.
    virtual void on_peer_heard(PeerId peer) = 0;
    /// Returns false if the inbox is full and the message was dropped.
    virtual bool receive(raft::Message message) = 0;
    virtual void admit(consensus::JoinRequest request, Deadline deadline,
                       Reply<consensus::JoinResult> reply) = 0;
    /// A member has a new address.
    virtual void announce(PeerId peer, std::string uri, Deadline deadline, Reply<bool> reply) = 0;
    /// A member has opened a Raft stream and can be dialled at `uri`, which may differ from its
    /// entry in the address book.
    virtual void on_member_connected(PeerId peer, std::string uri) = 0;
    virtual void report(Deadline deadline, Reply<consensus::PeerReport> reply) = 0;
    virtual void wait_applied(std::uint64_t index, Deadline deadline,
                              Reply<std::uint64_t> reply) = 0;
};

struct ServerOptions {
    std::string host = "0.0.0.0";
    std::uint16_t port = 6335;  // 0 picks a free port
    PeerId self;
    std::uint64_t cluster_id = 0;
    /// The certificates for mutual TLS. Null disables TLS.
    std::shared_ptr<const net::Certificates> certificates;
    /// Callers need an API key with full access. Null disables authentication.
    std::shared_ptr<const access::Authenticator> authenticator;
    /// The largest frame or request. Snapshots arrive in parts of a few hundred kilobytes.
    std::size_t message_bytes = 64U << 20;
    /// The largest snapshot that is reassembled.
    std::size_t snapshot_bytes = 1U << 30;
    int calls_per_connection = 1024;
    /// The idle time before a keepalive ping, and the time allowed for its acknowledgement.
    Duration keepalive_time = std::chrono::seconds(5);
    Duration keepalive_timeout = std::chrono::seconds(3);
    /// Applies to calls that have no earlier deadline.
    Duration call_timeout = std::chrono::seconds(60);
};

class Server {
  public:
    /// If `calls` is null, call streams are rejected.
    static Result<std::unique_ptr<Server>> start(ServerOptions options, PeerHandler& handler,
                                                 cluster::PeerCallHandler* calls = nullptr);
    /// Calls stop().
    virtual ~Server() = default;

    [[nodiscard]] virtual std::uint16_t port() const = 0;
    /// Ends every call and stream. Once it returns, the handlers are no longer called, and late
    /// replies are dropped. Idempotent.
    virtual void stop() = 0;
};

}  // namespace qdrantd::p2p
