// SPDX-License-Identifier: Apache-2.0
// The network as the consensus floor needs it: to each peer one long-lived stream of Raft messages
// behind a bounded queue, and calls with deadlines.
// How to use: make(); hand to Consensus::open(); set_identity() before messages shall leave;
// stop() after Consensus::stop(). A broken stream is opened again by itself with a jittered pause
// (100 ms doubling to 2 s); what was queued or is sent meanwhile is lost, counted and reported.
// Thread safety: all methods; none but stop() blocks. Replies and reports come on its own thread.
// Ownership: owns its thread and connections.
// Errors: of calls kNotFound (no such peer), kTimeout, kUnavailable, and what the peer answered.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/consensus/meta_store.hpp>
#include <qdrantd/consensus/transport.hpp>
#include <qdrantd/net/certificates.hpp>

namespace qdrantd::p2p {

/// How a peer is dialled.
struct DialOptions {
    /// Both sides show one; null: no TLS.
    std::shared_ptr<const net::Certificates> certificates;
    std::string api_key;  // sent with every call; empty: none
    Duration connection_timeout = std::chrono::seconds(2);
    /// Silence after which a connection is asked for a sign of life, and the time to give one.
    Duration keepalive_time = std::chrono::seconds(3);
    Duration keepalive_timeout = std::chrono::seconds(2);
    std::size_t message_bytes = 64U << 20;  // largest answer
    /// The address of this peer was never given, but composed by the member that took it in.
    bool uri_is_inferred = false;
};

struct ChannelsOptions {
    DialOptions dial;
    /// For each peer: waiting messages. Past either the newest is dropped.
    std::size_t queue_messages = 256;
    std::size_t queue_bytes = 64U << 20;
    /// Largest message other than a snapshot, and largest snapshot. Larger ones are dropped.
    std::size_t message_bytes = 32U << 20;
    std::size_t snapshot_bytes = 1U << 30;
    Duration backoff_min = std::chrono::milliseconds(100);
    Duration backoff_max = std::chrono::seconds(2);
    /// Longest time of a call, and calls under way.
    Duration call_timeout = std::chrono::seconds(60);
    std::size_t calls_max = 1024;
    std::uint64_t seed = 0;  // of the jitter
    /// Messages to this peer were lost.
    std::function<void(PeerId)> unreachable = [](PeerId) {};
    /// The port of this peer refuses connections.
    std::function<void(PeerId)> on_connection_refused = [](PeerId) {};
    /// A connection to this peer is open.
    std::function<void(PeerId)> on_connected = [](PeerId) {};
};

class Channels : public consensus::Transport {
  public:
    static std::unique_ptr<Channels> make(ChannelsOptions options);
    /// Stops.
    ~Channels() override = default;

    /// Who this peer is. Nothing is sent before.
    virtual void set_identity(const consensus::Identity& self) = 0;
    /// A peer that is not in the address book yet, met by its own call; forgotten when the book
    /// names it. At most 64 are kept.
    virtual void introduce(PeerId peer, const std::string& uri) = 0;
    /// A member says by its own call that it has moved: it is dialled there until the book names
    /// another address. So it is reached also while there is no majority to change the book.
    virtual void redirect(PeerId peer, const std::string& uri) = 0;
    /// Calls to members; valid as long as this. Each has a stream of its own for them.
    virtual cluster::PeerCalls& peer_calls() = 0;
    /// The peer is there, as its own call tells: it is dialled now, not after a pause.
    virtual void wake(PeerId peer) = 0;
    /// Cancels what is under way and answers all callers. May be called more than once.
    virtual void stop() = 0;
};

}  // namespace qdrantd::p2p
