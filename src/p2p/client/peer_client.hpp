// SPDX-License-Identifier: Apache-2.0
// One connection to a peer, which carries a stream of Raft messages and unary calls. This is the
// only part of the consensus client that depends on gRPC. It posts all events to the event loop.
// Thread safety: a client may be used from any thread, and a stream only on the event loop.
// Ownership: streams and calls keep alive what they need. The loop must outlive them, which their
// gate passes ensure.
// Errors: calls fail with kTimeout, kUnavailable or the peer's error.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/consensus/consensus.hpp>
#include <qdrantd/p2p/channels.hpp>
#include <qdrantd/p2p/joining.hpp>
#include <qdrantd/p2p/peer_uri.hpp>

#include "p2p/client/event_loop.hpp"

namespace qdrantd::p2p {

/// The version of the peer protocol. A peer with another version is rejected.
inline constexpr std::uint32_t kProtocolVersion = 2;

struct Route {
    std::uint64_t cluster_id = 0;
    PeerId from, to;
};

/// The callbacks run on the event loop.
class RaftStreamOwner {
  public:
    virtual ~RaftStreamOwner() = default;
    /// The peer has accepted the stream, and the first write may start.
    virtual void on_accepted() = 0;
    /// The previous write has completed, and the next one may start.
    virtual void on_written() = 0;
    /// The stream has ended; no other callback follows. `error` is the first cause.
    virtual void on_ended(Error error) = 0;
};

class RaftMessageStream {
  public:
    virtual ~RaftMessageStream() = default;
    /// REQUIRES: the stream is accepted, no write is in flight, and `messages` is not empty.
    virtual void write(std::vector<raft::Message> messages) = 0;
    /// Queues a snapshot, replacing any that is being sent.
    virtual void start_snapshot(raft::Message message) = 0;
    [[nodiscard]] virtual bool has_snapshot() const = 0;
    /// REQUIRES: the stream is accepted, no write is in flight, and has_snapshot().
    virtual void write_snapshot_part() = 0;
    /// on_ended() follows with this error.
    virtual void cancel(Error reason) = 0;
};

/// The calls in flight of all clients that share the registry.
class CallRegistry;
std::shared_ptr<CallRegistry> make_call_registry();
/// Later calls fail with kUnavailable.
void cancel_all(CallRegistry& registry);

class PeerClient {
  public:
    static std::shared_ptr<PeerClient> make(const PeerUri& uri, const DialOptions& options,
                                            EventLoop& loop,
                                            std::shared_ptr<CallRegistry> registry);
    virtual ~PeerClient() = default;

    /// The stream lives until on_ended() has been called, and then releases the pass.
    virtual std::shared_ptr<RaftMessageStream> open_stream(const Route& route,
                                                           const std::string& own_uri,
                                                           std::shared_ptr<RaftStreamOwner> owner,
                                                           Gate::Pass pass) = 0;

    virtual void join(const JoiningPeer& joiner, bool tls, Deadline deadline,
                      Reply<consensus::JoinResult> reply) = 0;
    virtual void announce(const Route& route, const std::string& uri, Deadline deadline,
                          Reply<bool> reply) = 0;
    virtual void report(const Route& route, Deadline deadline,
                        Reply<consensus::PeerReport> reply) = 0;
    virtual void wait_applied(const Route& route, std::uint64_t index, Deadline deadline,
                              Reply<std::uint64_t> reply) = 0;
};

}  // namespace qdrantd::p2p
