// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/p2p/joining.hpp>

#include <condition_variable>
#include <deque>
#include <mutex>
#include <set>
#include <stop_token>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

#include "p2p/client/peer_client.hpp"

namespace qdrantd::p2p {

namespace {

constexpr Duration kJoinCallTimeoutMax = std::chrono::seconds(60);

Error startup_cancelled() { return {ErrorCode::kCancelled, "the start was stopped"}; }

/// Waits for one reply.
template <typename T>
class BlockingReply {
  public:
    Reply<T> reply() {
        return [this](Result<T> result) {
            const std::lock_guard lock(mutex_);
            result_ = std::move(result);
            arrived_.notify_one();
        };
    }
    /// A stop request cancels the call, which makes its reply arrive immediately.
    Result<T> wait(const std::stop_token& stop, CallRegistry& calls) {
        const auto has_result = [this] { return result_.has_value(); };
        std::unique_lock lock(mutex_);
        if (!arrived_.wait(lock, stop, has_result)) {
            lock.unlock();
            cancel_all(calls);
            lock.lock();
            arrived_.wait(lock, has_result);
        }
        return std::move(*result_);
    }

  private:
    std::mutex mutex_;
    std::condition_variable_any arrived_;
    std::optional<Result<T>> result_;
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
    EventLoop loop;
    const auto registry = make_call_registry();
    const auto deadline = Deadline::after(options.timeout);
    Error last_error{ErrorCode::kTimeout, "no time was given to join"};
    while (true) {
        for (std::size_t i = 0; i < uris.size(); ++i) {
            if (options.stop.stop_requested()) return startup_cancelled();
            if (deadline.passed()) return last_error;
            // Split the remaining time among the addresses that are left in this round, so that an
            // unresponsive member cannot use up the time of the others.
            const auto share = deadline.left() / static_cast<std::int64_t>(uris.size() - i);
            BlockingReply<consensus::JoinResult> response;
            const auto client = PeerClient::make(uris[i], options.dial, loop, registry);
            client->join(joiner, options.dial.certificates != nullptr,
                         Deadline::after(std::min<Duration>(share, kJoinCallTimeoutMax)),
                         response.reply());
            auto result = check_join_response(response.wait(options.stop, *registry), joiner.peer);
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
    EventLoop loop;
    const auto registry = make_call_registry();
    for (std::size_t round = 0; round < options.pauses.size(); ++round) {
        for (const auto& [peer, text] : known) {
            const auto uri = PeerUri::parse(text);
            if (peer == self.peer || !uri.ok()) continue;
            if (options.stop.stop_requested()) return startup_cancelled();
            BlockingReply<bool> response;
            const auto client = PeerClient::make(*uri, options.dial, loop, registry);
            client->announce({self.cluster_id, self.peer, peer}, self.uri,
                             Deadline::after(options.call_timeout), response.reply());
            const auto result = response.wait(options.stop, *registry);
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
    EventLoop loop;
    const auto registry = make_call_registry();
    std::map<std::string, std::shared_ptr<PeerClient>> clients;
    std::map<PeerId, std::string> found;
    const auto probe = [&](const std::vector<Guess>& guesses) {
        std::deque<std::pair<Guess, BlockingReply<consensus::PeerReport>>> calls;
        for (const auto& [peer, text] : guesses) {
            const auto uri = PeerUri::parse(text);
            if (peer == self.peer || !uri.ok() || stop.stop_requested()) continue;
            auto& client = clients[text];
            if (!client) client = PeerClient::make(*uri, dial, loop, registry);
            auto& call = calls.emplace_back();
            call.first = {peer, text};
            client->report({self.cluster_id, self.peer, peer}, Deadline::after(timeout),
                           call.second.reply());
        }
        for (auto& [guess, response] : calls) {
            if (response.wait(stop, *registry).ok()) found.insert(guess);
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
    EventLoop loop;
    const auto registry = make_call_registry();
    dial.connection_timeout = std::min(dial.connection_timeout, timeout);
    BlockingReply<consensus::PeerReport> response;
    const auto client = PeerClient::make(*uri, dial, loop, registry);
    client->report({self.cluster_id, self.peer, self.peer}, Deadline::after(timeout),
                   response.reply());
    const auto report = response.wait(stop, *registry);
    // Only a peer with our id responds with kBadInput, because it sees a call from itself.
    return !report.ok() && report.error().code == ErrorCode::kBadInput;
}

}  // namespace qdrantd::p2p
