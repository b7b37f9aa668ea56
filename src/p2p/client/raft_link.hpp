// SPDX-License-Identifier: Apache-2.0
// Sends Raft messages to one peer at one address: a bounded queue, the stream that drains it, and
// the backoff between connection attempts. A failed link reconnects by itself, so that its failure
// clears soon after the peer is back. A link that has never had a message stays idle until dial().
//
//   idle --message--> connecting --accepted--> open
//     connecting, open --stream ended--> backoff --timer--> connecting
//
// Thread safety: call push() and failure() from any thread, and the rest on the event loop.
// Ownership: kept alive by its owner, its stream and its timers.
// Errors: counted in failure().
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/consensus/transport.hpp>

#include "p2p/client/outage_tracker.hpp"
#include "p2p/client/peer_client.hpp"

namespace qdrantd::p2p {

/// The state that all links share.
struct LinkContext {
    const ChannelsOptions& options;
    EventLoop& loop;
    Gate& gate;
    std::shared_ptr<CallRegistry> calls;
    Random& random;                 // on the loop
    consensus::Identity& identity;  // on the loop

    /// The delay after `failures` consecutive failures: capped exponential backoff with jitter.
    /// Call it on the event loop.
    [[nodiscard]] Duration backoff_after(unsigned failures) const;
};

class RaftLink final : public RaftStreamOwner, public std::enable_shared_from_this<RaftLink> {
  public:
    /// `on_connected` runs on the event loop each time the peer accepts a stream.
    RaftLink(LinkContext context, PeerId peer, PeerUri uri, std::function<void()> on_connected);

    /// Queues or drops the message. Never blocks.
    void push(raft::Message message);
    [[nodiscard]] std::optional<consensus::SendFailure> failure() const;
    [[nodiscard]] const std::string& uri_text() const { return uri_text_; }

    /// For calls. Created at the first use, and again after a certificate renewal.
    PeerClient& client();
    [[nodiscard]] Route route() const;
    /// Opens the stream before there is a message, so that its hello reveals this peer's address.
    void dial();
    /// Ends the backoff after a failure and connects immediately.
    void reconnect_now();
    /// Ends the stream; nothing is sent or reported any more.
    void close();

    void on_accepted() override;
    void on_written() override;
    void on_ended(Error error) override;

  private:
    enum class Stage : std::uint8_t { kIdle, kConnecting, kOpen, kBackoff };
    struct Shared {
        std::deque<raft::Message> waiting;
        std::size_t waiting_bytes = 0;
        std::optional<raft::Message> new_snapshot;
        bool rejecting = false;  // messages are dropped during the backoff
        bool closed = false;
        bool pump_posted = false;
        bool full_reported = false;
        std::optional<consensus::SendFailure> failure;
    };

    /// Returns why `message` cannot be queued, or an empty string if it can.
    [[nodiscard]] std::string drop_reason(const Shared& shared, const raft::Message& message,
                                          std::size_t bytes) const;
    static void count_failure(Shared& shared, std::uint64_t lost, std::string error);
    void pump();
    void connect();
    void take_new_snapshot();
    std::vector<raft::Message> take_batch();

    const LinkContext context_;
    const PeerId peer_;
    const PeerUri uri_;
    const std::string uri_text_;
    const std::function<void()> on_connected_;

    mutable std::mutex mutex_;
    Shared shared_;

    Stage stage_ = Stage::kIdle;
    std::shared_ptr<PeerClient> client_;
    std::shared_ptr<const net::PemBundle> client_certificates_;  // null without TLS
    std::shared_ptr<RaftMessageStream> stream_;
    /// Retained across reconnects until it has been sent completely.
    std::optional<raft::Message> snapshot_;
    bool writing_ = false;
    bool snapshot_part_next_ = false;
    std::uint64_t attempt_ = 0;
    unsigned consecutive_failures_ = 0;
    OutageTracker outage_;
};

}  // namespace qdrantd::p2p
