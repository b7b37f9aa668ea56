// SPDX-License-Identifier: Apache-2.0
// One connection to one address of a peer: a stream of Raft messages, and calls. The only place of
// the client side that knows gRPC; what it learns is posted to the loop.
// How to use: make(), then from any thread; a stream's methods from the loop only.
// Ownership: streams and calls keep alive what they need; the loop must outlive them, which the
// passes tell. Errors: of calls kTimeout, kUnavailable, and what the peer answered.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/consensus/consensus.hpp>
#include <qdrantd/p2p/channels.hpp>
#include <qdrantd/p2p/joining.hpp>
#include <qdrantd/p2p/peer_uri.hpp>

#include "p2p/client/event_loop.hpp"

namespace qdrantd::p2p {

/// Of the conversation between peers; a peer with another one is refused.
inline constexpr std::uint32_t kProtocolVersion = 2;

struct Route {
    std::uint64_t cluster_id = 0;
    PeerId from, to;
};

/// Told on the loop.
class RaftStreamOwner {
  public:
    virtual ~RaftStreamOwner() = default;
    /// The peer took the stream; the first write may come.
    virtual void on_accepted() = 0;
    /// The last write is on its way; the next may come.
    virtual void on_written() = 0;
    /// The stream is gone; the last call. Of several reasons the first.
    virtual void on_ended(Error error) = 0;
};

class RaftMessageStream {
  public:
    virtual ~RaftMessageStream() = default;
    /// REQUIRES: accepted, no write under way, not empty.
    virtual void write(std::vector<raft::Message> messages) = 0;
    /// Queues a snapshot in place of the one that is under way.
    virtual void start_snapshot(raft::Message message) = 0;
    [[nodiscard]] virtual bool has_snapshot() const = 0;
    /// REQUIRES: accepted, no write under way, has_snapshot().
    virtual void write_snapshot_part() = 0;
    /// on_ended() follows with this error.
    virtual void cancel(Error why) = 0;
};

/// The calls under way of all clients that share it.
class CallRegistry;
std::shared_ptr<CallRegistry> make_call_registry();
/// Calls made later are refused with kUnavailable.
void cancel_all(CallRegistry& registry);

class PeerClient {
  public:
    static std::shared_ptr<PeerClient> make(const PeerUri& uri, const DialOptions& options,
                                            EventLoop& loop,
                                            std::shared_ptr<CallRegistry> registry);
    virtual ~PeerClient() = default;

    /// The stream lives until on_ended() was called; the pass is returned then.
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
