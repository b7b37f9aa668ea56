// SPDX-License-Identifier: Apache-2.0
// The transport of the consensus layer: one long-lived stream of Raft messages per peer, behind a
// bounded queue, and calls with deadlines. A broken stream reconnects with jittered exponential
// backoff (100 ms to 2 s). Messages that are queued or sent in the meantime are dropped, counted
// and reported.
// How to use: call make() and pass the result to Consensus::open(). Call set_identity() to start
// sending, and stop() after Consensus::stop().
// Thread safety: all methods; only stop() blocks. Replies and callbacks run on its own thread.
// Ownership: owns its thread and connections.
// Errors: calls fail with kNotFound (unknown peer), kTimeout, kUnavailable or the peer's error.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/consensus/meta_store.hpp>
#include <qdrantd/consensus/transport.hpp>
#include <qdrantd/net/certificates.hpp>

namespace qdrantd::p2p {

/// How a peer is dialled.
struct DialOptions {
    /// The certificates for mutual TLS. Null disables TLS.
    std::shared_ptr<const net::Certificates> certificates;
    std::string api_key;  // sent with every call unless it is empty
    Duration connection_timeout = std::chrono::seconds(2);
    /// The idle time before a keepalive ping, and the time allowed for its acknowledgement.
    Duration keepalive_time = std::chrono::seconds(3);
    Duration keepalive_timeout = std::chrono::seconds(2);
    std::size_t message_bytes = 64U << 20;  // the largest response
    /// This peer has no configured URI. The member that admitted it inferred one from its address.
    bool uri_is_inferred = false;
};

struct ChannelsOptions {
    DialOptions dial;
    /// The limits of each peer's send queue. A message that would exceed either is dropped.
    std::size_t queue_messages = 256;
    std::size_t queue_bytes = 64U << 20;
    /// Largest message other than a snapshot, and largest snapshot. Larger ones are dropped.
    std::size_t message_bytes = 32U << 20;
    std::size_t snapshot_bytes = 1U << 30;
    Duration backoff_min = std::chrono::milliseconds(100);
    Duration backoff_max = std::chrono::seconds(2);
    /// The maximum duration of a call, and the maximum number of calls in flight.
    Duration call_timeout = std::chrono::seconds(60);
    std::size_t calls_max = 1024;
    std::uint64_t seed = 0;  // seeds the backoff jitter
    /// Called when messages to a peer were lost.
    std::function<void(PeerId)> unreachable = [](PeerId) {};
    /// Called when a peer's port refuses a connection.
    std::function<void(PeerId)> on_connection_refused = [](PeerId) {};
    /// Called when a connection to a peer has been established.
    std::function<void(PeerId)> on_connected = [](PeerId) {};
};

class Channels : public consensus::Transport {
  public:
    static std::unique_ptr<Channels> make(ChannelsOptions options);
    /// Calls stop().
    ~Channels() override = default;

    /// Sets this peer's identity. Nothing is sent until it is known.
    virtual void set_identity(const consensus::Identity& self) = 0;
    /// Registers the address of a peer that called us but is not in the address book yet. The
    /// address book overrides it later. At most 64 such peers are kept.
    virtual void introduce(PeerId peer, const std::string& uri) = 0;
    /// Dials a member at the new URI that it announced, until its entry in the address book
    /// changes. The member is thus reachable even while there is no quorum to update the address
    /// book.
    virtual void redirect(PeerId peer, const std::string& uri) = 0;
    /// The interface for calls to members, which use a separate stream per peer. It is valid for
    /// the lifetime of this object.
    virtual cluster::PeerCalls& peer_calls() = 0;
    /// Dials the peer immediately, skipping any backoff, because it is known to be up.
    virtual void reconnect_now(PeerId peer) = 0;
    /// Cancels everything in flight and replies to all callers. Idempotent.
    virtual void stop() = 0;
};

}  // namespace qdrantd::p2p
