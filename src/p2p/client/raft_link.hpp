// SPDX-License-Identifier: Apache-2.0
// Sends Raft messages to one peer: a bounded queue and the stream that drains it. Messages are
// dropped during the backoff. A failed link reconnects by itself, so that its failure clears soon
// after the peer is back. A link that has never had a message stays idle until dial().
// Thread safety: call push() and failure() from any thread, and the rest on the event loop.
// Errors: counted in failure().
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include <qdrantd/consensus/transport.hpp>

#include "p2p/client/link.hpp"

namespace qdrantd::p2p {

class RaftLink final : public Link, public RaftStreamOwner {
  public:
    /// `on_connected` runs on the event loop each time the peer accepts a stream.
    RaftLink(LinkContext context, PeerId peer, PeerUri uri, std::function<void()> on_connected)
        : Link(std::move(context), peer, std::move(uri)), on_connected_(std::move(on_connected)) {}

    /// Queues or drops the message. Never blocks.
    void push(raft::Message message);
    [[nodiscard]] std::optional<consensus::SendFailure> failure() const;

    /// For calls. Created at the first use, and again after a certificate renewal.
    PeerClient& client();
    /// Ends the backoff after a failure and connects immediately.
    void reconnect_now();
    /// Ends the stream; nothing is sent or reported any more.
    void close();

    void on_accepted() override;
    void on_written() override;
    void on_ended(Error error) override;

  private:
    void open_stream(Lock lock, Gate::Pass pass) override;
    void cancel_stream(Error reason) override;
    void pump();
    std::vector<raft::Message> next_batch();
    // These two require that `mutex_` is held.
    /// Returns why `message` cannot be queued, or an empty string if it can.
    [[nodiscard]] std::string drop_reason(const raft::Message& message, std::size_t bytes) const;
    void count_failure(std::uint64_t lost, std::string error);

    const std::function<void()> on_connected_;

    // Guarded by `mutex_`.
    std::deque<raft::Message> waiting_;
    std::size_t waiting_bytes_ = 0;
    std::optional<raft::Message> new_snapshot_;
    bool pump_posted_ = false;
    bool full_reported_ = false;
    std::optional<consensus::SendFailure> failure_;

    // Used only on the event loop, which alone changes `stage_` and may read it without the lock.
    std::shared_ptr<PeerClient> client_;
    std::shared_ptr<const net::PemBundle> client_certificates_;  // null without TLS
    std::shared_ptr<RaftMessageStream> stream_;
    /// Retained across reconnects until it has been sent completely.
    std::optional<raft::Message> snapshot_;
    bool writing_ = false;
    bool snapshot_part_next_ = false;
};

}  // namespace qdrantd::p2p
