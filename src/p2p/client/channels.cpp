// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/p2p/channels.hpp>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/log.hpp>

#include "p2p/client/call_link.hpp"
#include "p2p/client/raft_link.hpp"

namespace qdrantd::p2p {

namespace {

constexpr std::size_t kGuestsMax = 64;
/// A member that has been idle for this long gets a heartbeat request.
constexpr Duration kHeartbeatInterval = std::chrono::milliseconds(500);
/// A heartbeat tick this late means that this process was paused and could not hear any peer.
constexpr Duration kHeartbeatLateAfter = 3 * kHeartbeatInterval;
constexpr unsigned kRemovedHeartbeats = 2;

class GrpcChannels final : public Channels, public cluster::PeerCalls {
  public:
    explicit GrpcChannels(ChannelsOptions options)
        : options_(std::move(options)),
          random_(options_.seed != 0 ? options_.seed : Random::entropy()),
          calls_(make_call_registry()) {
        loop_.post([this] { heartbeat(); });
    }
    ~GrpcChannels() override { GrpcChannels::stop(); }

    void set_identity(const consensus::Identity& self) override;
    void set_peers(const std::map<PeerId, std::string>& uris) override;
    void introduce(PeerId peer, const std::string& uri) override;
    void redirect(PeerId peer, const std::string& uri) override;
    void send(raft::Message message) override;
    void request_report(PeerId peer, Deadline deadline,
                        Reply<consensus::PeerReport> reply) override;
    void wait_applied(PeerId peer, std::uint64_t index, Deadline deadline,
                      Reply<std::uint64_t> reply) override;
    [[nodiscard]] std::map<std::string, consensus::SendFailure> send_failures() const override;
    cluster::PeerCalls& peer_calls() override { return *this; }
    void reconnect_now(PeerId peer) override;
    void stop() override;

    void call(PeerId to, cluster::CallKind kind, std::string body, Deadline deadline,
              Reply<std::string> reply) override;
    void send_message(PeerId to, std::string message) override;
    [[nodiscard]] bool connection_refused(PeerId peer) const override;
    [[nodiscard]] bool unresponsive(PeerId peer) const override;
    [[nodiscard]] bool rejected_as_removed() const override;

  private:
    struct PeerLinks {
        std::shared_ptr<RaftLink> raft;
        std::shared_ptr<CallLink> calls;
        bool guest = false;
    };
    struct Table {
        std::map<PeerId, PeerLinks> peers;
        std::map<PeerId, std::string> address_book;  // as of the last set_peers()
        PeerId self;
        bool stopped = false;
    };

    PeerLinks make_links(PeerId peer, const PeerUri& uri, bool guest);
    void close_links(std::vector<PeerLinks> peers);
    void heartbeat();
    void check_removal();
    // These return null links for an unknown peer.
    [[nodiscard]] PeerLinks links_of(PeerId peer) const;
    [[nodiscard]] std::shared_ptr<CallLink> call_link(PeerId peer) const;
    template <typename Value, typename Start>
    void start_unary_call(PeerId peer, Deadline deadline, Reply<Value> reply, Start start);

    const ChannelsOptions options_;
    Random random_;                 // on the loop
    consensus::Identity identity_;  // on the loop
    Gate gate_;                     // streams and calls
    std::atomic<std::size_t> calls_in_flight_{0};
    std::atomic<TimePoint> last_heartbeat_at_{TimePoint{}};
    unsigned removed_heartbeats_ = 0;  // on the loop
    const std::shared_ptr<CallRegistry> calls_;
    Guarded<Table> table_;
    std::mutex stopping_;
    EventLoop loop_;  // declared last, because its tasks use the other members
};

GrpcChannels::PeerLinks GrpcChannels::make_links(PeerId peer, const PeerUri& uri, bool guest) {
    const LinkContext context{options_, loop_, gate_, calls_, random_, identity_};
    // Once the Raft stream connects, the peer accepts calls too, so the call link skips its
    // backoff.
    const auto on_connected = [this, peer] { reconnect_now(peer); };
    PeerLinks links{std::make_shared<RaftLink>(context, peer, uri, on_connected),
                    std::make_shared<CallLink>(context, peer, uri), guest};
    // Connect to members eagerly, before the first call.
    if (!guest) links.calls->dial();
    return links;
}

void GrpcChannels::close_links(std::vector<PeerLinks> peers) {
    if (peers.empty()) return;
    loop_.post([peers = std::move(peers)] {
        for (const auto& links : peers) {
            links.raft->close();
            links.calls->close();
        }
    });
}

void GrpcChannels::set_identity(const consensus::Identity& self) {
    std::vector<PeerLinks> obsolete;
    {
        auto table = table_.lock();
        table->self = self.peer;
        if (const auto own = table->peers.find(self.peer); own != table->peers.end()) {
            obsolete.push_back(std::move(own->second));
            table->peers.erase(own);
        }
    }
    loop_.post([this, self] {
        identity_ = self;
        // Dial again, because any earlier attempt was abandoned for lack of an identity.
        const auto table = table_.read();
        for (const auto& [peer, links] : table->peers) {
            if (links.guest) continue;
            links.calls->dial();
            // A follower sends nothing until its election timeout, and the leader cannot reach it
            // if its inferred address has changed. The hello of a new stream reveals the address.
            if (options_.dial.uri_is_inferred) links.raft->dial();
        }
    });
    close_links(std::move(obsolete));
}

void GrpcChannels::set_peers(const std::map<PeerId, std::string>& uris) {
    std::vector<PeerLinks> obsolete;
    {
        auto table = table_.lock();
        if (table->stopped) return;
        auto& peers = table->peers;
        for (auto links = peers.begin(); links != peers.end();) {
            const bool removed = !links->second.guest && !uris.contains(links->first);
            if (removed) obsolete.push_back(std::move(links->second));
            links = removed ? peers.erase(links) : std::next(links);
        }
        for (const auto& [peer, text] : uris) {
            if (peer == table->self) continue;
            const auto uri = PeerUri::parse(text);
            if (!uri.ok()) {
                log_warn("p2p", "peer_address_invalid", "peer={} error={}", peer.value,
                         uri.error().message);
                continue;
            }
            auto& links = peers[peer];
            // A redirect holds until the peer's own entry changes.
            const auto before = table->address_book.find(peer);
            const bool unchanged = before != table->address_book.end() && before->second == text;
            if (links.raft && (unchanged || links.raft->uri_text() == uri->text())) {
                if (std::exchange(links.guest, false)) links.calls->dial();
                continue;
            }
            if (links.raft) obsolete.push_back(std::move(links));
            links = make_links(peer, *uri, false);
        }
        table->address_book = uris;
    }
    close_links(std::move(obsolete));
}

void GrpcChannels::introduce(PeerId peer, const std::string& text) {
    const auto uri = PeerUri::parse(text);
    if (!uri.ok()) return;
    std::vector<PeerLinks> obsolete;
    {
        auto table = table_.lock();
        if (table->stopped || peer == table->self) return;
        auto& peers = table->peers;
        const auto known = peers.find(peer);
        if (known != peers.end()) {
            if (!known->second.guest || known->second.raft->uri_text() == uri->text()) return;
            obsolete.push_back(std::exchange(known->second, make_links(peer, *uri, true)));
        } else {
            const auto guests = std::count_if(peers.begin(), peers.end(),
                                              [](const auto& links) { return links.second.guest; });
            if (static_cast<std::size_t>(guests) >= kGuestsMax) return;
            peers[peer] = make_links(peer, *uri, true);
        }
    }
    close_links(std::move(obsolete));
}

void GrpcChannels::redirect(PeerId peer, const std::string& text) {
    const auto uri = PeerUri::parse(text);
    if (!uri.ok()) return;
    std::vector<PeerLinks> obsolete;
    {
        auto table = table_.lock();
        const auto known = table->peers.find(peer);
        if (table->stopped || known == table->peers.end()) return;
        auto& links = known->second;
        if (links.raft->uri_text() == uri->text()) return;
        obsolete.push_back(std::exchange(links, make_links(peer, *uri, links.guest)));
    }
    close_links(std::move(obsolete));
}

GrpcChannels::PeerLinks GrpcChannels::links_of(PeerId peer) const {
    const auto table = table_.read();
    const auto links = table->peers.find(peer);
    return links == table->peers.end() ? PeerLinks() : links->second;
}

std::shared_ptr<CallLink> GrpcChannels::call_link(PeerId peer) const {
    const auto table = table_.read();
    const auto links = table->peers.find(peer);
    return links == table->peers.end() ? nullptr : links->second.calls;
}

void GrpcChannels::send(raft::Message message) {
    if (const auto link = links_of(message.to).raft) link->push(std::move(message));
}

void GrpcChannels::call(PeerId to, cluster::CallKind kind, std::string body, Deadline deadline,
                        Reply<std::string> reply) {
    const auto link = call_link(to);
    if (link) return link->call(kind, std::move(body), deadline, std::move(reply));
    reply(Error{ErrorCode::kUnavailable,
                fmt::format("the address of peer {} is not known", to.value)});
}

void GrpcChannels::send_message(PeerId to, std::string message) {
    if (const auto link = call_link(to)) link->send_message(std::move(message));
}

bool GrpcChannels::connection_refused(PeerId peer) const {
    const auto link = call_link(peer);
    return link && link->connection_refused();
}

/// Runs on the event loop. Heartbeats bypass the call stream, where a large response could delay
/// them.
void GrpcChannels::heartbeat() {
    const auto now = SystemClock::instance().now();
    const bool was_paused = now - last_heartbeat_at_.exchange(now) >= kHeartbeatLateAfter;
    std::vector<std::pair<PeerId, std::shared_ptr<CallLink>>> quiet;
    if (identity_.cluster_id != 0) {
        const auto table = table_.read();
        for (const auto& [peer, links] : table->peers) {
            if (links.guest) continue;
            if (was_paused) links.calls->on_peer_heard();
            if (now - links.calls->last_heard_at() >= kHeartbeatInterval)
                quiet.emplace_back(peer, links.calls);
        }
    }
    for (const auto& [peer, link] : quiet) {
        wait_applied(peer, 0, Deadline::after(options_.dial.connection_timeout),
                     [link = link](const Result<std::uint64_t>& response) {
                         // A rejection also proves that the peer is alive.
                         const bool responded = response.ok() || response.error().code ==
                                                                     ErrorCode::kPreconditionFailed;
                         if (responded) link->on_peer_heard();
                     });
    }
    check_removal();
    loop_.after(kHeartbeatInterval, [this] { heartbeat(); });
}

/// Runs on the event loop. Logs the removal once, and only if it persists, because a member may
/// briefly not know that this peer has been readmitted.
void GrpcChannels::check_removal() {
    if (!rejected_as_removed()) {
        removed_heartbeats_ = 0;
    } else if (++removed_heartbeats_ == kRemovedHeartbeats) {
        log_error(
            "p2p", "peer_removed",
            "peer={} remedy=\"this peer was removed from the cluster while it was away; start "
            "it with --reinit and --bootstrap URI_OF_A_MEMBER to join again, or with an empty "
            "storage directory\"",
            identity_.peer.value);
    }
}

bool GrpcChannels::unresponsive(PeerId peer) const {
    const auto link = call_link(peer);
    const auto now = SystemClock::instance().now();
    return link && now - link->last_heard_at() >= options_.dial.connection_timeout &&
           now - last_heartbeat_at_.load() < kHeartbeatLateAfter;
}

bool GrpcChannels::rejected_as_removed() const {
    using HandshakeResult = CallLink::HandshakeResult;
    bool removed = false;
    const auto table = table_.read();
    for (const auto& [peer, links] : table->peers) {
        const auto handshake_result = links.calls->handshake_result();
        if (handshake_result == HandshakeResult::kAccepted) return false;
        removed = removed || handshake_result == HandshakeResult::kRemoved;
    }
    return removed;
}

void GrpcChannels::reconnect_now(PeerId peer) {
    auto links = links_of(peer);
    if (!links.raft || links.guest) return;
    links.calls->on_peer_heard();
    links.calls->dial();
    loop_.post([link = std::move(links.raft)] { link->reconnect_now(); });
}

template <typename Value, typename Start>
void GrpcChannels::start_unary_call(PeerId peer, Deadline deadline, Reply<Value> reply,
                                    Start start) {
    auto link = links_of(peer).raft;
    auto pass = std::make_shared<Gate::Pass>(gate_.enter());
    if (!link || !*pass) {
        reply(link ? Error{ErrorCode::kUnavailable, "this peer is stopping"}
                   : Error{ErrorCode::kNotFound, fmt::format("no peer {}", peer.value)});
        return;
    }
    if (calls_in_flight_.fetch_add(1) >= options_.calls_max) {
        calls_in_flight_.fetch_sub(1);
        reply(Error{
            ErrorCode::kUnavailable,
            fmt::format("too many calls to other peers are in flight ({})", options_.calls_max)});
        return;
    }
    const auto limit = std::min(deadline.left(), options_.call_timeout);
    Reply<Value> done = [this, pass, reply = std::move(reply)](Result<Value> result) mutable {
        calls_in_flight_.fetch_sub(1);
        reply(std::move(result));
        reply = {};
        *pass = Gate::Pass();
    };
    // The gate is open, so the loop runs.
    loop_.post([link = std::move(link), done = std::move(done), until = Deadline::after(limit),
                start]() mutable { start(link->client(), link->route(), until, std::move(done)); });
}

void GrpcChannels::request_report(PeerId peer, Deadline deadline,
                                  Reply<consensus::PeerReport> reply) {
    start_unary_call<consensus::PeerReport>(
        peer, deadline, std::move(reply),
        [](PeerClient& client, const Route& route, Deadline until, auto done) {
            client.report(route, until, std::move(done));
        });
}

void GrpcChannels::wait_applied(PeerId peer, std::uint64_t index, Deadline deadline,
                                Reply<std::uint64_t> reply) {
    start_unary_call<std::uint64_t>(
        peer, deadline, std::move(reply),
        [index](PeerClient& client, const Route& route, Deadline until, auto done) {
            client.wait_applied(route, index, until, std::move(done));
        });
}

std::map<std::string, consensus::SendFailure> GrpcChannels::send_failures() const {
    std::map<std::string, consensus::SendFailure> failures;
    const auto table = table_.read();
    for (const auto& [peer, links] : table->peers) {
        if (auto failure = links.raft->failure())
            failures[links.raft->uri_text()] = std::move(*failure);
    }
    return failures;
}

void GrpcChannels::stop() {
    const std::lock_guard once(stopping_);
    std::vector<PeerLinks> peers;
    {
        auto table = table_.lock();
        table->stopped = true;
        for (auto& [peer, links] : table->peers)
            peers.push_back(std::move(links));
        table->peers.clear();
    }
    close_links(std::move(peers));
    cancel_all(*calls_);
    gate_.close();
    loop_.stop();
}

}  // namespace

std::unique_ptr<Channels> Channels::make(ChannelsOptions options) {
    return std::make_unique<GrpcChannels>(std::move(options));
}

}  // namespace qdrantd::p2p
