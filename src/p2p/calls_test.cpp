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

constexpr PeerId kA{1};
constexpr PeerId kB{2};

/// Nowhere like elsewhere.
std::string text_of(std::size_t bytes) {
    std::string text(bytes, 'x');
    for (std::size_t i = 0; i + 8 <= bytes; i += 4096)
        std::memcpy(text.data() + i, &i, 8);
    return text;
}

/// Answers as its body says: with the rest of it, late, or with an error.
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
        EXPECT_EQ(from, kA);
        if (body.starts_with("echo ")) return reply(std::move(body));
        if (body.starts_with("size ")) return reply(text_of(std::stoul(body.substr(5))));
        if (body == "busy") return reply(Error{ErrorCode::kRateLimited, "wait a bit", 7});
        const std::lock_guard lock(mutex_);
        held_.push_back({kind, std::move(body), deadline, std::move(reply)});
        changed_.notify_all();
    }
    void on_message(PeerId from, std::string message) override {
        EXPECT_EQ(from, kA);
        const std::lock_guard lock(mutex_);
        messages_.push_back(std::move(message));
        changed_.notify_all();
    }

    std::vector<Held> wait_held(std::size_t count) {
        std::unique_lock lock(mutex_);
        EXPECT_TRUE(changed_.wait_for(lock, kPatience, [&] { return held_.size() >= count; }));
        return std::exchange(held_, {});
    }
    std::vector<std::string> wait_messages(std::size_t count) {
        std::unique_lock lock(mutex_);
        EXPECT_TRUE(changed_.wait_for(lock, kPatience, [&] { return messages_.size() >= count; }));
        return messages_;
    }

  private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<Held> held_;
    std::vector<std::string> messages_;
};

/// A calls B.
class CallsTest : public ::testing::Test {
  protected:
    ~CallsTest() override {
        channels_->stop();
        door_->stop();
    }
    static ChannelsOptions options() {
        ChannelsOptions options;
        options.dial.message_bytes = 64U << 20;
        return options;
    }
    void open_door(std::uint16_t port = 0) {
        door_.reset();
        door_ = start_server(inbox_, kB, port, {}, &callee_);
    }
    ReplyWaiter<std::string> call(std::string body, Deadline deadline = Deadline::after(kPatience),
                                  CallKind kind = CallKind::kQuery) {
        ReplyWaiter<std::string> answer;
        calls_.call(kB, kind, std::move(body), deadline, answer.reply());
        return answer;
    }
    /// Tries until it can be reached.
    Result<std::string> call_in_the_end(const std::string& body) {
        const auto end = Deadline::after(kPatience);
        while (true) {
            auto result = call(body).wait();
            if (result.ok() || result.error().code != ErrorCode::kUnavailable || end.passed())
                return result;
            std::this_thread::yield();
        }
    }

    Inbox inbox_;
    Callee callee_;
    std::unique_ptr<Server> door_ = start_server(inbox_, kB, 0, {}, &callee_);
    std::unique_ptr<Channels> channels_ = [this] {
        auto made = Channels::make(options());
        made->set_identity({kA, kCluster, "http://127.0.0.1:1/"});
        made->set_peers({{kB, uri_of(door_->port())}});
        return made;
    }();
    cluster::PeerCalls& calls_ = channels_->peer_calls();
};

TEST_F(CallsTest, CancellationReachesReadsButNotWrites) {
    std::stop_source client;
    const auto deadline = Deadline::after(kPatience).cancelled_by(client.get_token());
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
    for (auto& one : held)
        one.reply(std::string());
}

TEST_F(CallsTest, EachAnswerFindsItsCall) {
    std::vector<ReplyWaiter<std::string>> answers;
    for (int i = 0; i < 500; ++i)
        answers.push_back(call(fmt::format(
            "echo {} {}", i, std::string(static_cast<std::size_t>(i % 7) * 1000, 'y'))));
    for (int i = 0; i < 500; ++i) {
        const auto answer = answers[static_cast<std::size_t>(i)].wait();
        ASSERT_TRUE(answer.ok()) << describe(answer.error());
        EXPECT_TRUE(answer->starts_with(fmt::format("echo {} ", i)));
    }
}

TEST_F(CallsTest, AnswersComeInAnyOrderWithTheirErrors) {
    const auto first = call("first", Deadline::never(), CallKind::kCount);
    const auto second = call("second");
    auto held = callee_.wait_held(2);
    EXPECT_EQ(held[0].kind, CallKind::kCount);
    EXPECT_TRUE(held[0].deadline.is_never());
    EXPECT_LE(held[1].deadline.left(), kPatience);
    EXPECT_GT(held[1].deadline.left(), kPatience / 2);
    held[1].reply(std::string());
    auto waits = second;
    EXPECT_EQ(*waits.wait(), "");
    held[0].reply(Error{ErrorCode::kPreconditionFailed, std::string(5000, 'z')});
    waits = first;
    EXPECT_EQ(waits.wait().error(),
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
    EXPECT_EQ(late.answers(), 1);
}

TEST_F(CallsTest, MessagesKeepTheirOrder) {
    ASSERT_TRUE(call("echo open").wait().ok());
    for (int i = 0; i < 1000; ++i)
        calls_.send_message(kB, std::to_string(i));
    const auto messages = callee_.wait_messages(1000);
    for (int i = 0; i < 1000; ++i)
        EXPECT_EQ(messages[static_cast<std::size_t>(i)], std::to_string(i));
}

TEST_F(CallsTest, LargeBodiesAreBounded) {
    ASSERT_TRUE(call("echo open").wait().ok());
    EXPECT_EQ(call(std::string(kRequestBytesMax + 1, 'x')).wait().error().code,
              ErrorCode::kBadRequest);
    const auto refused = call(fmt::format("size {}", kResponseBytesMax + 1)).wait();
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error().code, ErrorCode::kBadRequest);
    // A large one in parts, and small ones between them.
    auto large = call(fmt::format("size {}", 2 * kRequestBytesMax));
    EXPECT_EQ(*call("echo small").wait(), "echo small");
    EXPECT_TRUE(*large.wait() == text_of(2 * kRequestBytesMax));
    // More than may wait on the stream: reading stops meanwhile.
    std::vector<ReplyWaiter<std::string>> answers;
    for (int i = 0; i < 20; ++i)
        answers.push_back(call(fmt::format("size {}", 10U << 20)));
    for (auto& answer : answers)
        EXPECT_EQ(answer.wait()->size(), 10U << 20);
}

TEST_F(CallsTest, ABrokenStreamAnswersAllAndIsOpenedAgain) {
    auto held = call("held", Deadline::never());
    ASSERT_EQ(callee_.wait_held(1).size(), 1U);
    const auto port = door_->port();
    door_->stop();
    const auto broken = held.wait();
    ASSERT_FALSE(broken.ok());
    EXPECT_EQ(broken.error().code, ErrorCode::kUnavailable);
    const auto end = Deadline::after(kPatience);
    while (!calls_.connection_refused(kB) && !end.passed())
        std::this_thread::yield();
    EXPECT_TRUE(calls_.connection_refused(kB));
    // Nobody waits for a process that is gone.
    int slow = 0;  // on a busy machine one may be
    for (int i = 0; i < 20; ++i) {
        const auto before = SystemClock::instance().now();
        EXPECT_EQ(call("echo x").wait().error().code, ErrorCode::kUnavailable);
        if (SystemClock::instance().now() - before > std::chrono::seconds(2)) ++slow;
    }
    EXPECT_LE(slow, 2);
    open_door(port);
    EXPECT_TRUE(call_in_the_end("echo back").ok());
    EXPECT_FALSE(calls_.connection_refused(kB));
}

TEST_F(CallsTest, APeerThatIsHeardIsDialledAtOnce) {
    ASSERT_TRUE(call("echo open").wait().ok());
    const auto port = door_->port();
    door_->stop();
    while (!calls_.connection_refused(kB))
        std::this_thread::yield();
    open_door(port);
    // A try that was under way may still fail.
    const auto end = Deadline::after(kPatience);
    auto back = call("echo back").wait();
    while (!back.ok() && !end.passed()) {
        channels_->wake(kB);
        back = call("echo back").wait();
    }
    EXPECT_TRUE(back.ok());
}

TEST_F(CallsTest, APeerThatConsensusReachesIsDialledAtOnce) {
    const auto port = door_->port();
    door_->stop();
    auto options = CallsTest::options();
    options.backoff_min = options.backoff_max = 10 * kPatience;
    channels_->stop();
    channels_ = Channels::make(std::move(options));
    channels_->set_identity({kA, kCluster, "http://127.0.0.1:1/"});
    channels_->set_peers({{kB, uri_of(port)}});
    auto& calls = channels_->peer_calls();
    const auto end = Deadline::after(kPatience);
    while (!calls.connection_refused(kB) && !end.passed())
        std::this_thread::yield();
    open_door(port);
    raft::Message message;
    message.from = kA;
    message.to = kB;
    channels_->send(message);
    ASSERT_TRUE(inbox_.wait_messages(1));
    EXPECT_FALSE(calls.connection_refused(kB));
    Result<std::string> answer = std::string();
    do {
        ReplyWaiter<std::string> asked;
        calls.call(kB, CallKind::kQuery, "echo back", end, asked.reply());
        answer = asked.wait();
    } while (!answer.ok() && !end.passed());
    EXPECT_TRUE(answer.ok()) << describe(answer.error());
}

TEST_F(CallsTest, SilenceIsNotWaitedForAgain) {
    const SilentPort silent;
    auto options = CallsTest::options();
    options.dial.connection_timeout = std::chrono::milliseconds(100);
    options.backoff_min = options.backoff_max = kPatience;
    const auto channels = Channels::make(std::move(options));
    channels->set_identity({kA, kCluster, "http://127.0.0.1:1/"});
    channels->set_peers({{kB, uri_of(silent.port())}});
    for (int i = 0; i < 5; ++i) {
        ReplyWaiter<std::string> answer;
        channels->peer_calls().call(kB, CallKind::kQuery, "x", Deadline::never(), answer.reply());
        EXPECT_EQ(answer.wait().error().code, ErrorCode::kUnavailable);
    }
    EXPECT_FALSE(channels->peer_calls().connection_refused(kB));
    channels->stop();
}

TEST_F(CallsTest, StrangersAreRefused) {
    const auto rejection = [&](const consensus::Identity& self, PeerId to) {
        const auto channels = Channels::make(options());
        channels->set_identity(self);
        channels->set_peers({{to, uri_of(door_->port())}});
        ReplyWaiter<std::string> answer;
        channels->peer_calls().call(to, CallKind::kQuery, "echo", Deadline::after(kPatience),
                                    answer.reply());
        auto result = answer.wait();
        channels->stop();
        return result.ok() ? "taken" : result.error().message;
    };
    EXPECT_NE(rejection({kA, kCluster + 1, ""}, kB).find("another cluster"), std::string::npos);
    EXPECT_NE(rejection({kA, kCluster, ""}, PeerId(3)).find("not peer 3"), std::string::npos);
    inbox_.set_membership_status(PeerId(4), MembershipStatus::kRemoved);
    EXPECT_NE(rejection({PeerId(4), kCluster, ""}, kB).find("removed"), std::string::npos);
    ReplyWaiter<std::string> answer;
    calls_.call(PeerId(9), CallKind::kQuery, "x", Deadline::never(), answer.reply());
    EXPECT_EQ(answer.wait().error().code, ErrorCode::kUnavailable);
}

TEST_F(CallsTest, OnlyMembersAreServed) {
    inbox_.set_membership_status(kA, MembershipStatus::kUnknown);
    const auto refused = call("echo x").wait();
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error().code, ErrorCode::kUnavailable);
    EXPECT_NE(refused.error().message.find("not known as a member"), std::string::npos)
        << refused.error().message;
    EXPECT_FALSE(calls_.connection_refused(kB)) << "it runs";
    // It is dialled again until it knows the caller.
    inbox_.set_membership_status(kA, MembershipStatus::kMember);
    ASSERT_TRUE(call_in_the_end("echo x").ok());
    // One that is a member no more is not served on the stream it has.
    inbox_.set_membership_status(kA, MembershipStatus::kUnknown);
    EXPECT_FALSE(call("echo x").wait().ok());
}

TEST_F(CallsTest, StoppingAnswersAll) {
    auto held = call("held", Deadline::never());
    ASSERT_EQ(callee_.wait_held(1).size(), 1U);
    channels_->stop();
    EXPECT_EQ(held.wait().error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(call("echo x").wait().error().code, ErrorCode::kUnavailable);
}

/// Counts the writes that are begun.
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
        const bool come =
            opened_.wait_for(lock, kPatience, [&] { return streams_.size() >= number; });
        EXPECT_TRUE(come);
        return come ? streams_[number - 1] : std::make_shared<FakeStream>();
    }
    ReplyWaiter<std::string> call() {
        ReplyWaiter<std::string> answer;
        link_->call(CallKind::kQuery, "x", Deadline::never(), answer.reply());
        return answer;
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
    consensus::Identity identity_{kA, kCluster, "http://127.0.0.1:1/"};
    std::mutex mutex_;
    std::condition_variable opened_;
    std::vector<std::shared_ptr<FakeStream>> streams_;
    std::vector<Gate::Pass> passes_;
    std::shared_ptr<CallLink> link_ =
        std::make_shared<CallLink>(LinkContext{options_, loop_, gate_, nullptr, random_, identity_},
                                   kB, *PeerUri::parse("http://127.0.0.1:1/"),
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

TEST_F(CallLinkTest, AStreamWhoseEndIsToldBeforeItsHelloIsNotWrittenTo) {
    auto first = call();
    const auto stream = wait_stream(1);
    link_->on_written(true);
    link_->on_broken();
    link_->on_frame(hello());
    auto second = call();
    EXPECT_EQ(stream->writes, 0);
    EXPECT_EQ(first.answers() + second.answers(), 0);
    // Nothing was sent on it, so all goes over the next one, which is opened at once.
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

TEST_F(CallLinkTest, CallsWaitAMomentForAPeerThatHasYetToLearnOfThisOne) {
    const auto unknown =
        make_error(ErrorCode::kUnavailable, ErrorReason::kCallerUnknown, "who is peer 1?");
    auto first = call();
    wait_stream(1);
    loop_.post([&] { link_->on_ended(unknown); });
    wait_stream(2);
    auto second = call();
    EXPECT_EQ(first.answers() + second.answers(), 0);
    link_->on_written(true);
    link_->on_frame(hello());
    const auto stream = wait_stream(2);
    EXPECT_EQ(stream->frame.calls_size(), 2);
    link_->on_broken();
    loop_.post([&] { link_->on_ended({ErrorCode::kUnavailable, "the peer closed the stream"}); });
    EXPECT_FALSE(first.wait().ok());
    EXPECT_FALSE(second.wait().ok());
    // One that goes on to refuse is away.
    auto third = call();
    for (std::size_t number = 3; third.answers() == 0; ++number) {
        wait_stream(number);
        ReplyWaiter<bool> told;
        loop_.post([&, reply = told.reply()]() mutable {
            link_->on_ended(unknown);
            reply(true);
        });
        ASSERT_TRUE(told.wait().ok());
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
    EXPECT_EQ(link_->membership_status(), CallLink::MembershipStatus::kRemoved);
    EXPECT_FALSE(link_->connection_refused());
}

}  // namespace
}  // namespace qdrantd::p2p
