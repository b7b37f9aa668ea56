// SPDX-License-Identifier: Apache-2.0
// The way to one peer at one address: a bounded queue, the stream that drains it, and the pauses
// between attempts to open one. A link that has failed tries again by itself, so that the failure
// is forgotten soon after the peer is back; one that never had anything to send stays closed,
// unless it was told to dial.
//
//   idle --message--> connecting --accepted--> open
//     connecting, open --stream ended--> pausing --time--> connecting
//
// Thread safety: push() and failure() from any thread, the rest on the loop.
// Ownership: kept alive by its owner, its stream and its timers. Errors: counted in failure().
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

/// What all links share.
struct LinkContext {
    const ChannelsOptions& options;
    EventLoop& loop;
    Gate& gate;
    std::shared_ptr<CallRegistry> calls;
    Random& random;                 // on the loop
    consensus::Identity& identity;  // on the loop

    /// Before the next dial after `failures` in a row: doubled up to a bound, with jitter. On the
    /// loop.
    [[nodiscard]] Duration backoff_after(unsigned failures) const;
};

class RaftLink final : public RaftStreamOwner, public std::enable_shared_from_this<RaftLink> {
  public:
    /// `on_connected` is told each time the peer takes a stream, on the loop.
    RaftLink(LinkContext context, PeerId peer, PeerUri uri, std::function<void()> on_connected);

    /// Takes or drops; never blocks.
    void push(raft::Message message);
    [[nodiscard]] std::optional<consensus::SendFailure> failure() const;
    [[nodiscard]] const std::string& uri_text() const { return uri_text_; }

    /// For calls. Created at the first use, and again after a certificate renewal.
    PeerClient& client();
    [[nodiscard]] Route route() const;
    /// Opens the stream before there is something to send: its hello tells where this peer is.
    void dial();
    /// The peer gave a sign of life: a pause after a failure ends.
    void wake();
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
        bool rejecting = false;  // pausing: nothing waits
        bool closed = false;
        bool pump_posted = false;
        bool full_reported = false;
        std::optional<consensus::SendFailure> failure;
    };

    /// Why `message` cannot wait; empty when it can.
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
    const std::function<void()> reached_;

    mutable std::mutex mutex_;
    Shared shared_;

    Stage stage_ = Stage::kIdle;
    std::shared_ptr<PeerClient> client_;
    std::shared_ptr<const net::PemBundle> client_certificates_;  // null without TLS
    std::shared_ptr<RaftMessageStream> stream_;
    std::optional<raft::Message>
        snapshot_;  // until it is sent whole, over as many streams as needed
    bool writing_ = false;
    bool snapshot_part_next_ = false;
    std::uint64_t attempt_ = 0;
    unsigned consecutive_failures_ = 0;
    OutageTracker outage_;
};

}  // namespace qdrantd::p2p
