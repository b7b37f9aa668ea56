// SPDX-License-Identifier: Apache-2.0
// The door for other peers (port 6335). It checks who speaks and whether this peer is meant,
// decodes, and hands over to the handler; it decides nothing.
// How to use: start() once the identity of this peer is known; stop() before the handler goes.
// Thread safety: all methods. The handlers are called on gRPC's threads and must not block.
// Ownership: borrows the handlers until stop() has returned.
// Errors: those of net::Listener when nobody can listen there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <qdrantd/access/authenticator.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/consensus/consensus.hpp>
#include <qdrantd/net/certificates.hpp>
#include <qdrantd/raft/message.hpp>

namespace qdrantd::p2p {

/// What this peer knows about the sender of a message.
enum class MembershipStatus : std::uint8_t {
    kMember,   // in the address book
    kRemoved,  // was once; everything it says is refused
    /// Never heard of. Its Raft messages are taken, since a peer that was away for long does not
    /// know its newest fellow members yet and must still follow them.
    kUnknown,
};

class PeerHandler {
  public:
    virtual ~PeerHandler() = default;

    [[nodiscard]] virtual MembershipStatus membership_status(PeerId peer) const = 0;
    /// An unknown peer opened a stream and says where it can be dialled.
    virtual void on_unknown_peer(PeerId peer, std::string uri) = 0;
    /// A peer has opened a stream of calls, so it can be reached, too.
    virtual void on_peer_heard(PeerId peer) = 0;
    /// False: the inbox is full and the message is lost.
    virtual bool receive(raft::Message message) = 0;
    virtual void admit(consensus::JoinRequest request, Deadline deadline,
                       Reply<consensus::JoinResult> reply) = 0;
    /// A member has a new address.
    virtual void announce(PeerId peer, std::string uri, Deadline deadline, Reply<bool> reply) = 0;
    /// A member whose address was composed from a call calls from `uri` now.
    virtual void on_inferred_uri_changed(PeerId peer, std::string uri) = 0;
    virtual void report(Deadline deadline, Reply<consensus::PeerReport> reply) = 0;
    virtual void wait_applied(std::uint64_t index, Deadline deadline,
                              Reply<std::uint64_t> reply) = 0;
};

struct ServerOptions {
    std::string host = "0.0.0.0";
    std::uint16_t port = 6335;  // 0: any free one
    PeerId self;
    std::uint64_t cluster_id = 0;
    /// Both sides show one; null: no TLS.
    std::shared_ptr<const net::Certificates> certificates;
    /// Whoever calls must have one that may do everything; null: nobody is asked.
    std::shared_ptr<const access::Authenticator> authenticator;
    /// Largest frame or request. Snapshots come in parts of a few hundred kilobytes.
    std::size_t message_bytes = 64U << 20;
    /// Largest snapshot that is put together.
    std::size_t snapshot_bytes = 1U << 30;
    int calls_per_connection = 1024;
    /// Silence after which a connection is asked for a sign of life, and the time to give one.
    Duration keepalive_time = std::chrono::seconds(5);
    Duration keepalive_timeout = std::chrono::seconds(3);
    /// For calls whose caller names no earlier deadline.
    Duration call_timeout = std::chrono::seconds(60);
};

class Server {
  public:
    /// Without `calls` none are taken.
    static Result<std::unique_ptr<Server>> start(ServerOptions options, PeerHandler& handler,
                                                 cluster::PeerCallHandler* calls = nullptr);
    /// Stops.
    virtual ~Server() = default;

    [[nodiscard]] virtual std::uint16_t port() const = 0;
    /// Ends every call and stream; the handler is not called any more when it returns. Answers that
    /// come later are dropped. May be called more than once.
    virtual void stop() = 0;
};

}  // namespace qdrantd::p2p
