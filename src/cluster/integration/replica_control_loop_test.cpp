// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>

#include "cluster/testing/replica_fixture.hpp"

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;

constexpr PeerId kOne{1};
constexpr PeerId kTwo{2};

/// Consensus over a FakeLog, whose leader the test chooses.
class LedConsensus final : public consensus::Consensus {
  public:
    LedConsensus(PeerId self, FakeLog& log) : self_(self), log_(log) {}

    [[nodiscard]] std::shared_ptr<const consensus::MetaSnapshot> published() const override {
        return log_.published();
    }
    void propose(meta::Change change, Deadline deadline, Reply<bool> reply) override {
        log_.propose(std::move(change), deadline, std::move(reply));
    }
    void barrier(Deadline deadline, Reply<std::uint64_t> reply) override {
        ++barriers;
        log_.barrier(deadline, std::move(reply));
    }
    void start() override {}
    void stop() override {}
    void step_down(Deadline, Reply<bool> reply) override { reply(false); }
    [[nodiscard]] consensus::ConsensusStatus hashed_status() const override { return status(); }
    [[nodiscard]] consensus::ConsensusStatus status() const override {
        consensus::ConsensusStatus status;
        status.term = 1;
        status.leader = PeerId(leader.load());
        status.role = status.leader == self_ ? raft::Role::kLeader : raft::Role::kFollower;
        status.commit = status.applied = log_.published()->index;
        return status;
    }
    bool receive(raft::Message) override { return true; }
    void report_unreachable(PeerId) override {}
    void report_reachable(PeerId) override {}
    void report_peer_down(PeerId) override {}
    void admit(consensus::JoinRequest, Deadline, Reply<consensus::JoinResult> reply) override {
        reply(Error{ErrorCode::kUnsupported, "not in this test"});
    }
    void remove_peer(PeerId, bool, Deadline, Reply<bool> reply) override { reply(false); }
    void announce(std::string, Deadline, Reply<bool> reply) override { reply(true); }
    void request_snapshot() override {}
    void wait_applied(std::uint64_t, Deadline, Reply<std::uint64_t> reply) override {
        reply(published()->index);
    }

    std::atomic<std::uint64_t> leader = kOne.value;
    std::atomic<int> barriers = 0;

  private:
    const PeerId self_;
    FakeLog& log_;
};

/// Calls to the other peer, whose process the test can kill.
class SwitchedCalls final : public PeerCalls {
  public:
    explicit SwitchedCalls(PeerCalls& calls) : calls_(calls) {}
    void call(PeerId to, CallKind kind, std::string body, Deadline deadline,
              Reply<std::string> reply) override {
        if (down) return reply(Error{ErrorCode::kUnavailable, "the peer is down"});
        calls_.call(to, kind, std::move(body), deadline, std::move(reply));
    }
    void send_message(PeerId to, std::string message) override {
        if (!down) calls_.send_message(to, std::move(message));
    }
    [[nodiscard]] bool connection_refused(PeerId) const override { return down; }

    std::atomic<bool> down = false;

  private:
    PeerCalls& calls_;
};

/// One peer with its control loop. Calls between peers are direct.
struct ControlLoopPeer {
    ControlLoopPeer(const std::string& directory, PeerId self, FakeLog& log)
        : replicas(directory, self, log),
          calls(replicas.calls),
          consensus(self, log),
          control_loop(dependencies()) {
        replicas.on_propose = [this](const ShardChange& change) { control_loop.propose(change); };
        control_loop.register_handlers(table);
        table.set_listener([this](PeerId from, const std::string& message) {
            replicas.directory.receive(from, message);
        });
    }
    ReplicaControlLoop::Dependencies dependencies() {
        ReplicaControlLoop::Dependencies deps;
        deps.self = replicas.self;
        deps.consensus = &consensus;
        deps.calls = &calls;
        deps.directory = &replicas.directory;
        return deps;
    }
    bool may_serve() {
        return replicas.directory.lease().may_serve(replicas.directory.applied(),
                                                    SystemClock::instance().now());
    }

    ReplicaPeer replicas;
    SwitchedCalls calls;
    LedConsensus consensus;
    CallTable table;
    ReplicaControlLoop control_loop;
};

class ReplicaControlLoopTest : public ::testing::Test {
  protected:
    ReplicaControlLoopTest() {
        for (const auto peer : {kOne, kTwo}) {
            commit_change(meta::PutPeer{peer, fmt::format("http://{}", peer.value)});
            commit_change(meta::PeerStarted{peer, ReplicaPeer::start_of(peer)});
        }
        ignore_result(second_log_.catch_up(), "the proposer gets the result");
        one_ = std::make_unique<ControlLoopPeer>(directory_.sub("1"), kOne, first_log_);
        two_ = std::make_unique<ControlLoopPeer>(directory_.sub("2"), kTwo, second_log_);
        one_->replicas.calls.handlers = {{kTwo, &two_->table}};
        two_->replicas.calls.handlers = {{kOne, &one_->table}};
    }
    ~ReplicaControlLoopTest() override {
        one_->control_loop.stop();
        two_->control_loop.stop();
        one_->replicas.stop();
        two_->replicas.stop();
    }
    void commit_change(meta::Change change) {
        const auto committed = sync_wait<bool>([&](auto reply) {
            first_log_.propose(std::move(change), Deadline::never(), std::move(reply));
        });
        ASSERT_TRUE(committed.ok());
    }
    void start() {
        one_->control_loop.start();
        two_->control_loop.start();
    }
    /// Returns the leader's replica set, after the other peer has caught up.
    replication::ReplicaSet set(const GlobalShardId& shard) {
        ignore_result(second_log_.catch_up(), "the proposer gets the result");
        return *one_->replicas.directory.set_of(shard)();
    }

    TestDirectory directory_;
    std::shared_ptr<CommittedEntries> committed_ = std::make_shared<CommittedEntries>();
    FakeLog first_log_{committed_};
    FakeLog second_log_{committed_};
    std::unique_ptr<ControlLoopPeer> one_;
    std::unique_ptr<ControlLoopPeer> two_;
};

TEST_F(ReplicaControlLoopTest, LeaderGrantsLeasesAfterConfirmingLeadership) {
    EXPECT_FALSE(one_->control_loop.majority());
    start();
    EXPECT_TRUE(eventually([&] { return one_->may_serve() && two_->may_serve(); }));
    EXPECT_GT(one_->consensus.barriers, 0);
    EXPECT_EQ(two_->consensus.barriers, 0);
    EXPECT_TRUE(one_->control_loop.majority() && two_->control_loop.majority());
    // A leader that cannot confirm its leadership grants no leases, and earlier leases expire.
    first_log_.without_leader = true;
    EXPECT_TRUE(eventually([&] { return !one_->may_serve() && !two_->may_serve(); }));
}

TEST_F(ReplicaControlLoopTest, FollowerLearnsRemainingLeaseFromLeader) {
    start();
    ASSERT_TRUE(eventually([&] { return two_->may_serve(); }));
    const auto remaining = sync_wait<Duration>(
        [&](auto reply) { two_->control_loop.lease_remaining(kTwo, 0, std::move(reply)); });
    ASSERT_TRUE(remaining.ok()) << describe(remaining.error());
    EXPECT_LE(*remaining, replication::kLeaseDurationWithDrift);
}

TEST_F(ReplicaControlLoopTest, NoPeerServesOrSeesQuorumWithoutLeader) {
    start();
    ASSERT_TRUE(eventually([&] { return two_->may_serve(); }));
    one_->consensus.leader = 0;
    two_->consensus.leader = 0;
    EXPECT_TRUE(eventually(
        [&] { return !one_->control_loop.majority() && !two_->control_loop.majority(); }));
    EXPECT_TRUE(eventually([&] { return !one_->may_serve() && !two_->may_serve(); }));
}

TEST_F(ReplicaControlLoopTest, LeaderPromotesPrimaryAndAcceptsProposals) {
    const auto shard = make_shared_shard(first_log_, "c", {kTwo, kOne});
    ignore_result(second_log_.catch_up(), "the proposer gets the result");
    start();
    // There is no primary until a promotion names its process start.
    ASSERT_TRUE(eventually([&] {
        const auto current = set(shard);
        return current.primary == kTwo && current.primary_start == ReplicaPeer::start_of(kTwo);
    }));
    // The primary proposes to remove the other replica, as it would if that replica lagged. A
    // proposal that comes too early is dropped, so the primary repeats it.
    replication::SetChange change;
    auto next = SystemClock::instance().now();
    EXPECT_TRUE(eventually([&] {
        const auto current = set(shard);
        if (current.in_sync(kOne) && SystemClock::instance().now() >= next) {
            next = SystemClock::instance().now() + std::chrono::milliseconds(100);
            change.kind = ChangeKind::kRemove;
            change.epoch = current.epoch;
            change.version = current.version;
            change.peer = kOne;
            two_->control_loop.propose({shard, change});
        }
        return !current.in_sync(kOne);
    }));
    EXPECT_TRUE(set(shard).in_sync(kTwo)) << "the last in-sync replica is never removed";
    // The removed replica is responsive, so it rejoins automatically.
    EXPECT_TRUE(eventually([&] { return set(shard).in_sync(kOne); }));
}

TEST_F(ReplicaControlLoopTest, FailsOverFromDeadPeerAndRemovesIt) {
    const auto shard = make_shared_shard(first_log_, "c", {kTwo, kOne});
    ignore_result(second_log_.catch_up(), "the proposer gets the result");
    start();
    ASSERT_TRUE(
        eventually([&] { return set(shard).primary_start == ReplicaPeer::start_of(kTwo); }));
    two_->control_loop.stop();
    one_->calls.down = true;
    EXPECT_TRUE(eventually([&] { return set(shard).primary == kOne; }));
    EXPECT_TRUE(eventually([&] { return !set(shard).in_sync(kTwo); }));
    EXPECT_TRUE(set(shard).in_sync(kOne));
}

TEST_F(ReplicaControlLoopTest, RemovesPeerThatIsShuttingDown) {
    const auto shard = make_shared_shard(first_log_, "c", {kTwo, kOne});
    ignore_result(second_log_.catch_up(), "the proposer gets the result");
    start();
    ASSERT_TRUE(
        eventually([&] { return set(shard).primary_start == ReplicaPeer::start_of(kTwo); }));
    EXPECT_TRUE(eventually([&] {
        two_->control_loop.begin_shutdown();
        return set(shard).primary == kOne;
    }));
    EXPECT_FALSE(set(shard).in_sync(kTwo));
}

TEST_F(ReplicaControlLoopTest, FollowerRejectsReports) {
    start();
    ASSERT_TRUE(eventually([&] { return two_->may_serve(); }));
    PeerHeartbeat heartbeat;
    heartbeat.lease = {kOne, 1, 0};
    const auto response = sync_wait<std::string>([&](auto reply) {
        two_->table.handle(kOne, CallKind::kReport, to_wire(heartbeat), Deadline::never(),
                           std::move(reply));
    });
    ASSERT_FALSE(response.ok());
    EXPECT_EQ(response.error().code, ErrorCode::kUnavailable);
    // A peer cannot report on behalf of another.
    const auto forged = sync_wait<std::string>([&](auto reply) {
        one_->table.handle(kTwo, CallKind::kReport, to_wire(heartbeat), Deadline::never(),
                           std::move(reply));
    });
    EXPECT_FALSE(forged.ok());
    const auto corrupt = sync_wait<std::string>([&](auto reply) {
        one_->table.handle(kTwo, CallKind::kReport, "?", Deadline::never(), std::move(reply));
    });
    EXPECT_FALSE(corrupt.ok());
}

TEST_F(ReplicaControlLoopTest, RejectsReportsAfterStop) {
    start();
    ASSERT_TRUE(eventually([&] { return two_->may_serve(); }));
    one_->control_loop.stop();
    PeerHeartbeat heartbeat;
    heartbeat.lease = {kTwo, 1, 0};
    const auto response = sync_wait<std::string>([&](auto reply) {
        one_->table.handle(kTwo, CallKind::kReport, to_wire(heartbeat), Deadline::never(),
                           std::move(reply));
    });
    ASSERT_FALSE(response.ok());
    EXPECT_EQ(response.error().code, ErrorCode::kUnavailable);
}

}  // namespace
}  // namespace qdrantd::cluster
