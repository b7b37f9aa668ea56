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

constexpr Duration kCallTimeoutMax = std::chrono::seconds(60);

Error stopped() { return {ErrorCode::kCancelled, "the start was stopped"}; }

/// Waits for one reply.
template <typename T>
class Answer {
  public:
    Reply<T> reply() {
        return [this](Result<T> result) {
            const std::lock_guard lock(mutex_);
            result_ = std::move(result);
            come_.notify_one();
        };
    }
    /// Once the caller is to stop, the call is cancelled, which brings its reply at once.
    Result<T> wait(const std::stop_token& stop, CallRegistry& calls) {
        const auto come = [this] { return result_.has_value(); };
        std::unique_lock lock(mutex_);
        if (!come_.wait(lock, stop, come)) {
            lock.unlock();
            cancel_all(calls);
            lock.lock();
            come_.wait(lock, come);
        }
        return std::move(*result_);
    }

  private:
    std::mutex mutex_;
    std::condition_variable_any come_;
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

Result<consensus::JoinResult> check_answer(Result<consensus::JoinResult> answer, PeerId self) {
    if (!answer.ok()) return answer;
    if (answer->cluster_id == 0 || answer->founder == PeerId() || !answer->uris.contains(self)) {
        return Error{ErrorCode::kFormat, "the answer to the join is incomplete"};
    }
    return answer;
}

}  // namespace

Result<consensus::JoinResult> join(const std::vector<std::string>& bootstrap, const JoiningPeer& joiner,
                                   const JoinOptions& options) {
    if (bootstrap.empty()) return Error{ErrorCode::kBadInput, "no peer to join was named"};
    std::vector<PeerUri> uris;
    for (const auto& text : bootstrap) {
        QD_ASSIGN(auto uri, PeerUri::parse(text));
        uris.push_back(std::move(uri));
    }
    EventLoop loop;
    const auto registry = make_call_registry();
    const auto deadline = Deadline::after(options.timeout);
    Error last{ErrorCode::kTimeout, "no time was given to join"};
    while (true) {
        for (std::size_t i = 0; i < uris.size(); ++i) {
            if (options.stop.stop_requested()) return stopped();
            if (deadline.passed()) return last;
            // What is left is shared by those that were not asked yet in this round: one that
            // takes the call and is silent must not use up the time of the others.
            const auto share = deadline.left() / static_cast<std::int64_t>(uris.size() - i);
            Answer<consensus::JoinResult> answer;
            const auto client = PeerClient::make(uris[i], options.dial, loop, registry);
            client->join(joiner, options.dial.certificates != nullptr,
                         Deadline::after(std::min<Duration>(share, kCallTimeoutMax)), answer.reply());
            auto result = check_answer(answer.wait(options.stop, *registry), joiner.peer);
            if (result.ok() || is_final(result.error().code)) return result;
            if (options.stop.stop_requested()) return stopped();
            last = std::move(result).error();
            last.message = fmt::format("{}: {}", uris[i].text(), last.message);
            log_warn("p2p", "join refused", "error={}", describe(last));
        }
        if (deadline.left() <= options.pause) return last;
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
            if (options.stop.stop_requested()) return stopped();
            Answer<bool> answer;
            const auto client = PeerClient::make(*uri, options.dial, loop, registry);
            client->announce({self.cluster_id, self.peer, peer}, self.uri,
                             Deadline::after(options.call_timeout), answer.reply());
            const auto result = answer.wait(options.stop, *registry);
            if (result.ok()) return {};
            if (options.stop.stop_requested()) return stopped();
            log_warn("p2p", "announcement refused", "peer={} error={}", peer.value,
                     describe(result.error()));
        }
        if (round + 1 < options.pauses.size()) pause(options.pauses[round], options.stop);
    }
    if (options.stop.stop_requested()) return stopped();
    return Error{ErrorCode::kUnavailable, "Failed to recover from any known peers"};
}

std::map<PeerId, std::string> locate(const std::map<PeerId, std::string>& known,
                                     const std::vector<std::string>& candidates,
                                     const consensus::Identity& self, const DialOptions& dial,
                                     Duration patience, const std::stop_token& stop) {
    using Guess = std::pair<PeerId, std::string>;
    EventLoop loop;
    const auto registry = make_call_registry();
    std::map<std::string, std::shared_ptr<PeerClient>> clients;
    std::map<PeerId, std::string> found;
    const auto probe = [&](const std::vector<Guess>& guesses) {
        std::deque<std::pair<Guess, Answer<consensus::PeerReport>>> calls;
        for (const auto& [peer, text] : guesses) {
            const auto uri = PeerUri::parse(text);
            if (peer == self.peer || !uri.ok() || stop.stop_requested()) continue;
            auto& client = clients[text];
            if (!client) client = PeerClient::make(*uri, dial, loop, registry);
            auto& call = calls.emplace_back();
            call.first = {peer, text};
            client->report({self.cluster_id, self.peer, peer}, Deadline::after(patience),
                           call.second.reply());
        }
        for (auto& [guess, answer] : calls) {
            if (answer.wait(stop, *registry).ok()) found.insert(guess);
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

bool is_duplicate_running(const consensus::Identity& self, DialOptions dial, Duration patience,
                    const std::stop_token& stop) {
    const auto uri = PeerUri::parse(self.uri);
    if (!uri.ok()) return false;
    EventLoop loop;
    const auto registry = make_call_registry();
    dial.connection_timeout = std::min(dial.connection_timeout, patience);
    Answer<consensus::PeerReport> answer;
    const auto client = PeerClient::make(*uri, dial, loop, registry);
    client->report({self.cluster_id, self.peer, self.peer}, Deadline::after(patience),
                   answer.reply());
    const auto report = answer.wait(stop, *registry);
    // Others say that they are not meant; who has this id, that a peer does not call itself.
    return !report.ok() && report.error().code == ErrorCode::kBadInput;
}

}  // namespace qdrantd::p2p
