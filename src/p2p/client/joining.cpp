// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/p2p/joining.hpp>

#include <condition_variable>
#include <mutex>
#include <set>
#include <stop_token>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>

#include "p2p/client/peer_client.hpp"

namespace qdrantd::p2p {

namespace {

constexpr Duration kJoinCallTimeoutMax = std::chrono::seconds(60);

Error startup_cancelled() { return {ErrorCode::kCancelled, "the start was stopped"}; }

/// The clients of a start-up step. A stop request cancels their calls, whose replies then arrive
/// immediately.
class StartupClients {
  public:
    StartupClients(DialOptions dial, const std::stop_token& stop)
        : dial_(std::move(dial)), on_stop_(stop, [this] { cancel_all(*registry_); }) {}

    std::shared_ptr<PeerClient> connect(const PeerUri& uri) {
        return PeerClient::make(uri, dial_, loop_, registry_);
    }

  private:
    const DialOptions dial_;
    EventLoop loop_;
    const std::shared_ptr<CallRegistry> registry_ = make_call_registry();
    const std::stop_callback<std::function<void()>> on_stop_;
};

void pause(Duration time, const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any never;
    std::unique_lock lock(mutex);
    const auto until = SystemClock::instance().now() + time;
    never.wait_until(lock, stop, until, [&] { return SystemClock::instance().now() >= until; });
}

bool is_final(ErrorCode code) {
    return code == ErrorCode::kPreconditionFailed || code == ErrorCode::kBadInput ||
           code == ErrorCode::kForbidden || code == ErrorCode::kUnsupported ||
           code == ErrorCode::kUnauthenticated;
}

Result<consensus::JoinResult> check_join_response(Result<consensus::JoinResult> response,
                                                  PeerId self) {
    if (!response.ok()) return response;
    if (response->cluster_id == 0 || response->founder == PeerId() ||
        !response->uris.contains(self)) {
        return Error{ErrorCode::kFormat, "the response to the join request is incomplete"};
    }
    return response;
}

}  // namespace

Result<consensus::JoinResult> join(const std::vector<std::string>& bootstrap,
                                   const JoiningPeer& joiner, const JoinOptions& options) {
    if (bootstrap.empty()) return Error{ErrorCode::kBadInput, "no peer to join was named"};
    std::vector<PeerUri> uris;
    for (const auto& text : bootstrap) {
        QD_ASSIGN(auto uri, PeerUri::parse(text));
        uris.push_back(std::move(uri));
    }
    StartupClients clients(options.dial, options.stop);
    const auto deadline = Deadline::after(options.timeout);
    Error last_error{ErrorCode::kTimeout, "no time was given to join"};
    while (true) {
        for (std::size_t i = 0; i < uris.size(); ++i) {
            if (options.stop.stop_requested()) return startup_cancelled();
            if (deadline.passed()) return last_error;
            // Split the remaining time among the addresses that are left in this round, so that an
            // unresponsive member cannot use up the time of the others.
            const auto share = deadline.left() / static_cast<std::int64_t>(uris.size() - i);
            const auto client = clients.connect(uris[i]);
            auto response = sync_wait<consensus::JoinResult>([&](auto reply) {
                client->join(joiner, options.dial.certificates != nullptr,
                             Deadline::after(std::min<Duration>(share, kJoinCallTimeoutMax)),
                             std::move(reply));
            });
            auto result = check_join_response(std::move(response), joiner.peer);
            if (result.ok() || is_final(result.error().code)) return result;
            if (options.stop.stop_requested()) return startup_cancelled();
            last_error = std::move(result).error();
            last_error.message = fmt::format("{}: {}", uris[i].text(), last_error.message);
            log_warn("p2p", "join_failed", "error={}", describe(last_error));
        }
        if (deadline.left() <= options.pause) return last_error;
        pause(options.pause, options.stop);
    }
}

Status announce(const std::map<PeerId, std::string>& known, const consensus::Identity& self,
                const AnnounceOptions& options) {
    StartupClients clients(options.dial, options.stop);
    for (std::size_t round = 0; round < options.pauses.size(); ++round) {
        for (const auto& [peer, text] : known) {
            const auto uri = PeerUri::parse(text);
            if (peer == self.peer || !uri.ok()) continue;
            if (options.stop.stop_requested()) return startup_cancelled();
            const auto client = clients.connect(*uri);
            const auto result = sync_wait<bool>([&, to = peer](auto reply) {
                client->announce({self.cluster_id, self.peer, to}, self.uri,
                                 Deadline::after(options.call_timeout), std::move(reply));
            });
            if (result.ok()) return {};
            if (options.stop.stop_requested()) return startup_cancelled();
            log_warn("p2p", "address_announcement_failed", "peer={} error={}", peer.value,
                     describe(result.error()));
        }
        if (round + 1 < options.pauses.size()) pause(options.pauses[round], options.stop);
    }
    if (options.stop.stop_requested()) return startup_cancelled();
    return Error{ErrorCode::kUnavailable, "Failed to recover from any known peers"};
}

std::map<PeerId, std::string> locate(const std::map<PeerId, std::string>& known,
                                     const std::vector<std::string>& candidates,
                                     const consensus::Identity& self, const DialOptions& dial,
                                     Duration timeout, const std::stop_token& stop) {
    using Guess = std::pair<PeerId, std::string>;
    StartupClients clients(dial, stop);
    std::map<std::string, std::shared_ptr<PeerClient>> by_uri;
    std::map<PeerId, std::string> found;
    const auto probe = [&](const std::vector<Guess>& guesses) {
        const auto responded = sync_wait<std::vector<bool>>([&](auto reply) {
            const auto gather = Gather<bool>::make(guesses.size(), std::move(reply));
            for (std::size_t i = 0; i < guesses.size(); ++i) {
                const auto& [peer, text] = guesses[i];
                const auto uri = PeerUri::parse(text);
                if (peer == self.peer || !uri.ok() || stop.stop_requested()) {
                    gather->part(i)(false);
                    continue;
                }
                auto& client = by_uri[text];
                if (!client) client = clients.connect(*uri);
                client->report(
                    {self.cluster_id, self.peer, peer}, Deadline::after(timeout),
                    [part = gather->part(i)](const auto& report) mutable { part(report.ok()); });
            }
        });
        for (std::size_t i = 0; i < guesses.size(); ++i) {
            if ((*responded)[i]) found.insert(guesses[i]);
        }
    };
    probe(std::vector<Guess>(known.begin(), known.end()));
    std::set<std::string> unclaimed(candidates.begin(), candidates.end());
    for (const auto& [peer, uri] : known)
        unclaimed.insert(uri);
    for (const auto& [peer, uri] : found)
        unclaimed.erase(uri);
    std::vector<Guess> others;
    for (const auto& [peer, old_uri] : known) {
        for (const auto& uri : unclaimed) {
            if (!found.contains(peer) && uri != old_uri) others.emplace_back(peer, uri);
        }
    }
    probe(others);
    return found;
}

bool is_duplicate_running(const consensus::Identity& self, DialOptions dial, Duration timeout,
                          const std::stop_token& stop) {
    const auto uri = PeerUri::parse(self.uri);
    if (!uri.ok()) return false;
    dial.connection_timeout = std::min(dial.connection_timeout, timeout);
    StartupClients clients(std::move(dial), stop);
    const auto client = clients.connect(*uri);
    const auto report = sync_wait<consensus::PeerReport>([&](auto reply) {
        client->report({self.cluster_id, self.peer, self.peer}, Deadline::after(timeout),
                       std::move(reply));
    });
    // Only a peer with our id responds with kBadInput, because it sees a call from itself.
    return !report.ok() && report.error().code == ErrorCode::kBadInput;
}

}  // namespace qdrantd::p2p
