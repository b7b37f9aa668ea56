// SPDX-License-Identifier: Apache-2.0
// Tests of Server and Channels over loopback.
#include <thread>

#include <qdrantd/p2p/single_poller.hpp>

#include "p2p/testing/peer_fixture.hpp"

namespace qdrantd::p2p {
namespace {

constexpr PeerId kA{1};
constexpr PeerId kB{2};
constexpr PeerId kC{3};

ChannelsOptions large_queue() {
    ChannelsOptions options;
    options.queue_messages = 10'000;
    return options;
}

void connect(Peer& a, Peer& b) {
    a.channels->set_peers({{a.id, a.uri()}, {b.id, b.uri()}});
    b.channels->set_peers({{a.id, a.uri()}, {b.id, b.uri()}});
}

TEST(Streams, PreserveOrderPerSender) {
    Peer a(1, large_queue());
    Peer b(2, large_queue());
    Peer c(3, large_queue());
    const std::map<PeerId, std::string> book = {{kA, a.uri()}, {kB, b.uri()}, {kC, c.uri()}};
    for (auto* peer : {&a, &b, &c})
        peer->channels->set_peers(book);
    for (std::uint64_t i = 0; i < 3000; ++i) {
        a.send(kC, i, i % 50);
        b.send(kC, i);
    }
    ASSERT_TRUE(c.inbox.wait_messages(6000));
    std::map<PeerId, std::uint64_t> next;
    for (const auto& message : c.inbox.messages()) {
        EXPECT_EQ(message.index, next[message.from]++);
        EXPECT_EQ(message.to, kC);
        if (message.from == kA && message.index % 50 != 0) {
            ASSERT_EQ(message.entries.size(), 1U);
            EXPECT_EQ(message.entries[0].data.size(), message.index % 50);
        }
    }
    c.send(kA, 77);
    ASSERT_TRUE(a.inbox.wait_messages(1));
    EXPECT_EQ(a.inbox.messages()[0].index, 77U);
    EXPECT_TRUE(c.connections.wait(1));
    EXPECT_TRUE(a.channels->send_failures().empty());
}

TEST(Streams, NeedOnePollingThread) {
    const SinglePoller poller;
    Peer a(1);
    Peer b(2);
    connect(a, b);
    for (std::uint64_t i = 0; i < 100; ++i) {
        a.send(kB, i);
        b.send(kA, i);
    }
    EXPECT_TRUE(a.inbox.wait_messages(100));
    EXPECT_TRUE(b.inbox.wait_messages(100));
}

TEST(Streams, RejectAnotherCluster) {
    Peer a(1);
    Peer b(2);
    a.channels->set_identity({kA, kCluster + 1, a.uri()});
    a.channels->set_peers({{kB, b.uri()}});
    a.send(kB, 1);
    EXPECT_TRUE(a.wait_failing("another cluster"));
    EXPECT_TRUE(a.reports.wait(1));
    EXPECT_TRUE(b.inbox.messages().empty());
    ReplyWaiter<consensus::PeerReport> report;
    a.channels->request_report(kB, Deadline::after(kWaitTimeout), report.reply());
    EXPECT_EQ(report.wait().error().code, ErrorCode::kPreconditionFailed);
}

TEST(Streams, RejectMessagesForAnotherPeer) {
    Peer a(1);
    Peer b(2);
    a.channels->set_peers({{kC, b.uri()}});
    a.send(kC, 1);
    EXPECT_TRUE(a.wait_failing("this is peer 2, not peer 3"));
    EXPECT_TRUE(b.inbox.messages().empty());
}

TEST(Streams, RejectSenderRemovedAfterConnecting) {
    Peer a(1);
    Peer b(2);
    connect(a, b);
    a.send(kB, 1);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    b.inbox.set_membership_status(kA, MembershipStatus::kRemoved);
    a.send(kB, 2, raft::MessageKind::kPreVote);
    EXPECT_TRUE(a.wait_failing("removed from the cluster"));
    EXPECT_EQ(b.inbox.messages().size(), 1U);
    ReplyWaiter<std::uint64_t> applied;
    a.channels->wait_applied(kB, 1, Deadline::after(kWaitTimeout), applied.reply());
    EXPECT_EQ(applied.wait().error().code, ErrorCode::kPreconditionFailed);
}

TEST(Streams, AcceptRemovedSenderThatIsLeader) {
    Peer a(1);
    Peer b(2);
    connect(a, b);
    b.inbox.set_membership_status(kA, MembershipStatus::kRemoved);
    a.send(kB, 1, raft::MessageKind::kHeartbeat);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    EXPECT_EQ(b.inbox.met_peers().at(kA), a.uri());
}

TEST(Streams, AcceptUnknownSenderAndReachIt) {
    Peer a(1);
    Peer b(2);
    b.inbox.set_membership_status(kA, MembershipStatus::kUnknown);
    a.channels->set_peers({{kB, b.uri()}});
    a.send(kB, 1);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    const auto unknown_peers = b.inbox.met_peers();
    ASSERT_TRUE(unknown_peers.contains(kA));
    EXPECT_EQ(unknown_peers.at(kA), a.uri());
    b.channels->introduce(kA, unknown_peers.at(kA));
    b.send(kA, 5);
    EXPECT_TRUE(a.inbox.wait_messages(1));
}

TEST(Streams, ReportTheUriOfAMember) {
    for (const bool inferred : {false, true}) {
        ChannelsOptions options;
        options.dial.uri_is_inferred = inferred;
        Peer a(1, std::move(options));
        Peer b(2);
        a.channels->set_identity({kA, kCluster, "http://moved:7000/"});
        a.channels->set_peers({{kB, b.uri()}});
        a.send(kB, 1);
        ASSERT_TRUE(b.inbox.wait_messages(1));
        EXPECT_EQ(b.inbox.member_uris().at(kA), inferred ? uri_of(7000) : "http://moved:7000/");
    }
}

TEST(Streams, AMovedMemberIsDialledAtItsNewAddress) {
    Peer a(1);
    Peer b(2);
    Peer gone(3);
    a.channels->set_peers({{kB, gone.uri()}});
    a.channels->redirect(kB, b.uri());
    a.channels->redirect(kC, b.uri());  // not in the address book
    a.send(kB, 5);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    EXPECT_EQ(b.inbox.messages()[0].index, 5U);
    EXPECT_TRUE(gone.inbox.messages().empty());
    ReplyWaiter<consensus::PeerReport> report;
    a.channels->request_report(kC, Deadline::after(kWaitTimeout), report.reply());
    EXPECT_EQ(report.wait().error().code, ErrorCode::kNotFound);
}

TEST(Streams, ARedirectSurvivesChangesOfOtherAddresses) {
    Peer a(1);
    Peer b(2);
    Peer gone(3);
    a.channels->set_peers({{kB, gone.uri()}});
    a.channels->redirect(kB, b.uri());
    a.channels->set_peers({{kB, gone.uri()}, {kC, gone.uri()}});
    a.send(kB, 5);
    EXPECT_TRUE(b.inbox.wait_messages(1));
}

TEST(Streams, AFullQueueDropsAndReports) {
    ChannelsOptions options;
    options.queue_messages = 8;
    Peer a(1, options);
    Peer b(2);
    connect(a, b);
    a.send(kB, 0);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    b.inbox.block(true);
    std::uint64_t sent = 1;
    std::string error;
    ASSERT_TRUE(a.wait_failures([&](const auto& failures) {
        a.send(kB, sent++, 256U << 10);
        if (!failures.empty()) error = failures.begin()->second.latest_error;
        return !failures.empty() && failures.begin()->second.count >= 50;
    }));
    EXPECT_NE(error.find("already queued"), std::string::npos) << error;
    EXPECT_TRUE(a.reports.wait(1));
    b.inbox.block(false);
    // The queued messages arrive, after the one that was sent before the inbox blocked.
    ASSERT_TRUE(b.inbox.wait_messages(9));
    EXPECT_TRUE(a.wait_healthy());
    EXPECT_LT(b.inbox.messages().size(), sent);
}

TEST(Streams, ReconnectToRestartedPeer) {
    Peer a(1);
    Peer b(2);
    connect(a, b);
    a.send(kB, 1);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    const auto port = b.server->port();
    const auto address = b.uri();
    b.server->stop();
    ASSERT_TRUE(a.wait_failures([&](const auto& failures) {
        return failures.contains(address) && failures.at(address).count >= 2 &&
               failures.at(address).latest_error_unix_ms > 0;
    }));
    EXPECT_TRUE(a.reports.wait(2));
    b.restart(port);
    // The link reconnects even though it has nothing to send.
    ASSERT_TRUE(a.wait_healthy());
    a.send(kB, 2);
    ASSERT_TRUE(b.inbox.wait_messages(2));
    EXPECT_EQ(b.inbox.messages()[1].index, 2U);
}

TEST(Streams, ReconnectImmediatelyOnRequest) {
    ChannelsOptions options;
    options.backoff_min = options.backoff_max = 10 * kWaitTimeout;
    Peer a(1, options);
    Peer b(2);
    connect(a, b);
    a.send(kB, 1);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    const auto port = b.server->port();
    b.server->stop();
    ASSERT_TRUE(a.wait_failures([](const auto& failures) { return !failures.empty(); }));
    b.restart(port);
    a.channels->reconnect_now(kB);
    EXPECT_TRUE(a.wait_healthy());
}

TEST(Streams, GiveUpOnUnresponsiveAddress) {
    ChannelsOptions options;
    options.dial.connection_timeout = std::chrono::milliseconds(50);
    Peer a(1, options);
    const SilentPort silent;
    a.channels->set_peers({{kB, uri_of(silent.port())}});
    a.send(kB, 1);
    EXPECT_TRUE(a.reports.wait(2));
    EXPECT_TRUE(a.wait_failing(""));
    ReplyWaiter<std::uint64_t> applied;
    a.channels->wait_applied(kB, 1, Deadline::after(std::chrono::milliseconds(100)),
                             applied.reply());
    EXPECT_FALSE(applied.wait().ok());
}

TEST(Streams, FollowAPeerToItsNewAddressAndForgetRemovedOnes) {
    Peer a(1);
    Peer b(2);
    connect(a, b);
    a.send(kB, 1);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    b.restart(0);
    connect(a, b);
    a.send(kB, 2);
    ASSERT_TRUE(b.inbox.wait_messages(2));
    ASSERT_TRUE(a.wait_healthy());
    b.server->stop();
    ASSERT_TRUE(a.wait_failures([](const auto& failures) { return !failures.empty(); }));
    a.channels->set_peers({{kA, a.uri()}});
    EXPECT_TRUE(a.channels->send_failures().empty());
    a.send(kB, 3);
    EXPECT_TRUE(a.channels->send_failures().empty());
}

TEST(Streams, AnOversizedMessageIsDroppedAndOthersGoOn) {
    ChannelsOptions options;
    options.message_bytes = 100'000;
    Peer a(1, options);
    Peer b(2);
    connect(a, b);
    a.send(kB, 1, 100'000);
    EXPECT_TRUE(a.wait_failing("above the limit of 100000"));
    a.send(kB, 2, 90'000);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    EXPECT_EQ(b.inbox.messages()[0].index, 2U);
    EXPECT_TRUE(a.wait_healthy());
}

TEST(Streams, RejectFramesAboveReceiverLimit) {
    Peer a(1);
    Peer b(2);
    b.server->stop();
    ServerOptions narrow;
    narrow.message_bytes = 100'000;
    b.server = start_server(b.inbox, kB, 0, narrow);
    connect(a, b);
    a.send(kB, 1, 200'000);
    ASSERT_TRUE(a.reports.wait(1));
    ASSERT_TRUE(a.wait_healthy());
    a.send(kB, 2);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    EXPECT_EQ(b.inbox.messages()[0].index, 2U);
}

raft::Message snapshot_message(std::uint64_t index, std::size_t bytes) {
    auto snapshot = std::make_shared<raft::Snapshot>();
    snapshot->index = index;
    snapshot->term = 1;
    snapshot->conf.voters = {kA, kB};
    for (std::size_t i = 0; i < bytes; ++i)
        snapshot->data.push_back(static_cast<char>(i * 31 / 7));
    raft::Message message;
    message.kind = raft::MessageKind::kSnapshot;
    message.from = kA;
    message.to = kB;
    message.term = 1;
    message.snapshot = std::move(snapshot);
    return message;
}

TEST(Streams, InterleaveMessagesWithSnapshotParts) {
    Peer a(1);
    Peer b(2);
    connect(a, b);
    const auto snapshot = snapshot_message(9, 5U << 20);
    a.channels->send(snapshot);
    for (std::uint64_t i = 0; i < 10; ++i)
        a.send(kB, i);
    ASSERT_TRUE(b.inbox.wait_messages(11));
    const auto messages = b.inbox.messages();
    EXPECT_EQ(messages.back().kind, raft::MessageKind::kSnapshot);
    ASSERT_TRUE(messages.back().snapshot);
    EXPECT_EQ(messages.back().snapshot->data, snapshot.snapshot->data);
    EXPECT_EQ(messages.back().snapshot->conf, snapshot.snapshot->conf);
}

TEST(Streams, RetainSnapshotWhilePeerIsDown) {
    Peer a(1);
    Peer b(2);
    connect(a, b);
    const auto port = b.server->port();
    b.server->stop();
    a.send(kB, 1);
    ASSERT_TRUE(a.reports.wait(1));
    a.channels->send(snapshot_message(9, 1U << 20));
    b.restart(port);
    ASSERT_TRUE(b.inbox.wait_messages(1));
    EXPECT_EQ(b.inbox.messages()[0].kind, raft::MessageKind::kSnapshot);
}

TEST(Calls, ReturnResponses) {
    Peer a(1);
    Peer b(2);
    connect(a, b);
    ReplyWaiter<consensus::PeerReport> report;
    a.channels->request_report(kB, Deadline::after(kWaitTimeout), report.reply());
    const auto response = report.wait();
    ASSERT_TRUE(response.ok()) << describe(response.error());
    EXPECT_EQ(response->id, kB);
    EXPECT_EQ(response->version, "1.2.3");
    EXPECT_EQ(response->applied, 7U);
    EXPECT_EQ(response->role, "Leader");
    EXPECT_TRUE(response->is_voter);
    EXPECT_EQ(response->state_hash, UINT64_MAX);
    EXPECT_EQ(response->thread_state, "stopped_with_err");
    EXPECT_EQ(response->thread_error, "the disk is full");
    EXPECT_EQ(response->last_update_unix_ms, 12345);

    ReplyWaiter<std::uint64_t> applied;
    a.channels->wait_applied(kB, 41, Deadline::after(kWaitTimeout), applied.reply());
    ASSERT_TRUE(b.inbox.wait_waiters(1));
    b.inbox.reply_to_waiters();
    EXPECT_EQ(*applied.wait(), 42U);

    ReplyWaiter<std::uint64_t> unknown_peer;
    a.channels->wait_applied(kC, 1, Deadline::after(kWaitTimeout), unknown_peer.reply());
    EXPECT_EQ(unknown_peer.wait().error().code, ErrorCode::kNotFound);
}

TEST(Calls, FailAtDeadlineAndWhenPeerIsDown) {
    Peer a(1);
    Peer b(2);
    connect(a, b);
    ReplyWaiter<std::uint64_t> late;
    a.channels->wait_applied(kB, 1, Deadline::after(std::chrono::milliseconds(50)), late.reply());
    EXPECT_EQ(late.wait().error().code, ErrorCode::kTimeout);
    b.server->stop();
    // A reply after the server has stopped is dropped.
    b.inbox.reply_to_waiters();
    ReplyWaiter<std::uint64_t> gone;
    a.channels->wait_applied(kB, 1, Deadline::after(kWaitTimeout), gone.reply());
    EXPECT_EQ(gone.wait().error().code, ErrorCode::kUnavailable);
}

TEST(Calls, AreBounded) {
    ChannelsOptions options;
    options.calls_max = 3;
    Peer a(1, options);
    Peer b(2);
    connect(a, b);
    std::vector<ReplyWaiter<std::uint64_t>> waiting(3);
    for (auto& waiter : waiting)
        a.channels->wait_applied(kB, 1, Deadline::after(kWaitTimeout), waiter.reply());
    ReplyWaiter<std::uint64_t> over;
    a.channels->wait_applied(kB, 1, Deadline::after(kWaitTimeout), over.reply());
    EXPECT_EQ(over.wait().error().code, ErrorCode::kUnavailable);
    ASSERT_TRUE(b.inbox.wait_waiters(3));
    a.channels->stop();
    for (auto& waiter : waiting)
        EXPECT_EQ(waiter.wait().error().code, ErrorCode::kUnavailable);
    b.server->stop();
    b.inbox.reply_to_waiters();
}

TEST(Shutdown, RepliesToEveryCallOnceUnderLoad) {
    for (const bool server_first : {false, true}) {
        Peer a(1);
        Peer b(2);
        connect(a, b);
        std::atomic<bool> stop = false;
        std::vector<ReplyWaiter<consensus::PeerReport>> reports(500);
        std::thread messages([&] {
            for (std::uint64_t i = 0; !stop; ++i) {
                a.send(kB, i, 1000);
                b.send(kA, i);
            }
        });
        std::thread calls([&] {
            for (auto& report : reports)
                a.channels->request_report(kB, Deadline::after(kWaitTimeout), report.reply());
        });
        ASSERT_TRUE(b.inbox.wait_messages(50));
        if (server_first) b.server->stop();
        a.channels->stop();
        b.channels->stop();
        calls.join();
        stop = true;
        messages.join();
        b.server->stop();
        for (auto& report : reports) {
            EXPECT_NE(report.wait().ok() ? ErrorCode::kUnavailable : report.wait().error().code,
                      ErrorCode::kInternal);
            EXPECT_EQ(report.reply_count(), 1);
        }
    }
}

TEST(ServerStart, NamesTheAddressItCannotBind) {
    Peer a(1);
    ServerOptions options;
    options.host = "127.0.0.1";
    options.port = a.server->port();
    Inbox inbox;
    const auto second = Server::start(options, inbox);
    ASSERT_FALSE(second.ok());
    EXPECT_EQ(second.error().code, ErrorCode::kIo);
    EXPECT_NE(second.error().message.find(std::to_string(options.port)), std::string::npos);
}

}  // namespace
}  // namespace qdrantd::p2p
