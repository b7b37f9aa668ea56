// SPDX-License-Identifier: Apache-2.0
// The life cycle of a stream to one peer at one address: connecting within a time limit, and
// reconnecting with jittered exponential backoff. RaftLink and CallLink add their send queues.
//
//   idle, backoff --connect--> connecting --accepted--> open --broken--> broken
//     connecting, open, broken --stream ended--> backoff
//
// Thread safety: all methods, except those that are marked as running on the event loop.
// Ownership: kept alive by its owner and its stream.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include <qdrantd/base/random.hpp>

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
};

class Link : public std::enable_shared_from_this<Link> {
  public:
    virtual ~Link() = default;

    [[nodiscard]] const std::string& uri_text() const { return uri_text_; }
    /// Runs on the event loop.
    [[nodiscard]] Route route() const {
        return {context_.identity.cluster_id, context_.identity.peer, peer_};
    }
    /// Connects without waiting for the backoff, unless the link is connecting or connected.
    void dial();

  protected:
    enum class Stage : std::uint8_t { kIdle, kConnecting, kOpen, kBroken, kBackoff, kClosed };
    using Lock = std::unique_lock<std::mutex>;

    Link(LinkContext context, PeerId peer, PeerUri uri)
        : context_(std::move(context)), peer_(peer), uri_(std::move(uri)), uri_text_(uri_.text()) {}

    // These four run on the event loop.
    virtual void open_stream(Lock lock, Gate::Pass pass) = 0;
    virtual void cancel_stream(Error reason) = 0;
    /// Does nothing unless the link is disconnected.
    void connect();
    /// Connects after `pause`, unless another attempt starts first.
    void reconnect_after(Duration pause);

    // These four require that `mutex_` is held.
    [[nodiscard]] bool is_disconnected() const {
        return stage_ == Stage::kIdle || stage_ == Stage::kBackoff;
    }
    [[nodiscard]] bool has_failed_before() const { return consecutive_failures_ > 0; }
    /// Records a failure, and returns the delay before the next attempt. Runs on the event loop.
    Duration next_backoff();
    void reset_backoff();

    template <typename Derived>
    std::shared_ptr<Derived> shared_from(Derived* self) {
        return {shared_from_this(), self};
    }

    const LinkContext context_;
    const PeerId peer_;
    const PeerUri uri_;
    const std::string uri_text_;
    mutable std::mutex mutex_;  // guards the members below, and the queues of derived classes
    Stage stage_ = Stage::kIdle;
    OutageTracker outage_;

  private:
    [[nodiscard]] bool is_at(Stage stage, std::uint64_t attempt) const;

    bool dialling_ = false;      // connect() is posted
    std::uint64_t attempt_ = 0;  // changes only on the event loop
    unsigned consecutive_failures_ = 0;
};

}  // namespace qdrantd::p2p
