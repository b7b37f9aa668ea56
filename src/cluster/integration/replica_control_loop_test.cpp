// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>

#include "cluster/testing/replica_fixture.hpp"

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;

constexpr PeerId kOne{1};
constexpr PeerId kTwo{2};

/// Consensus over a FakeLog, led by whom the test says.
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

/// Calls of the other peer, whose process may be gone.
class SwitchedCalls final : public PeerCalls {
  public:
    explicit SwitchedCalls(PeerCalls& calls) : calls_(calls) {}
    void call(PeerId to, CallKind kind, std::string body, Deadline deadline,
              Reply<std::string> reply) override {
        if (gone) return reply(Error{ErrorCode::kUnavailable, "it is gone"});
        calls_.call(to, kind, std::move(body), deadline, std::move(reply));
    }
    void send_message(PeerId to, std::string message) override {
        if (!gone) calls_.send_message(to, std::move(message));
    }
    [[nodiscard]] bool connection_refused(PeerId) const override { return gone; }

    std::atomic<bool> gone = false;

  private:
    PeerCalls& calls_;
};

/// One peer with its lane; calls between them go directly.
struct LanePeer {
    LanePeer(const std::string& directory, PeerId self, FakeLog& log)
        : replicas(directory, self, log), calls(replicas.calls), consensus(self, log), lane(parts()) {
        replicas.on_propose = [this](const ShardChange& change) { lane.propose(change); };
        table.serve(CallKind::kReport, [this](PeerId from, const std::string& body, Deadline,
                                              Reply<std::string> reply) {
            lane.handle_report(from, body, std::move(reply));
        });
        table.serve(CallKind::kPropose, [this](PeerId from, const std::string& body, Deadline,
                                               Reply<std::string> reply) {
            lane.handle_proposals(from, body, std::move(reply));
        });
        table.set_listener([this](PeerId from, const std::string& message) {
            replicas.directory.take(from, message);
        });
    }
    ReplicaControlLoop::Dependencies parts() {
        ReplicaControlLoop::Dependencies parts;
        parts.self = replicas.self;
        parts.consensus = &consensus;
        parts.calls = &calls;
        parts.directory = &replicas.directory;
        return parts;
    }
    bool may_serve() {
        return replicas.directory.lease().may_serve(replicas.directory.applied(),
                                                  SystemClock::instance().now());
    }

    ReplicaPeer replicas;
    SwitchedCalls calls;
    LedConsensus consensus;
    CallTable table;
    ReplicaControlLoop lane;
};

class ReplicaLaneTest : public ::testing::Test {
  protected:
    ReplicaLaneTest() {
        for (const auto peer : {kOne, kTwo}) {
            agree(meta::PutPeer{peer, fmt::format("http://{}", peer.value)});
            agree(meta::PeerStarted{peer, ReplicaPeer::start_of(peer)});
        }
        ignore_result(second_log_.catch_up(), "told to its proposer");
        one_ = std::make_unique<LanePeer>(directory_.sub("1"), kOne, first_log_);
        two_ = std::make_unique<LanePeer>(directory_.sub("2"), kTwo, second_log_);
        one_->replicas.calls.handlers = {{kTwo, &two_->table}};
        two_->replicas.calls.handlers = {{kOne, &one_->table}};
    }
    ~ReplicaLaneTest() override {
        one_->lane.stop();
        two_->lane.stop();
        one_->replicas.stop();
        two_->replicas.stop();
    }
    void agree(meta::Change change) {
        const auto agreed = await_reply<bool>([&](auto reply) {
            first_log_.propose(std::move(change), Deadline::never(), std::move(reply));
        });
        ASSERT_TRUE(agreed.ok());
    }
    void start() {
        one_->lane.start();
        two_->lane.start();
    }
    /// The set as the leader has it, once the other peer knows it, too.
    replication::ReplicaSet set(const GlobalShardId& shard) {
        ignore_result(second_log_.catch_up(), "told to its proposer");
        return *one_->replicas.directory.set_of(shard)();
    }

    TestDirectory directory_;
    std::shared_ptr<CommittedEntries> agreed_ = std::make_shared<CommittedEntries>();
    FakeLog first_log_{agreed_};
    FakeLog second_log_{agreed_};
    std::unique_ptr<LanePeer> one_;
    std::unique_ptr<LanePeer> two_;
};

TEST_F(ReplicaLaneTest, LeasesComeFromTheLeaderAfterARoundOfItsOwn) {
    EXPECT_FALSE(one_->lane.majority());
    start();
    EXPECT_TRUE(eventually([&] { return one_->may_serve() && two_->may_serve(); }));
    EXPECT_GT(one_->consensus.barriers, 0);
    EXPECT_EQ(two_->consensus.barriers, 0);
    EXPECT_TRUE(one_->lane.majority() && two_->lane.majority());
    // A leader whose rounds fail grants nothing, and what was granted runs out.
    first_log_.without_leader = true;
    EXPECT_TRUE(eventually([&] { return !one_->may_serve() && !two_->may_serve(); }));
}

TEST_F(ReplicaLaneTest, WithoutALeaderNobodyServesAndNoMajorityIsSeen) {
    start();
    ASSERT_TRUE(eventually([&] { return two_->may_serve(); }));
    one_->consensus.leader = 0;
    two_->consensus.leader = 0;
    EXPECT_TRUE(eventually([&] { return !one_->lane.majority() && !two_->lane.majority(); }));
    EXPECT_TRUE(eventually([&] { return !one_->may_serve() && !two_->may_serve(); }));
}

TEST_F(ReplicaLaneTest, TheLeaderNamesAPrimaryAndTakesProposalsOfOthers) {
    const auto shard = make_shared_shard(first_log_, "c", {kTwo, kOne});
    ignore_result(second_log_.catch_up(), "told to its proposer");
    start();
    // Nobody reigns before a promotion names the start of its process.
    ASSERT_TRUE(eventually([&] {
        const auto now = set(shard);
        return now.primary == kTwo && now.primary_start == ReplicaPeer::start_of(kTwo);
    }));
    // The primary wants the other one out, as it does where that one does not follow.
    // A proposal that comes too early is dropped, so the primary repeats it.
    replication::SetChange change;
    auto next = SystemClock::instance().now();
    EXPECT_TRUE(eventually([&] {
        const auto now = set(shard);
        if (now.in_sync(kOne) && SystemClock::instance().now() >= next) {
            next = SystemClock::instance().now() + std::chrono::milliseconds(100);
            change.kind = ChangeKind::kRemove;
            change.epoch = now.epoch;
            change.version = now.version;
            change.peer = kOne;
            two_->lane.propose({shard, change});
        }
        return !now.in_sync(kOne);
    }));
    EXPECT_TRUE(set(shard).in_sync(kTwo)) << "never the last one";
    // It answers, and so it comes back by itself.
    EXPECT_TRUE(eventually([&] { return set(shard).in_sync(kOne); }));
}

TEST_F(ReplicaLaneTest, AProcessThatIsGoneIsReplacedAndLeavesTheSet) {
    const auto shard = make_shared_shard(first_log_, "c", {kTwo, kOne});
    ignore_result(second_log_.catch_up(), "told to its proposer");
    start();
    ASSERT_TRUE(eventually([&] { return set(shard).primary_start == ReplicaPeer::start_of(kTwo); }));
    two_->lane.stop();
    one_->calls.gone = true;
    EXPECT_TRUE(eventually([&] { return set(shard).primary == kOne; }));
    EXPECT_TRUE(eventually([&] { return !set(shard).in_sync(kTwo); }));
    EXPECT_TRUE(set(shard).in_sync(kOne));
}

TEST_F(ReplicaLaneTest, WhoLeavesIsWaitedForNoMore) {
    const auto shard = make_shared_shard(first_log_, "c", {kTwo, kOne});
    ignore_result(second_log_.catch_up(), "told to its proposer");
    start();
    ASSERT_TRUE(eventually([&] { return set(shard).primary_start == ReplicaPeer::start_of(kTwo); }));
    EXPECT_TRUE(eventually([&] {
        two_->lane.begin_shutdown();
        return set(shard).primary == kOne;
    }));
    EXPECT_FALSE(set(shard).in_sync(kTwo));
}

TEST_F(ReplicaLaneTest, WhoAsksOneThatDoesNotLeadIsRefused) {
    start();
    ASSERT_TRUE(eventually([&] { return two_->may_serve(); }));
    PeerHeartbeat standing;
    standing.lease = {kOne, 1, 0};
    const auto asked = await_reply<std::string>(
        [&](auto reply) { two_->lane.handle_report(kOne, encode(standing), std::move(reply)); });
    ASSERT_FALSE(asked.ok());
    EXPECT_EQ(asked.error().code, ErrorCode::kUnavailable);
    // Nor does a peer speak for another one.
    const auto lied = await_reply<std::string>(
        [&](auto reply) { one_->lane.handle_report(kTwo, encode(standing), std::move(reply)); });
    EXPECT_FALSE(lied.ok());
    const auto corrupt = await_reply<std::string>(
        [&](auto reply) { one_->lane.handle_report(kTwo, "?", std::move(reply)); });
    EXPECT_FALSE(corrupt.ok());
}

TEST_F(ReplicaLaneTest, TheEndAnswersWhoWaits) {
    start();
    ASSERT_TRUE(eventually([&] { return two_->may_serve(); }));
    one_->lane.stop();
    PeerHeartbeat standing;
    standing.lease = {kTwo, 1, 0};
    const auto asked = await_reply<std::string>(
        [&](auto reply) { one_->lane.handle_report(kTwo, encode(standing), std::move(reply)); });
    ASSERT_FALSE(asked.ok());
    EXPECT_EQ(asked.error().code, ErrorCode::kUnavailable);
}

}  // namespace
}  // namespace qdrantd::cluster
