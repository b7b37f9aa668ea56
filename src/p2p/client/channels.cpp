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
/// A member that was quiet for so long is asked for a sign of life.
constexpr Duration kPulse = std::chrono::milliseconds(500);
/// A pulse that is later than that tells that this process itself stood still, and heard nobody.
constexpr Duration kPulseLate = 3 * kPulse;
constexpr unsigned kRemovedPulses = 2;

class GrpcChannels final : public Channels, public cluster::PeerCalls {
  public:
    explicit GrpcChannels(ChannelsOptions options)
        : options_(std::move(options)),
          random_(options_.seed != 0 ? options_.seed : Random::entropy()),
          calls_(make_call_registry()) {
        loop_.post([this] { pulse(); });
    }
    ~GrpcChannels() override { GrpcChannels::stop(); }

    void set_identity(const consensus::Identity& self) override;
    void set_peers(const std::map<PeerId, std::string>& uris) override;
    void introduce(PeerId peer, const std::string& uri) override;
    void redirect(PeerId peer, const std::string& uri) override;
    void send(raft::Message message) override;
    void request_report(PeerId peer, Deadline deadline, Reply<consensus::PeerReport> reply) override;
    void wait_applied(PeerId peer, std::uint64_t index, Deadline deadline,
                      Reply<std::uint64_t> reply) override;
    [[nodiscard]] std::map<std::string, consensus::SendFailure> send_failures() const override;
    cluster::PeerCalls& peer_calls() override { return *this; }
    void wake(PeerId peer) override;
    void stop() override;

    void call(PeerId to, cluster::CallKind kind, std::string body, Deadline deadline,
              Reply<std::string> reply) override;
    void send_message(PeerId to, std::string message) override;
    [[nodiscard]] bool connection_refused(PeerId peer) const override;
    [[nodiscard]] bool unresponsive(PeerId peer) const override;
    [[nodiscard]] bool rejected_as_removed() const override;

  private:
    struct Way {
        std::shared_ptr<RaftLink> link;
        std::shared_ptr<CallLink> calls;
        bool guest = false;
    };
    struct Table {
        std::map<PeerId, Way> ways;
        std::map<PeerId, std::string> book;  // as of the last set_peers()
        PeerId self;
        bool stopped = false;
    };

    Way make_way(PeerId peer, const PeerUri& uri, bool guest);
    void close_ways(std::vector<Way> ways);
    void pulse();
    void watch_removal();
    [[nodiscard]] std::shared_ptr<CallLink> call_link(PeerId peer) const;
    template <typename Value, typename Start>
    void ask(PeerId peer, Deadline deadline, Reply<Value> reply, Start start);

    const ChannelsOptions options_;
    Random random_;                 // on the loop
    consensus::Identity identity_;  // on the loop
    Gate gate_;                     // streams and calls
    std::atomic<std::size_t> calls_under_way_{0};
    std::atomic<TimePoint> pulsed_{TimePoint{}};
    unsigned removed_pulses_ = 0;  // on the loop
    const std::shared_ptr<CallRegistry> calls_;
    Guarded<Table> table_;
    std::mutex stopping_;
    EventLoop loop_;  // last: its tasks use the others
};

GrpcChannels::Way GrpcChannels::make_way(PeerId peer, const PeerUri& uri, bool guest) {
    const LinkContext context{options_, loop_, gate_, calls_, random_, identity_};
    // Whom consensus reaches takes calls, too: no pause after a failure is waited for.
    const auto on_connected = [this, peer] { wake(peer); };
    Way way{std::make_shared<RaftLink>(context, peer, uri, on_connected),
            std::make_shared<CallLink>(context, peer, uri), guest};
    // Members are reached before there is something to ask them.
    if (!guest) way.calls->dial();
    return way;
}

void GrpcChannels::close_ways(std::vector<Way> ways) {
    if (ways.empty()) return;
    loop_.post([ways = std::move(ways)] {
        for (const auto& way : ways) {
            way.link->close();
            way.calls->close();
        }
    });
}

void GrpcChannels::set_identity(const consensus::Identity& self) {
    std::vector<Way> obsolete;
    {
        auto table = table_.lock();
        table->self = self.peer;
        if (const auto own = table->ways.find(self.peer); own != table->ways.end()) {
            obsolete.push_back(std::move(own->second));
            table->ways.erase(own);
        }
    }
    loop_.post([this, self] {
        identity_ = self;
        // Only from here on: a dial that came before ended for want of an identity.
        const auto table = table_.read();
        for (const auto& [peer, way] : table->ways) {
            if (way.guest) continue;
            way.calls->dial();
            // A follower has nothing to send until it misses its leader, which does not find it
            // where its address changed unnoticed.
            if (options_.dial.uri_is_inferred) way.link->dial();
        }
    });
    close_ways(std::move(obsolete));
}

void GrpcChannels::set_peers(const std::map<PeerId, std::string>& uris) {
    std::vector<Way> obsolete;
    {
        auto table = table_.lock();
        if (table->stopped) return;
        auto& ways = table->ways;
        for (auto way = ways.begin(); way != ways.end();) {
            const bool on_connection_refused = !way->second.guest && !uris.contains(way->first);
            if (on_connection_refused) obsolete.push_back(std::move(way->second));
            way = on_connection_refused ? ways.erase(way) : std::next(way);
        }
        for (const auto& [peer, text] : uris) {
            if (peer == table->self) continue;
            const auto uri = PeerUri::parse(text);
            if (!uri.ok()) {
                log_warn("p2p", "peer without a usable address", "peer={} error={}", peer.value,
                         uri.error().message);
                continue;
            }
            auto& way = ways[peer];
            // A redirect holds until the peer's own entry changes.
            const auto before = table->book.find(peer);
            const bool unchanged = before != table->book.end() && before->second == text;
            if (way.link && (unchanged || way.link->uri_text() == uri->text())) {
                if (std::exchange(way.guest, false)) way.calls->dial();
                continue;
            }
            if (way.link) obsolete.push_back(std::move(way));
            way = make_way(peer, *uri, false);
        }
        table->book = uris;
    }
    close_ways(std::move(obsolete));
}

void GrpcChannels::introduce(PeerId peer, const std::string& text) {
    const auto uri = PeerUri::parse(text);
    if (!uri.ok()) return;
    std::vector<Way> obsolete;
    {
        auto table = table_.lock();
        if (table->stopped || peer == table->self) return;
        auto& ways = table->ways;
        const auto known = ways.find(peer);
        if (known != ways.end()) {
            if (!known->second.guest || known->second.link->uri_text() == uri->text()) return;
            obsolete.push_back(std::exchange(known->second, make_way(peer, *uri, true)));
        } else {
            const auto guests = std::count_if(ways.begin(), ways.end(),
                                              [](const auto& way) { return way.second.guest; });
            if (static_cast<std::size_t>(guests) >= kGuestsMax) return;
            ways[peer] = make_way(peer, *uri, true);
        }
    }
    close_ways(std::move(obsolete));
}

void GrpcChannels::redirect(PeerId peer, const std::string& text) {
    const auto uri = PeerUri::parse(text);
    if (!uri.ok()) return;
    std::vector<Way> obsolete;
    {
        auto table = table_.lock();
        const auto known = table->ways.find(peer);
        if (table->stopped || known == table->ways.end()) return;
        auto& way = known->second;
        if (way.link->uri_text() == uri->text()) return;
        obsolete.push_back(std::exchange(way, make_way(peer, *uri, way.guest)));
    }
    close_ways(std::move(obsolete));
}

void GrpcChannels::send(raft::Message message) {
    std::shared_ptr<RaftLink> link;
    {
        const auto table = table_.read();
        const auto way = table->ways.find(message.to);
        if (way == table->ways.end()) return;
        link = way->second.link;
    }
    link->push(std::move(message));
}

std::shared_ptr<CallLink> GrpcChannels::call_link(PeerId peer) const {
    const auto table = table_.read();
    const auto way = table->ways.find(peer);
    return way == table->ways.end() ? nullptr : way->second.calls;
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

/// On the loop. Asked beside the stream of calls, where a large answer may be on its way.
void GrpcChannels::pulse() {
    const auto now = SystemClock::instance().now();
    const bool stood_still = now - pulsed_.exchange(now) >= kPulseLate;
    std::vector<std::pair<PeerId, std::shared_ptr<CallLink>>> quiet;
    if (identity_.cluster_id != 0) {
        const auto table = table_.read();
        for (const auto& [peer, way] : table->ways) {
            if (way.guest) continue;
            if (stood_still) way.calls->on_peer_heard();
            if (now - way.calls->last_heard_at() >= kPulse) quiet.emplace_back(peer, way.calls);
        }
    }
    for (const auto& [peer, link] : quiet) {
        wait_applied(peer, 0, Deadline::after(options_.dial.connection_timeout),
                     [link = link](const Result<std::uint64_t>& answer) {
                         // A refusal is a sign of life, too.
                         const bool came =
                             answer.ok() || answer.error().code == ErrorCode::kPreconditionFailed;
                         if (came) link->on_peer_heard();
                     });
    }
    watch_removal();
    loop_.after(kPulse, [this] { pulse(); });
}

/// On the loop. Told once, and not for the moment in which one member has yet to learn that this
/// peer was taken in again.
void GrpcChannels::watch_removal() {
    if (!rejected_as_removed()) {
        removed_pulses_ = 0;
    } else if (++removed_pulses_ == kRemovedPulses) {
        log_error("p2p", "this peer was removed from the cluster while it was away",
                  "peer={} remedy=\"start it with --reinit and --bootstrap URI_OF_A_MEMBER to join "
                  "again, or with an empty storage folder\"",
                  identity_.peer.value);
    }
}

bool GrpcChannels::unresponsive(PeerId peer) const {
    const auto link = call_link(peer);
    const auto now = SystemClock::instance().now();
    return link && now - link->last_heard_at() >= options_.dial.connection_timeout &&
           now - pulsed_.load() < kPulseLate;
}

bool GrpcChannels::rejected_as_removed() const {
    using MembershipStatus = CallLink::MembershipStatus;
    bool removed = false;
    const auto table = table_.read();
    for (const auto& [peer, way] : table->ways) {
        const auto membership_status = way.calls->membership_status();
        if (membership_status == MembershipStatus::kAccepted) return false;
        removed = removed || membership_status == MembershipStatus::kRemoved;
    }
    return removed;
}

void GrpcChannels::wake(PeerId peer) {
    Way way;
    {
        const auto table = table_.read();
        const auto known = table->ways.find(peer);
        if (known == table->ways.end() || known->second.guest) return;
        way = known->second;
    }
    way.calls->on_peer_heard();
    way.calls->dial();
    loop_.post([link = std::move(way.link)] { link->wake(); });
}

template <typename Value, typename Start>
void GrpcChannels::ask(PeerId peer, Deadline deadline, Reply<Value> reply, Start start) {
    std::shared_ptr<RaftLink> link;
    {
        const auto table = table_.read();
        if (const auto way = table->ways.find(peer); way != table->ways.end()) {
            link = way->second.link;
        }
    }
    auto pass = std::make_shared<Gate::Pass>(gate_.enter());
    if (!link || !*pass) {
        reply(link ? Error{ErrorCode::kUnavailable, "this peer is stopping"}
                   : Error{ErrorCode::kNotFound, fmt::format("no peer {}", peer.value)});
        return;
    }
    if (calls_under_way_.fetch_add(1) >= options_.calls_max) {
        calls_under_way_.fetch_sub(1);
        reply(Error{ErrorCode::kUnavailable,
                    fmt::format("{} calls to other peers are under way", options_.calls_max)});
        return;
    }
    const auto limit = std::min(deadline.left(), options_.call_timeout);
    Reply<Value> done = [this, pass, reply = std::move(reply)](Result<Value> result) mutable {
        calls_under_way_.fetch_sub(1);
        reply(std::move(result));
        reply = {};
        *pass = Gate::Pass();
    };
    // The gate is open, so the loop runs.
    loop_.post([link = std::move(link), done = std::move(done), until = Deadline::after(limit),
                start]() mutable { start(link->client(), link->route(), until, std::move(done)); });
}

void GrpcChannels::request_report(PeerId peer, Deadline deadline, Reply<consensus::PeerReport> reply) {
    ask<consensus::PeerReport>(peer, deadline, std::move(reply),
                               [](PeerClient& client, const Route& route, Deadline until,
                                  auto done) { client.report(route, until, std::move(done)); });
}

void GrpcChannels::wait_applied(PeerId peer, std::uint64_t index, Deadline deadline,
                                Reply<std::uint64_t> reply) {
    ask<std::uint64_t>(peer, deadline, std::move(reply),
                       [index](PeerClient& client, const Route& route, Deadline until, auto done) {
                           client.wait_applied(route, index, until, std::move(done));
                       });
}

std::map<std::string, consensus::SendFailure> GrpcChannels::send_failures() const {
    std::map<std::string, consensus::SendFailure> failures;
    const auto table = table_.read();
    for (const auto& [peer, way] : table->ways) {
        if (auto failure = way.link->failure())
            failures[way.link->uri_text()] = std::move(*failure);
    }
    return failures;
}

void GrpcChannels::stop() {
    const std::lock_guard once(stopping_);
    std::vector<Way> ways;
    {
        auto table = table_.lock();
        table->stopped = true;
        for (auto& [peer, way] : table->ways)
            ways.push_back(std::move(way));
        table->ways.clear();
    }
    close_ways(std::move(ways));
    cancel_all(*calls_);
    gate_.close();
    loop_.stop();
}

}  // namespace

std::unique_ptr<Channels> Channels::make(ChannelsOptions options) {
    return std::make_unique<GrpcChannels>(std::move(options));
}

}  // namespace qdrantd::p2p
