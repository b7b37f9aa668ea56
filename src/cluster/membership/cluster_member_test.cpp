// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/cluster_member.hpp"

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/replication/serving_lease.hpp>

#include "cluster/membership/standalone_cluster.hpp"
#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

/// Consensus over a FakeLog. Committed entries are applied by catch_up().
class FakeConsensus final : public consensus::Consensus {
  public:
    explicit FakeConsensus(FakeLog& log) : log_(log) {}

    [[nodiscard]] std::shared_ptr<const consensus::MetaSnapshot> published() const override {
        return log_.published();
    }
    void propose(meta::Change change, Deadline deadline, Reply<bool> reply) override {
        log_.propose(std::move(change), deadline, std::move(reply));
    }
    void barrier(Deadline deadline, Reply<std::uint64_t> reply) override {
        ignore_result(log_.catch_up(), "the proposer gets the result");
        log_.barrier(deadline, std::move(reply));
    }
    void start() override {}
    void stop() override {}
    void step_down(Deadline, Reply<bool> reply) override { reply(false); }
    [[nodiscard]] consensus::ConsensusStatus hashed_status() const override { return status(); }
    [[nodiscard]] consensus::ConsensusStatus status() const override {
        consensus::ConsensusStatus status;
        status.identity = {kSelf, 1, "http://self:6335"};
        status.role = raft::Role::kFollower;
        status.leader = leader;
        status.thread_state = thread_state;
        status.thread_error = thread_error;
        status.applied = log_.published()->index;
        return status;
    }
    bool receive(raft::Message) override { return true; }
    void report_unreachable(PeerId) override {}
    void report_reachable(PeerId) override {}
    void report_peer_down(PeerId) override {}
    void admit(consensus::JoinRequest, Deadline, Reply<consensus::JoinResult> reply) override {
        reply(Error{ErrorCode::kUnsupported, "not in this test"});
    }
    void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) override {
        if (!force && published()->state.has_replicas(peer)) {
            reply(Error{ErrorCode::kBadRequest, "has shards"});
            return;
        }
        propose(meta::RemovePeer{peer}, deadline, std::move(reply));
    }
    void announce(std::string, Deadline, Reply<bool> reply) override { reply(true); }
    void request_snapshot() override { ++snapshot_requests; }
    void wait_applied(std::uint64_t index, Deadline, Reply<std::uint64_t> reply) override {
        if (stuck) {
            reply(Error{ErrorCode::kTimeout, "not applied in time"});
            return;
        }
        ignore_result(log_.catch_up(index), "the proposer gets the result");
        reply(published()->index);
    }

    int snapshot_requests = 0;
    bool stuck = false;
    std::atomic<PeerId> leader{PeerId()};  // a check that timed out may still read it
    consensus::ConsensusStatus::ThreadState thread_state =
        consensus::ConsensusStatus::ThreadState::kWorking;
    std::string thread_error;

  private:
    FakeLog& log_;
};

class ClusterMemberTest : public ::testing::Test {
  protected:
    ClusterMemberTest() {
        transport_.logs[kOther] = &other_log_;
        commit_change(meta::PutPeer{kSelf, "http://self:6335"});
    }
    void commit_change(meta::Change change) {
        const auto committed = sync_wait<bool>([&](auto reply) {
            other_log_.propose(std::move(change), Deadline::never(), std::move(reply));
        });
        ASSERT_TRUE(committed.ok());
    }
    std::unique_ptr<ClusterMember> make(bool joining = false) {
        return std::make_unique<ClusterMember>(
            ClusterMember::Dependencies{{cluster_, [this] { return opened_; }, joining}, "1.19.0"});
    }
    bool ready(ClusterMember& member) {
        const auto result =
            sync_wait<bool>([&](auto reply) { member.ready(Deadline::never(), std::move(reply)); });
        return result.ok() && *result;
    }

    std::shared_ptr<CommittedEntries> committed_ = std::make_shared<CommittedEntries>();
    FakeLog log_{committed_};
    FakeLog other_log_{committed_};
    FakeConsensus consensus_{log_};
    FakeTransport transport_;
    const ClusterContext cluster_{kSelf, &consensus_, &consensus_, &transport_};
    bool opened_ = true;
};

TEST_F(ClusterMemberTest, JoiningPeerIsReadyAfterCatchingUp) {
    const auto member = make(true);
    EXPECT_FALSE(ready(*member));  // knows no other peer
    commit_change(meta::PutPeer{kOther, "http://other:6335"});
    ignore_result(log_.catch_up(2), "the proposer gets the result");
    commit_change(meta::SetClusterKey{"k", "1"});
    consensus_.stuck = true;
    EXPECT_FALSE(ready(*member));  // lags behind the other peer
    consensus_.stuck = false;
    opened_ = false;
    EXPECT_FALSE(ready(*member));  // its shards are not open
    opened_ = true;
    EXPECT_TRUE(ready(*member));
    EXPECT_EQ(log_.published()->index, 3U);
    // Readiness is permanent.
    opened_ = false;
    consensus_.stuck = true;
    EXPECT_TRUE(ready(*member));
}

TEST_F(ClusterMemberTest, IsNotReadyUntilContactedByLeader) {
    commit_change(meta::PutPeer{kOther, "http://other:6335"});
    ignore_result(log_.catch_up(), "the proposer gets the result");
    const auto member = make();
    transport_.leader = kOther;
    EXPECT_FALSE(ready(*member));
    consensus_.leader = kOther;
    EXPECT_TRUE(ready(*member));
}

TEST_F(ClusterMemberTest, TheOnlyMemberIsReadyOnceItLeads) {
    ignore_result(log_.catch_up(), "the proposer gets the result");
    const auto member = make();
    EXPECT_FALSE(ready(*member));
    consensus_.leader = kSelf;
    EXPECT_TRUE(ready(*member));
}

TEST_F(ClusterMemberTest, AChangeIsAcknowledgedAfterTheLeaseOfAnUnreachablePeerHasExpired) {
    const PeerId unreachable(3);
    commit_change(meta::PutPeer{kOther, "http://other:6335"});
    commit_change(meta::PutPeer{unreachable, "http://third:6335"});
    ignore_result(log_.catch_up(), "the proposer gets the result");
    const auto time_until_acknowledged = [&](const Result<Duration>& remaining) {
        PeerCatchUp others(cluster_, [&](PeerId peer, auto, Reply<Duration> reply) {
            EXPECT_EQ(peer, unreachable);
            reply(remaining);
        });
        const auto started_at = SystemClock::instance().now();
        const auto done = sync_wait<bool>([&](Reply<bool> reply) {
            others.wait(*log_.published(), Deadline::after(Duration::zero()),
                        [reply = std::move(reply)]() mutable { reply(true); });
        });
        EXPECT_TRUE(done.ok());
        return SystemClock::instance().now() - started_at;
    };
    const Duration lease = std::chrono::milliseconds(50);
    EXPECT_GE(time_until_acknowledged(lease), lease);
    transport_.failures["http://third:6335"].count = 1;
    EXPECT_GE(time_until_acknowledged(Error{ErrorCode::kUnsupported, "an older leader"}),
              replication::kLeaseDurationWithDrift);
}

TEST_F(ClusterMemberTest, IsReadyIfNoOtherPeerIsReachable) {
    commit_change(meta::PutPeer{kOther, "http://other:6335"});
    ignore_result(log_.catch_up(), "the proposer gets the result");
    transport_.logs.clear();
    EXPECT_TRUE(ready(*make()));
}

TEST_F(ClusterMemberTest, ReportsPeerUrisAndResponsiveness) {
    commit_change(meta::PutPeer{kOther, "http://other:6335"});
    commit_change(meta::PutPeer{PeerId(3), "http://third:6335/"});
    ignore_result(log_.catch_up(), "the proposer gets the result");
    const auto member = make();
    const auto info = member->info();
    EXPECT_TRUE(info.enabled);
    EXPECT_EQ(info.peers, (std::map<PeerId, std::string>{{kSelf, "http://self:6335/"},
                                                         {kOther, "http://other:6335/"},
                                                         {PeerId(3), "http://third:6335/"}}));
    const auto health = sync_wait<std::map<PeerId, PeerHealth>>(
        [&](auto reply) { member->peers_health(Deadline::never(), std::move(reply)); });
    ASSERT_TRUE(health.ok());
    EXPECT_TRUE(health->at(kSelf).responsive);
    EXPECT_EQ(health->at(kSelf).report.version, "1.19.0");
    EXPECT_EQ(health->at(kSelf).report.role, "Follower");
    EXPECT_TRUE(health->at(kOther).responsive);
    EXPECT_FALSE(health->at(PeerId(3)).responsive);
}

TEST_F(ClusterMemberTest, KeysAreSetReadAndRemoved) {
    const auto member = make();
    const auto set = [&](std::optional<std::string> value) {
        return sync_wait<bool>([&](auto reply) {
            member->set_key("k", value, true, Deadline::never(), std::move(reply));
        });
    };
    const auto get = [&] {
        return *sync_wait<std::optional<std::string>>(
            [&](auto reply) { member->get_key("k", std::move(reply)); });
    };
    EXPECT_EQ(get(), std::nullopt);
    ASSERT_TRUE(set(R"({"a":1})").ok());
    EXPECT_EQ(get(), R"({"a":1})");
    EXPECT_EQ(*sync_wait<std::vector<std::string>>(
                  [&](auto reply) { member->list_keys(std::move(reply)); }),
              std::vector<std::string>{"k"});
    ASSERT_TRUE(set("null").ok());
    EXPECT_EQ(get(), std::nullopt);
    // Removing a missing key is not an error.
    EXPECT_TRUE(*set(std::nullopt));
}

TEST_F(ClusterMemberTest, HidesAndProtectsReservedKeys) {
    const auto member = make();
    const auto reserved = set_paused(true);
    commit_change(reserved);
    ignore_result(log_.catch_up(), "the proposer gets the result");
    EXPECT_TRUE(consensus_.published()->state.cluster_keys().contains(reserved.key));
    EXPECT_TRUE(sync_wait<std::vector<std::string>>([&](auto reply) {
                    member->list_keys(std::move(reply));
                })->empty());
    EXPECT_FALSE(sync_wait<std::optional<std::string>>([&](auto reply) {
                     member->get_key(reserved.key, std::move(reply));
                 })->has_value());
    const auto rejected = sync_wait<bool>([&](auto reply) {
        member->set_key(reserved.key, "1", true, Deadline::never(), std::move(reply));
    });
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kBadRequest);
}

TEST_F(ClusterMemberTest, RejectsKeyChangeWithoutWaitIfConsensusStopped) {
    const auto member = make();
    const auto set = [&] {
        return sync_wait<bool>([&](auto reply) {
            member->set_key("k", "1", false, Deadline::never(), std::move(reply));
        });
    };
    EXPECT_TRUE(set().ok());
    consensus_.thread_state = consensus::ConsensusStatus::ThreadState::kStoppedWithError;
    consensus_.thread_error = "consensus has stopped: disk full";
    EXPECT_EQ(set().error(), (Error{ErrorCode::kInternal, consensus_.thread_error}));
    consensus_.thread_state = consensus::ConsensusStatus::ThreadState::kWorking;
    commit_change(meta::RemovePeer{kSelf});
    ignore_result(log_.catch_up(), "the proposer gets the result");
    EXPECT_EQ(set().error(),
              (Error{ErrorCode::kInternal, "this peer was removed from the cluster"}));
}

TEST_F(ClusterMemberTest, JoiningPeerListsItself) {
    EXPECT_EQ(make(true)->info().peers,
              (std::map<PeerId, std::string>{{kSelf, "http://self:6335/"}}));
}

TEST_F(ClusterMemberTest, RemovingUnknownPeerSucceeds) {
    const auto member = make();
    EXPECT_TRUE(*sync_wait<bool>([&](auto reply) {
        member->remove_peer(PeerId(99), false, Deadline::never(), std::move(reply));
    }));
    EXPECT_TRUE(*sync_wait<bool>([&](auto reply) { member->recover(std::move(reply)); }));
    EXPECT_EQ(consensus_.snapshot_requests, 1);
}

TEST(StandaloneCluster, RejectsWithQdrantErrorText) {
    const TestDirectory directory;
    FakeLog log(std::make_shared<CommittedEntries>());
    TestPeer peer(directory.sub("storage"), kSelf, log, nullptr);
    StandaloneCluster standalone(peer.collections);
    EXPECT_FALSE(standalone.info().enabled);
    const auto rejected =
        sync_wait<bool>([&](auto reply) { standalone.recover(std::move(reply)); });
    EXPECT_EQ(rejected.error(),
              (Error{ErrorCode::kStandalone, "Qdrant is running in standalone mode"}));
}

}  // namespace
}  // namespace qdrantd::cluster
