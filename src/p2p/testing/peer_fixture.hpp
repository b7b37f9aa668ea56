// SPDX-License-Identifier: Apache-2.0
// Test fixtures: a handler that records its calls, and peers with real sockets on loopback.
// Thread safety: all methods of Inbox.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/p2p/channels.hpp>
#include <qdrantd/p2p/server.hpp>

namespace qdrantd::p2p {

inline constexpr std::uint64_t kCluster = 4711;
inline constexpr auto kWaitTimeout = std::chrono::seconds(20);

/// A reply that a test waits for.
template <typename T>
class ReplyWaiter {
  public:
    Reply<T> reply() {
        return [state = state_](Result<T> result) {
            const std::lock_guard lock(state->mutex);
            ++state->reply_count;
            state->result = std::move(result);
            state->arrived.notify_all();
        };
    }
    Result<T> wait() {
        std::unique_lock lock(state_->mutex);
        if (!state_->arrived.wait_for(lock, kWaitTimeout,
                                      [&] { return state_->reply_count > 0; })) {
            return Error{ErrorCode::kInternal, "no reply"};
        }
        return *state_->result;
    }
    int reply_count() const {
        const std::lock_guard lock(state_->mutex);
        return state_->reply_count;
    }

  private:
    struct State {
        std::mutex mutex;
        std::condition_variable arrived;
        int reply_count = 0;
        std::optional<Result<T>> result;
    };
    std::shared_ptr<State> state_ = std::make_shared<State>();
};

class Inbox final : public PeerHandler {
  public:
    [[nodiscard]] MembershipStatus membership_status(PeerId peer) const override {
        const std::lock_guard lock(mutex_);
        const auto found = membership_statuses_.find(peer);
        return found == membership_statuses_.end() ? MembershipStatus::kMember : found->second;
    }
    void on_unknown_peer(PeerId peer, std::string uri) override {
        change([&] { met_[peer] = std::move(uri); });
    }
    void on_peer_heard(PeerId) override {}
    bool receive(raft::Message message) override {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [&] { return !blocked_; });
        messages_.push_back(std::move(message));
        changed_.notify_all();
        return true;
    }
    void admit(consensus::JoinRequest request, Deadline,
               Reply<consensus::JoinResult> reply) override {
        std::optional<Error> error;
        change([&] {
            joiners_.push_back(request.uri);
            error = admit_error_;
        });
        if (error) {
            reply(*error);
            return;
        }
        consensus::JoinResult result;
        result.cluster_id = kCluster;
        result.founder = PeerId(1);
        result.uris = {{PeerId(1), "http://founder:1/"}};
        reply(std::move(result));
    }
    void announce(PeerId peer, std::string uri, Deadline, Reply<bool> reply) override {
        change([&] { met_[peer] = std::move(uri); });
        reply(true);
    }
    void on_member_connected(PeerId peer, std::string uri) override {
        change([&] { member_uris_[peer] = std::move(uri); });
    }
    void report(Deadline, Reply<consensus::PeerReport> reply) override {
        consensus::PeerReport report;
        report.id = PeerId(2);
        report.version = "1.2.3";
        report.applied = 7;
        report.role = "Leader";
        report.is_voter = true;
        report.thread_state = "stopped_with_err";
        report.thread_error = "the disk is full";
        report.last_update_unix_ms = 12345;
        report.state_hash = UINT64_MAX;
        reply(std::move(report));
    }
    /// The reply is held until the test calls reply_to_waiters().
    void wait_applied(std::uint64_t index, Deadline deadline, Reply<std::uint64_t> reply) override {
        change([&] { waiters_.push_back({index, deadline, std::move(reply)}); });
    }

    void set_membership_status(PeerId peer, MembershipStatus membership_status) {
        change([&] { membership_statuses_[peer] = membership_status; });
    }
    void block(bool blocked) {
        change([&] { blocked_ = blocked; });
    }
    void reject_joiners(std::optional<Error> error) {
        change([&] { admit_error_ = std::move(error); });
    }
    void reply_to_waiters() {
        std::vector<Waiter> waiters;
        change([&] { waiters.swap(waiters_); });
        for (auto& waiter : waiters)
            waiter.reply(waiter.index + 1);
    }

    bool wait_messages(std::size_t count) {
        return wait([&] { return messages_.size() >= count; });
    }
    bool wait_waiters(std::size_t count) {
        return wait([&] { return waiters_.size() >= count; });
    }
    std::vector<raft::Message> messages() const {
        const std::lock_guard lock(mutex_);
        return messages_;
    }
    std::map<PeerId, std::string> met_peers() const {
        const std::lock_guard lock(mutex_);
        return met_;
    }
    std::map<PeerId, std::string> member_uris() const {
        const std::lock_guard lock(mutex_);
        return member_uris_;
    }
    std::vector<std::string> joiners() const {
        const std::lock_guard lock(mutex_);
        return joiners_;
    }

  private:
    struct Waiter {
        std::uint64_t index;
        Deadline deadline;
        Reply<std::uint64_t> reply;
    };

    template <typename F>
    void change(F f) {
        const std::lock_guard lock(mutex_);
        f();
        changed_.notify_all();
    }
    template <typename F>
    bool wait(F f) {
        std::unique_lock lock(mutex_);
        return changed_.wait_for(lock, kWaitTimeout, f);
    }

    mutable std::mutex mutex_;
    std::condition_variable changed_;
    bool blocked_ = false;
    std::optional<Error> admit_error_;
    std::map<PeerId, MembershipStatus> membership_statuses_;
    std::vector<raft::Message> messages_;
    std::map<PeerId, std::string> met_;
    std::map<PeerId, std::string> member_uris_;
    std::vector<std::string> joiners_;
    std::vector<Waiter> waiters_;
};

/// Counts reports of lost messages.
class Reports {
  public:
    void add() {
        const std::lock_guard lock(mutex_);
        ++count_;
        changed_.notify_all();
    }
    bool wait(int count) {
        std::unique_lock lock(mutex_);
        return changed_.wait_for(lock, kWaitTimeout, [&] { return count_ >= count; });
    }

  private:
    std::mutex mutex_;
    std::condition_variable changed_;
    int count_ = 0;
};

inline std::unique_ptr<Server> start_server(Inbox& inbox, PeerId self, std::uint16_t port = 0,
                                            ServerOptions options = {},
                                            cluster::PeerCallHandler* calls = nullptr) {
    options.host = "127.0.0.1";
    options.port = port;
    options.self = self;
    if (options.cluster_id == 0) options.cluster_id = kCluster;
    auto server = Server::start(options, inbox, calls);
    EXPECT_TRUE(server.ok()) << describe(server.error());
    return server.ok() ? std::move(*server) : nullptr;
}

inline std::string uri_of(std::uint16_t port) { return fmt::format("http://127.0.0.1:{}/", port); }

/// A port that accepts connections but never responds.
class SilentPort {
  public:
    SilentPort() : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof address;
        auto* raw = reinterpret_cast<sockaddr*>(&address);
        EXPECT_EQ(::bind(socket_, raw, size), 0);
        EXPECT_EQ(::listen(socket_, 16), 0);
        EXPECT_EQ(::getsockname(socket_, raw, &size), 0);
        port_ = ntohs(address.sin_port);
    }
    SilentPort(const SilentPort&) = delete;
    SilentPort& operator=(const SilentPort&) = delete;
    ~SilentPort() { ::close(socket_); }
    [[nodiscard]] std::uint16_t port() const { return port_; }

  private:
    int socket_;
    std::uint16_t port_ = 0;
};

/// A peer with its inbox, its server and its channels.
struct Peer {
    PeerId id;
    Reports reports;  // reports of lost messages
    Reports connections;
    Inbox inbox;
    std::unique_ptr<Server> server;
    std::unique_ptr<Channels> channels;

    explicit Peer(std::uint64_t number, ChannelsOptions options = {}) : id(number) {
        server = start_server(inbox, id);
        options.unreachable = [this](PeerId) { reports.add(); };
        options.on_connected = [this](PeerId) { connections.add(); };
        channels = Channels::make(std::move(options));
        channels->set_identity({id, kCluster, uri()});
    }
    ~Peer() {
        inbox.block(false);
        channels->stop();
        if (server) server->stop();
    }
    std::string uri() const { return uri_of(server->port()); }
    void restart(std::uint16_t port) {
        server->stop();
        server = start_server(inbox, id, port);
    }
    void send(PeerId to, std::uint64_t number, std::size_t bytes = 0) {
        send(to, number, bytes == 0 ? raft::MessageKind::kHeartbeat : raft::MessageKind::kAppend,
             bytes);
    }
    void send(PeerId to, std::uint64_t number, raft::MessageKind kind, std::size_t bytes = 0) {
        raft::Message message;
        message.kind = kind;
        message.from = id;
        message.to = to;
        message.term = 1;
        message.index = number;
        if (bytes > 0) {
            message.entries.push_back(
                {number + 1, 1, raft::EntryKind::kData, std::string(bytes, 'x')});
        }
        channels->send(std::move(message));
    }
    /// Polls until the send failures satisfy `wanted`.
    template <typename F>
    bool wait_failures(F wanted) const {
        const auto end = Deadline::after(kWaitTimeout);
        while (!wanted(channels->send_failures())) {
            if (end.passed()) return false;
            std::this_thread::yield();
        }
        return true;
    }
    bool wait_failing(std::string_view text) const {
        return wait_failures([&](const auto& failures) {
            return failures.size() == 1 &&
                   failures.begin()->second.latest_error.find(text) != std::string::npos;
        });
    }
    bool wait_healthy() const {
        return wait_failures([](const auto& failures) { return failures.empty(); });
    }
};

}  // namespace qdrantd::p2p
