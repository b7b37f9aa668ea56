// SPDX-License-Identifier: Apache-2.0
#include "server/peer_network.hpp"

#include <algorithm>
#include <condition_variable>
#include <mutex>

#include <fmt/format.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/p2p/consensus_handler.hpp>
#include <qdrantd/p2p/joining.hpp>
#include <qdrantd/p2p/peer_uri.hpp>

#include "server/tls_setup.hpp"
#include "server/version.hpp"

namespace qdrantd {

namespace {

/// An election takes at most this many ticks.
constexpr std::uint64_t kElectionTicks = 40;
/// A leadership transfer needs one round trip to an up-to-date voter.
constexpr std::chrono::seconds kLeadershipTransferTimeout{2};
constexpr std::chrono::seconds kAnnounceCallTimeout{3};
/// Members that respond may still need this long to gather a majority and elect a leader.
constexpr std::chrono::seconds kAnnounceElectionWait{60};
constexpr std::chrono::seconds kLocateInterval{1};
/// A running peer responds at once, whereas a stale address may never respond.
constexpr std::chrono::seconds kProbeTimeout{2};

consensus::ConsensusOptions consensus_options(const ConsensusSettings& settings) {
    consensus::ConsensusOptions options;
    options.tick = std::chrono::milliseconds(settings.tick_period_ms);
    options.compact_entries = settings.compact_wal_entries;
    return options;
}

/// Returns false if it was interrupted by `stop`.
bool sleep_until(Deadline deadline, const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any never;
    std::unique_lock lock(mutex);
    never.wait_until(lock, stop, deadline.when(), [] { return false; });
    return !stop.stop_requested();
}

/// Gives up soon after the deadline, even if the consensus thread is stuck on the disk.
template <typename Call>
Result<bool> wait_for_consensus(const Deadline& deadline, Call call) {
    return sync_wait<bool>(call, [&]() -> Status {
        if (!deadline.passed()) return {};
        return Error{ErrorCode::kTimeout, "timed out waiting for consensus"};
    });
}

}  // namespace

PeerNetwork::PeerNetwork(const Settings& settings,
                         std::shared_ptr<const net::Certificates> certificates,
                         std::stop_token stop)
    : settings_(settings),
      certificates_(settings.cluster.p2p_enable_tls ? std::move(certificates) : nullptr),
      stop_(std::move(stop)) {
    const auto& cluster = settings_.cluster;
    p2p::ChannelsOptions options;
    options.dial = dial_options();
    options.dial.uri_is_inferred = !cluster.uri.has_value();
    options.queue_messages = std::max<std::size_t>(1, cluster.consensus.max_message_queue_size);
    options.call_timeout = std::chrono::milliseconds(cluster.grpc_timeout_ms);
    options.seed = Random::entropy();
    options.unreachable = [this](PeerId peer) {
        if (auto* consensus = consensus_.load()) consensus->report_unreachable(peer);
    };
    options.on_connection_refused = [this](PeerId peer) {
        if (auto* consensus = consensus_.load()) consensus->report_peer_down(peer);
    };
    options.on_connected = [this](PeerId peer) {
        if (auto* consensus = consensus_.load()) consensus->report_reachable(peer);
    };
    channels_ = p2p::Channels::make(std::move(options));
}

PeerNetwork::~PeerNetwork() { stop(); }

p2p::DialOptions PeerNetwork::dial_options() const {
    p2p::DialOptions options;
    options.certificates = certificates_;
    options.connection_timeout = std::chrono::milliseconds(settings_.cluster.connection_timeout_ms);
    const auto keys = api_keys(settings_.service);
    options.api_key = keys.api_key.empty() ? keys.alt_api_key : keys.api_key;
    return options;
}

cluster::ClusterOptions PeerNetwork::cluster_options() {
    cluster::ClusterOptions options;
    options.requested_peer_id = PeerId(settings_.cluster.peer_id.value_or(0));
    options.version = std::string(kApiVersion);
    options.calls = &channels_->peer_calls();
    options.open_consensus = [this](std::unique_ptr<consensus::MetaStore> store,
                                    consensus::MetaObserver& observer) {
        return open_consensus(std::move(store), observer);
    };
    return options;
}

Result<consensus::Start> PeerNetwork::join(const consensus::Identity& self) {
    p2p::JoinOptions options;
    options.dial = dial_options();
    options.timeout = std::chrono::seconds(settings_.cluster.consensus.bootstrap_timeout_sec);
    options.stop = stop_;
    log_info("daemon", "joining", "peer={} bootstrap={}", self.peer.value,
             fmt::join(plan_.bootstrap, ","));
    auto response =
        p2p::join(plan_.bootstrap, {self.peer, plan_.uri, settings_.cluster.p2p_port}, options);
    if (!response.ok()) {
        return with_context(
            "Can't initialize consensus: Failed to initialize Consensus for new Raft state",
            response.error());
    }
    const auto own_entry = response->uris.find(self.peer);
    if (own_entry == response->uris.end()) {
        return Error{ErrorCode::kInternal,
                     "Can't initialize consensus: Failed to initialize Consensus for new Raft "
                     "state: the join response does not list this peer"};
    }
    auto uri = own_entry->second;
    // Without --uri, the address is known only now that this peer is already a member.
    if (certificates_ && plan_.uri.empty())
        QD_TRY(check_own_certificate(settings_, *certificates_, uri, false));
    return consensus::Start(consensus::Join{*std::move(response), std::move(uri)});
}

Result<consensus::Start> PeerNetwork::consensus_start(const consensus::MetaStore& store) {
    const auto& self = store.identity();
    const StoredPeerState stored{store.has_raft_state(), self.uri,
                                 store.state().collections().size()};
    QD_ASSIGN(plan_, plan_start(settings_.cluster, stored));
    if (certificates_) {
        const bool joining = plan_.kind == StartPlan::Kind::kJoin;
        const auto& uri = joining || !plan_.uri.empty() ? plan_.uri : self.uri;
        QD_TRY(check_own_certificate(settings_, *certificates_, uri, joining));
    }
    switch (plan_.kind) {
        case StartPlan::Kind::kBootstrap:
            return consensus::Start(consensus::Bootstrap{plan_.uri});
        case StartPlan::Kind::kJoin:
            return join(self);
        case StartPlan::Kind::kRestart:
            if (p2p::is_duplicate_running(self, dial_options(), kProbeTimeout, stop_)) {
                return Error{
                    ErrorCode::kPreconditionFailed,
                    fmt::format(
                        "Peer {} is running already, at {}: this storage directory is a copy of "
                        "that peer's. Start a new peer with an empty storage directory.",
                        self.peer.value, self.uri)};
            }
            return consensus::Start(consensus::Restart{});
        case StartPlan::Kind::kReinit:
            return consensus::Start(consensus::Reinit{plan_.uri});
    }
    return Error{ErrorCode::kInternal, "unknown kind of start plan"};
}

Result<cluster::ClusterOptions::Opened> PeerNetwork::open_consensus(
    std::unique_ptr<consensus::MetaStore> store, consensus::MetaObserver& observer) {
    auto start = consensus_start(*store);
    if (!start.ok()) {
        exit_status_ = kStartFailureExitCode;
        return start.error();
    }
    QD_ASSIGN(auto opened,
              consensus::Consensus::open(std::move(store), *start,
                                         consensus_options(settings_.cluster.consensus), *channels_,
                                         observer));
    return cluster::ClusterOptions::Opened{std::move(opened), channels_.get()};
}

Status PeerNetwork::serve(cluster::Node& node) {
    auto& consensus = *node.consensus();
    consensus_ = &consensus;
    handler_ = p2p::make_consensus_handler(consensus, *channels_, std::string(kApiVersion));
    p2p::ServerOptions options;
    options.certificates = certificates_;
    options.host = settings_.cluster.p2p_host.value_or(settings_.service.host);
    options.port = settings_.cluster.p2p_port;
    auto authenticator = std::make_shared<const access::Authenticator>(api_keys(settings_.service));
    if (authenticator->is_enabled() && settings_.service.enforce_internal_auth.value_or(true))
        options.authenticator = std::move(authenticator);
    const auto identity = consensus.status().identity;
    options.self = identity.peer;
    options.cluster_id = identity.cluster_id;
    options.call_timeout = std::chrono::milliseconds(settings_.cluster.grpc_timeout_ms);
    auto started = p2p::Server::start(std::move(options), *handler_, &node.call_handler());
    if (!started.ok()) {
        auto error = std::move(started).error();
        error.message += " (cluster.p2p.port, cluster.p2p.host)";
        return error;
    }
    peer_server_ = *std::move(started);
    // Setting the identity dials the other peers, which dial back at once.
    auto self = identity;
    if (plan_.announce) self.uri = plan_.uri;
    if (auto uri = p2p::PeerUri::parse(self.uri); !settings_.cluster.uri && uri.ok()) {
        uri->port = peer_server_->port();
        self.uri = uri->text();
    }
    channels_->set_identity(self);
    log_info("daemon", "peer_started", "id={} cluster={} p2p_port={} leader_expected_within_ms={}",
             identity.peer.value, identity.cluster_id, peer_server_->port(),
             kElectionTicks * settings_.cluster.consensus.tick_period_ms);
    return {};
}

std::map<PeerId, std::string> PeerNetwork::locate_members(const std::stop_token& stop) {
    const auto& consensus = *consensus_.load();
    const auto published = consensus.published();
    const auto& known = published->state.peers();
    auto found = p2p::locate(known, settings_.cluster.bootstrap, consensus.status().identity,
                             dial_options(), kProbeTimeout, stop);
    for (const auto& [peer, uri] : found) {
        if (uri != known.at(peer))
            log_info("daemon", "peer_located", "peer={} uri={}", peer.value, uri);
        channels_->redirect(peer, uri);
    }
    return found;
}

void PeerNetwork::follow_moved_members() {
    if (!located_) return;
    const auto& consensus = *consensus_.load();
    const auto published = consensus.published();
    const auto& known = published->state.peers();
    const bool recorded = std::ranges::all_of(*located_, [&](const auto& member) {
        const auto entry = known.find(member.first);
        return entry == known.end() || entry->second == member.second;
    });
    if (recorded && consensus.status().leader != PeerId()) return located_.reset();
    located_ = locate_members(locator_stop_.get_token());
    locator_.run_within(kLocateInterval);
}

Status PeerNetwork::announce() {
    if (plan_.kind != StartPlan::Kind::kRestart) return {};
    if (plan_.announce || !settings_.cluster.bootstrap.empty())
        locator_.run_within(kLocateInterval);
    if (!plan_.announce) return {};
    auto& consensus = *consensus_.load();
    auto self = consensus.status().identity;
    self.uri = plan_.uri;
    const auto published = consensus.published();
    const auto& members = published->state.peers();
    log_info("daemon", "announcing_address", "uri={} known_peers={}", self.uri,
             members.size() - members.count(self.peer));
    p2p::AnnounceOptions options;
    options.dial = dial_options();
    options.call_timeout = kAnnounceCallTimeout;
    options.pauses = {Duration::zero()};
    options.stop = stop_;
    const auto timeout =
        Deadline::after(std::chrono::seconds(settings_.cluster.consensus.bootstrap_timeout_sec));
    const auto election_timeout = Deadline::after(kAnnounceElectionWait);
    for (;;) {
        const auto found = locate_members(stop_);
        auto announced = p2p::announce(found, self, options);
        if (announced.ok()) return {};
        // A peer that knows no other address can still be found by the members, or be the only one.
        const auto round = Deadline::after(kLocateInterval);
        const auto proposed = wait_for_consensus(round.cancelled_by(stop_), [&](Reply<bool> reply) {
            consensus.announce(self.uri, round, std::move(reply));
        });
        if (proposed.ok()) return {};
        if (!sleep_until(round, stop_))
            return Error{ErrorCode::kCancelled, "the start was stopped"};
        if (timeout.passed() && (found.empty() || election_timeout.passed())) {
            exit_status_ = kStartFailureExitCode;
            return announced;
        }
    }
}

void PeerNetwork::transfer_leadership() {
    auto* consensus = consensus_.load();
    if (consensus == nullptr) return;
    const auto deadline = Deadline::after(kLeadershipTransferTimeout);
    const auto transferred = wait_for_consensus(
        deadline, [&](Reply<bool> reply) { consensus->step_down(deadline, std::move(reply)); });
    if (!transferred.ok())
        log_info("daemon", "leadership_transfer_failed", "reason=\"{}\"",
                 transferred.error().message);
}

void PeerNetwork::stop() {
    locator_stop_.request_stop();
    locator_.stop();
    if (peer_server_) peer_server_->stop();
    channels_->stop();
    consensus_ = nullptr;
}

}  // namespace qdrantd
