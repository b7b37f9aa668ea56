// SPDX-License-Identifier: Apache-2.0
// Calls between peers over real sockets on loopback.
#include <cstring>

#include <fmt/core.h>

#include "p2p/call_limits.hpp"
#include "p2p/client/call_link.hpp"
#include "p2p/client/event_loop.hpp"
#include "p2p/testing/peer_fixture.hpp"

namespace qdrantd::p2p {
namespace {

using cluster::CallKind;

constexpr PeerId kCaller{1};
constexpr PeerId kCallee{2};

/// Returns text in which every 4 KiB block differs, so that reordered chunks are detected.
std::string text_of(std::size_t bytes) {
    std::string text(bytes, 'x');
    for (std::size_t i = 0; i + 8 <= bytes; i += 4096)
        std::memcpy(text.data() + i, &i, 8);
    return text;
}

/// Responds as the request body directs: with an echo, a given size, an error, or not yet.
class Callee final : public cluster::PeerCallHandler {
  public:
    struct Held {
        CallKind kind = CallKind::kUpdate;
        std::string body;
        Deadline deadline;
        Reply<std::string> reply;
    };

    void handle(PeerId from, CallKind kind, std::string body, Deadline deadline,
                Reply<std::string> reply) override {
        EXPECT_EQ(from, kCaller);
        if (body.starts_with("echo ")) return reply(std::move(body));
        if (body.starts_with("size ")) return reply(text_of(std::stoul(body.substr(5))));
        if (body == "busy") return reply(Error{ErrorCode::kRateLimited, "wait a bit", 7});
        const std::lock_guard lock(mutex_);
        held_.push_back({kind, std::move(body), deadline, std::move(reply)});
        changed_.notify_all();
    }
    void on_message(PeerId from, std::string message) override {
        EXPECT_EQ(from, kCaller);
        const std::lock_guard lock(mutex_);
        messages_.push_back(std::move(message));
        changed_.notify_all();
    }

    std::vector<Held> wait_held(std::size_t count) {
        std::unique_lock lock(mutex_);
        EXPECT_TRUE(changed_.wait_for(lock, kWaitTimeout, [&] { return held_.size() >= count; }));
        return std::exchange(held_, {});
    }
    std::vector<std::string> wait_messages(std::size_t count) {
        std::unique_lock lock(mutex_);
        EXPECT_TRUE(
            changed_.wait_for(lock, kWaitTimeout, [&] { return messages_.size() >= count; }));
        return messages_;
    }

  private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<Held> held_;
    std::vector<std::string> messages_;
};

/// The fixture's channels call its server.
class CallsTest : public ::testing::Test {
  protected:
    ~CallsTest() override {
        channels_->stop();
        server_->stop();
    }
    static ChannelsOptions options() {
        ChannelsOptions options;
        options.dial.message_bytes = 64U << 20;
        return options;
    }
    void restart_server(std::uint16_t port = 0) {
        server_.reset();
        server_ = start_server(inbox_, kCallee, port, {}, &callee_);
    }
    ReplyWaiter<std::string> call(std::string body,
                                  Deadline deadline = Deadline::after(kWaitTimeout),
                                  CallKind kind = CallKind::kQuery) {
        ReplyWaiter<std::string> response;
        calls_.call(kCallee, kind, std::move(body), deadline, response.reply());
        return response;
    }
    /// Retries while the peer is unavailable.
    Result<std::string> call_until_available(const std::string& body) {
        const auto end = Deadline::after(kWaitTimeout);
        while (true) {
            auto result = call(body).wait();
            if (result.ok() || result.error().code != ErrorCode::kUnavailable || end.passed())
                return result;
            std::this_thread::yield();
        }
    }

    Inbox inbox_;
    Callee callee_;
    std::unique_ptr<Server> server_ = start_server(inbox_, kCallee, 0, {}, &callee_);
    std::unique_ptr<Channels> channels_ = [this] {
        auto created = Channels::make(options());
        created->set_identity({kCaller, kCluster, "http://127.0.0.1:1/"});
        created->set_peers({{kCallee, uri_of(server_->port())}});
        return created;
    }();
    cluster::PeerCalls& calls_ = channels_->peer_calls();
};

TEST_F(CallsTest, CancellationReachesReadsButNotWrites) {
    std::stop_source client;
    const auto deadline = Deadline::after(kWaitTimeout).cancelled_by(client.get_token());
    auto read = call("read", deadline);
    auto write = call("write", deadline, CallKind::kUpdate);
    auto held = callee_.wait_held(2);
    ASSERT_EQ(held.size(), 2U);
    EXPECT_FALSE(held[0].deadline.passed());
    client.request_stop();
    EXPECT_EQ(read.wait().error().code, ErrorCode::kTimeout);
    EXPECT_EQ(write.wait().error().code, ErrorCode::kTimeout);
    // The stream keeps its order, so the cancellations have arrived before this call.
    EXPECT_TRUE(call("echo after").wait().ok());
    EXPECT_TRUE(held[0].deadline.cancelled());
    EXPECT_FALSE(held[1].deadline.cancelled());
    for (auto& held_call : held)
        held_call.reply(std::string());
}

TEST_F(CallsTest, MatchesResponsesToCalls) {
    std::vector<ReplyWaiter<std::string>> responses;
    for (int i = 0; i < 500; ++i)
        responses.push_back(call(fmt::format(
            "echo {} {}", i, std::string(static_cast<std::size_t>(i % 7) * 1000, 'y'))));
    for (int i = 0; i < 500; ++i) {
        const auto response = responses[static_cast<std::size_t>(i)].wait();
        ASSERT_TRUE(response.ok()) << describe(response.error());
        EXPECT_TRUE(response->starts_with(fmt::format("echo {} ", i)));
    }
}

TEST_F(CallsTest, DeliversResponsesAndErrorsOutOfOrder) {
    const auto first = call("first", Deadline::never(), CallKind::kCount);
    const auto second = call("second");
    auto held = callee_.wait_held(2);
    EXPECT_EQ(held[0].kind, CallKind::kCount);
    EXPECT_TRUE(held[0].deadline.is_never());
    EXPECT_LE(held[1].deadline.left(), kWaitTimeout);
    EXPECT_GT(held[1].deadline.left(), kWaitTimeout / 2);
    held[1].reply(std::string());
    auto waiter = second;
    EXPECT_EQ(*waiter.wait(), "");
    held[0].reply(Error{ErrorCode::kPreconditionFailed, std::string(5000, 'z')});
    waiter = first;
    EXPECT_EQ(waiter.wait().error(),
              (Error{ErrorCode::kPreconditionFailed, std::string(5000, 'z')}));
    EXPECT_EQ(call("busy").wait().error(), (Error{ErrorCode::kRateLimited, "wait a bit", 7}));
}

TEST_F(CallsTest, ReasonAndMessageReachTheCaller) {
    auto pending = call("held");
    auto held = callee_.wait_held(1);
    ASSERT_EQ(held.size(), 1U);
    const auto error = make_error(ErrorCode::kUnavailable, ErrorReason::kShardNotOnPeer, "moved");
    held[0].reply(error);
    EXPECT_EQ(pending.wait().error(), error);
}

TEST_F(CallsTest, ACallEndsAtItsDeadline) {
    ASSERT_TRUE(call("echo open").wait().ok());
    auto late = call("held", Deadline::after(std::chrono::milliseconds(30)));
    EXPECT_EQ(late.wait().error().code, ErrorCode::kTimeout);
    auto held = callee_.wait_held(1);
    held[0].reply(std::string("too late"));
    EXPECT_TRUE(call("echo after").wait().ok());
    EXPECT_EQ(late.reply_count(), 1);
}

TEST_F(CallsTest, MessagesKeepTheirOrder) {
    ASSERT_TRUE(call("echo open").wait().ok());
    for (int i = 0; i < 1000; ++i)
        calls_.send_message(kCallee, std::to_string(i));
    const auto messages = callee_.wait_messages(1000);
    for (int i = 0; i < 1000; ++i)
        EXPECT_EQ(messages[static_cast<std::size_t>(i)], std::to_string(i));
}

TEST_F(CallsTest, LargeBodiesAreBounded) {
    ASSERT_TRUE(call("echo open").wait().ok());
    EXPECT_EQ(call(std::string(kRequestBytesMax + 1, 'x')).wait().error().code,
              ErrorCode::kBadRequest);
    const auto rejected = call(fmt::format("size {}", kResponseBytesMax + 1)).wait();
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kBadRequest);
    // Small responses are interleaved with the chunks of a large one.
    auto large = call(fmt::format("size {}", 2 * kRequestBytesMax));
    EXPECT_EQ(*call("echo small").wait(), "echo small");
    EXPECT_TRUE(*large.wait() == text_of(2 * kRequestBytesMax));
    // Queue many large responses on the stream at once.
    std::vector<ReplyWaiter<std::string>> responses;
    for (int i = 0; i < 20; ++i)
        responses.push_back(call(fmt::format("size {}", 10U << 20)));
    for (auto& response : responses)
        EXPECT_EQ(response.wait()->size(), 10U << 20);
}

TEST_F(CallsTest, BrokenStreamFailsAllCallsAndReconnects) {
    auto held = call("held", Deadline::never());
    ASSERT_EQ(callee_.wait_held(1).size(), 1U);
    const auto port = server_->port();
    server_->stop();
    const auto broken = held.wait();
    ASSERT_FALSE(broken.ok());
    EXPECT_EQ(broken.error().code, ErrorCode::kUnavailable);
    const auto end = Deadline::after(kWaitTimeout);
    while (!calls_.connection_refused(kCallee) && !end.passed())
        std::this_thread::yield();
    EXPECT_TRUE(calls_.connection_refused(kCallee));
    // Calls fail fast while the connection is refused.
    int slow = 0;  // a few may be slow on a busy machine
    for (int i = 0; i < 20; ++i) {
        const auto before = SystemClock::instance().now();
        EXPECT_EQ(call("echo x").wait().error().code, ErrorCode::kUnavailable);
        if (SystemClock::instance().now() - before > std::chrono::seconds(2)) ++slow;
    }
    EXPECT_LE(slow, 2);
    restart_server(port);
    EXPECT_TRUE(call_until_available("echo back").ok());
    EXPECT_FALSE(calls_.connection_refused(kCallee));
}

TEST_F(CallsTest, ReconnectsImmediatelyToPeerThatWasHeardFrom) {
    ASSERT_TRUE(call("echo open").wait().ok());
    const auto port = server_->port();
    server_->stop();
    while (!calls_.connection_refused(kCallee))
        std::this_thread::yield();
    restart_server(port);
    // A connection attempt that was already in flight may still fail.
    const auto end = Deadline::after(kWaitTimeout);
    auto back = call("echo back").wait();
    while (!back.ok() && !end.passed()) {
        channels_->reconnect_now(kCallee);
        back = call("echo back").wait();
    }
    EXPECT_TRUE(back.ok());
}

TEST_F(CallsTest, ReconnectsImmediatelyWhenRaftStreamConnects) {
    const auto port = server_->port();
    server_->stop();
    auto options = CallsTest::options();
    options.backoff_min = options.backoff_max = 10 * kWaitTimeout;
    channels_->stop();
    channels_ = Channels::make(std::move(options));
    channels_->set_identity({kCaller, kCluster, "http://127.0.0.1:1/"});
    channels_->set_peers({{kCallee, uri_of(port)}});
    auto& calls = channels_->peer_calls();
    const auto end = Deadline::after(kWaitTimeout);
    while (!calls.connection_refused(kCallee) && !end.passed())
        std::this_thread::yield();
    restart_server(port);
    raft::Message message;
    message.from = kCaller;
    message.to = kCallee;
    channels_->send(message);
    ASSERT_TRUE(inbox_.wait_messages(1));
    EXPECT_FALSE(calls.connection_refused(kCallee));
    Result<std::string> response = std::string();
    do {
        ReplyWaiter<std::string> waiter;
        calls.call(kCallee, CallKind::kQuery, "echo back", end, waiter.reply());
        response = waiter.wait();
    } while (!response.ok() && !end.passed());
    EXPECT_TRUE(response.ok()) << describe(response.error());
}

TEST_F(CallsTest, FailsFastAfterConnectTimeout) {
    const SilentPort silent;
    auto options = CallsTest::options();
    options.dial.connection_timeout = std::chrono::milliseconds(100);
    options.backoff_min = options.backoff_max = kWaitTimeout;
    const auto channels = Channels::make(std::move(options));
    channels->set_identity({kCaller, kCluster, "http://127.0.0.1:1/"});
    channels->set_peers({{kCallee, uri_of(silent.port())}});
    for (int i = 0; i < 5; ++i) {
        ReplyWaiter<std::string> response;
        channels->peer_calls().call(kCallee, CallKind::kQuery, "x", Deadline::never(),
                                    response.reply());
        EXPECT_EQ(response.wait().error().code, ErrorCode::kUnavailable);
    }
    EXPECT_FALSE(channels->peer_calls().connection_refused(kCallee));
    channels->stop();
}

TEST_F(CallsTest, RejectsForeignMisaddressedAndRemovedCallers) {
    const auto rejection = [&](const consensus::Identity& self, PeerId to) {
        const auto channels = Channels::make(options());
        channels->set_identity(self);
        channels->set_peers({{to, uri_of(server_->port())}});
        ReplyWaiter<std::string> response;
        channels->peer_calls().call(to, CallKind::kQuery, "echo", Deadline::after(kWaitTimeout),
                                    response.reply());
        auto result = response.wait();
        channels->stop();
        return result.ok() ? "taken" : result.error().message;
    };
    EXPECT_NE(rejection({kCaller, kCluster + 1, ""}, kCallee).find("another cluster"),
              std::string::npos);
    EXPECT_NE(rejection({kCaller, kCluster, ""}, PeerId(3)).find("not peer 3"), std::string::npos);
    inbox_.set_membership_status(PeerId(4), MembershipStatus::kRemoved);
    EXPECT_NE(rejection({PeerId(4), kCluster, ""}, kCallee).find("removed"), std::string::npos);
    ReplyWaiter<std::string> response;
    calls_.call(PeerId(9), CallKind::kQuery, "x", Deadline::never(), response.reply());
    EXPECT_EQ(response.wait().error().code, ErrorCode::kUnavailable);
}

TEST_F(CallsTest, OnlyMembersAreServed) {
    inbox_.set_membership_status(kCaller, MembershipStatus::kUnknown);
    const auto rejected = call("echo x").wait();
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kUnavailable);
    EXPECT_NE(rejected.error().message.find("not known as a member"), std::string::npos)
        << rejected.error().message;
    EXPECT_FALSE(calls_.connection_refused(kCallee)) << "the peer is up";
    // The link reconnects until the callee knows the caller.
    inbox_.set_membership_status(kCaller, MembershipStatus::kMember);
    ASSERT_TRUE(call_until_available("echo x").ok());
    // A caller that is no longer a member is rejected on its existing stream too.
    inbox_.set_membership_status(kCaller, MembershipStatus::kUnknown);
    EXPECT_FALSE(call("echo x").wait().ok());
}

TEST_F(CallsTest, StopFailsAllPendingCalls) {
    auto held = call("held", Deadline::never());
    ASSERT_EQ(callee_.wait_held(1).size(), 1U);
    channels_->stop();
    EXPECT_EQ(held.wait().error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(call("echo x").wait().error().code, ErrorCode::kUnavailable);
}

/// Counts the calls of begin_write().
class FakeStream final : public CallStream {
  public:
    internal::CallFrame& begin_write() override {
        ++writes;
        return frame;
    }
    void write() override {}
    void cancel(Error) override {}

    internal::CallFrame frame;
    int writes = 0;
};

/// A link whose streams the test drives.
class CallLinkTest : public ::testing::Test {
  protected:
    ~CallLinkTest() override {
        loop_.stop();
        link_->close();
        streams_.clear();
        passes_.clear();
        gate_.close();
    }
    std::shared_ptr<FakeStream> wait_stream(std::size_t number) {
        std::unique_lock lock(mutex_);
        const bool is_open =
            opened_.wait_for(lock, kWaitTimeout, [&] { return streams_.size() >= number; });
        EXPECT_TRUE(is_open);
        return is_open ? streams_[number - 1] : std::make_shared<FakeStream>();
    }
    ReplyWaiter<std::string> call() {
        ReplyWaiter<std::string> response;
        link_->call(CallKind::kQuery, "x", Deadline::never(), response.reply());
        return response;
    }
    static internal::CallFrame hello() {
        internal::CallFrame frame;
        frame.mutable_hello()->set_protocol(kProtocolVersion);
        return frame;
    }

    ChannelsOptions options_;
    EventLoop loop_;
    Gate gate_;
    Random random_{1};
    consensus::Identity identity_{kCaller, kCluster, "http://127.0.0.1:1/"};
    std::mutex mutex_;
    std::condition_variable opened_;
    std::vector<std::shared_ptr<FakeStream>> streams_;
    std::vector<Gate::Pass> passes_;
    std::shared_ptr<CallLink> link_ =
        std::make_shared<CallLink>(LinkContext{options_, loop_, gate_, nullptr, random_, identity_},
                                   kCallee, *PeerUri::parse("http://127.0.0.1:1/"),
                                   [this](const PeerUri&, const DialOptions&, EventLoop&,
                                          const Route&, const std::shared_ptr<CallStreamOwner>&,
                                          Gate::Pass pass) -> std::shared_ptr<CallStream> {
                                       const std::lock_guard lock(mutex_);
                                       passes_.push_back(std::move(pass));
                                       streams_.push_back(std::make_shared<FakeStream>());
                                       opened_.notify_all();
                                       return streams_.back();
                                   });
};

TEST_F(CallLinkTest, DoesNotWriteToStreamThatBrokeBeforeItsHello) {
    auto first = call();
    const auto stream = wait_stream(1);
    link_->on_written(true);
    link_->on_broken();
    link_->on_frame(hello());
    auto second = call();
    EXPECT_EQ(stream->writes, 0);
    EXPECT_EQ(first.reply_count() + second.reply_count(), 0);
    // Nothing was sent, so both calls use the next stream, which is opened immediately.
    loop_.post([this] {
        link_->on_ended({ErrorCode::kUnavailable, "the peer closed the stream"});
    });
    const auto next = wait_stream(2);
    link_->on_written(true);
    link_->on_frame(hello());
    EXPECT_EQ(next->writes, 1);
    EXPECT_EQ(next->frame.calls_size(), 2);
    EXPECT_EQ(stream->writes, 0);
}

TEST_F(CallLinkTest, CallsWaitBrieflyUntilCalleeKnowsNewMember) {
    const auto unknown =
        make_error(ErrorCode::kUnavailable, ErrorReason::kCallerUnknown, "who is peer 1?");
    auto first = call();
    wait_stream(1);
    loop_.post([&] { link_->on_ended(unknown); });
    wait_stream(2);
    auto second = call();
    EXPECT_EQ(first.reply_count() + second.reply_count(), 0);
    link_->on_written(true);
    link_->on_frame(hello());
    const auto stream = wait_stream(2);
    EXPECT_EQ(stream->frame.calls_size(), 2);
    link_->on_broken();
    loop_.post([&] { link_->on_ended({ErrorCode::kUnavailable, "the peer closed the stream"}); });
    EXPECT_FALSE(first.wait().ok());
    EXPECT_FALSE(second.wait().ok());
    // A peer that keeps rejecting the stream counts as unreachable.
    auto third = call();
    for (std::size_t number = 3; third.reply_count() == 0; ++number) {
        wait_stream(number);
        ReplyWaiter<bool> ended;
        loop_.post([&, reply = ended.reply()]() mutable {
            link_->on_ended(unknown);
            reply(true);
        });
        ASSERT_TRUE(ended.wait().ok());
    }
    EXPECT_EQ(third.wait().error().code, ErrorCode::kUnavailable);
    const auto unsent = call().wait().error();
    EXPECT_EQ(unsent.reason, ErrorReason::kNotSent);
    EXPECT_NE(unsent.message.find(unknown.message), std::string::npos);
}

TEST_F(CallLinkTest, LearnsFromTheReasonThatThisPeerWasRemoved) {
    auto first = call();
    wait_stream(1);
    loop_.post([this] {
        link_->on_ended(
            make_error(ErrorCode::kPreconditionFailed, ErrorReason::kCallerRemoved, ""));
    });
    EXPECT_EQ(first.wait().error().reason, ErrorReason::kNotSent);
    EXPECT_EQ(link_->handshake_result(), CallLink::HandshakeResult::kRemoved);
    EXPECT_FALSE(link_->connection_refused());
}

}  // namespace
}  // namespace qdrantd::p2p
