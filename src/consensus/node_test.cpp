// SPDX-License-Identifier: Apache-2.0
// Tests several Nodes on an in-memory network: joins, removals, leader changes and snapshots.
#include "consensus/node.hpp"

#include <gtest/gtest.h>

#include <qdrantd/raft/conf_change.hpp>

#include "consensus/testing/meta_commands.hpp"
#include "consensus/testing/node_cluster.hpp"

namespace qdrantd::consensus {
namespace {

constexpr PeerId kOne{1};
constexpr PeerId kTwo{2};
constexpr PeerId kThree{3};
constexpr PeerId kFour{4};

meta::Change set_key(const std::string& key) { return meta::SetClusterKey{key, "1"}; }

class NodeTest : public ::testing::Test {
  protected:
    NodeTest() : seed_(test_seed()), trace_(__FILE__, __LINE__, replay()), cluster_(seed_) {}

    [[nodiscard]] std::string replay() const {
        return "replay: QDRANTD_SEED=" + std::to_string(seed_) + " consensus_test";
    }
    void form(int peers) {
        cluster_.bootstrap(kOne);
        ASSERT_TRUE(cluster_.run_until([this] { return cluster_.leader() == kOne; }, 5));
        for (std::uint64_t id = 2; id <= static_cast<std::uint64_t>(peers); ++id) {
            ASSERT_TRUE(cluster_.admit_and_join(PeerId(id), kOne)) << error_of(PeerId(id));
        }
        ASSERT_TRUE(cluster_.run_until([this] { return cluster_.converged(); }));
    }
    [[nodiscard]] std::string error_of(PeerId peer) const {
        const auto& failure = cluster_.failure(peer);
        return failure ? describe(*failure) : "";
    }
    void expect_converged() {
        ASSERT_TRUE(cluster_.run_until([this] { return cluster_.converged(); }));
        const auto leader_id = cluster_.leader();
        for (const auto peer : cluster_.up()) {
            EXPECT_EQ(cluster_.published(peer)->state.hash(),
                      cluster_.published(leader_id)->state.hash());
        }
    }
    PeerId follower() {
        for (const auto peer : cluster_.up()) {
            if (peer != cluster_.leader()) return peer;
        }
        return {};
    }

    const std::uint64_t seed_;
    const ::testing::ScopedTrace trace_;
    NodeCluster cluster_;
};

TEST_F(NodeTest, FirstPeerLeadsImmediatelyAndKeepsItsState) {
    cluster_.bootstrap(kOne);
    EXPECT_EQ(cluster_.leader(), kOne);
    EXPECT_TRUE(*cluster_.change(kOne, set_key("a")));
    EXPECT_EQ(cluster_.published(kOne)->state.peers().at(kOne), NodeCluster::uri_of(kOne));
    EXPECT_NE(cluster_.store(kOne).identity().cluster_id, 0U);
    EXPECT_EQ(*cluster_.barrier(kOne), cluster_.published(kOne)->index);
    ASSERT_TRUE(cluster_.restart(kOne));
    EXPECT_EQ(cluster_.published(kOne)->state.cluster_keys().size(), 1U);
    EXPECT_TRUE(*cluster_.change(kOne, set_key("b")));
}

TEST_F(NodeTest, PeersJoinAndBecomeVotersAndSeeAllChanges) {
    form(3);
    EXPECT_EQ(cluster_.node(kOne).raft_status().conf.voters.size(), 3U);
    EXPECT_TRUE(*cluster_.change(kThree, set_key("a")));
    EXPECT_EQ(cluster_.published(kThree)->state.cluster_keys().count("a"), 1U);
    const auto rejected = cluster_.change(kTwo, meta::ChangeAliases{{meta::PutAlias{"a", "no"}}});
    EXPECT_EQ(rejected.error().code, ErrorCode::kNotFound);
    expect_converged();
    for (const auto peer : cluster_.up()) {
        EXPECT_EQ(cluster_.published(peer)->state.peers().size(), 3U);
        EXPECT_GE(*cluster_.barrier(peer), 2U);
        EXPECT_EQ(cluster_.store(peer).identity().cluster_id,
                  cluster_.store(kOne).identity().cluster_id);
        EXPECT_FALSE(cluster_.store(peer).hard_state().joining);
    }
}

TEST_F(NodeTest, ProposalsSurviveALeaderChange) {
    form(3);
    std::vector<std::size_t> numbers;
    for (int i = 0; i < 20; ++i) {
        numbers.push_back(cluster_.propose(kTwo, set_key("k" + std::to_string(i))));
        numbers.push_back(cluster_.propose(kThree, set_key("l" + std::to_string(i))));
    }
    cluster_.crash(kOne);
    ASSERT_TRUE(cluster_.run_until([&] {
        return std::all_of(numbers.begin(), numbers.end(),
                           [&](auto number) { return cluster_.result_of(number).has_value(); });
    }));
    for (const auto number : numbers)
        EXPECT_TRUE(cluster_.result_of(number)->ok())
            << describe(cluster_.result_of(number)->error());
    EXPECT_EQ(cluster_.published(kTwo)->state.cluster_keys().size(), 40U);
    ASSERT_TRUE(cluster_.restart(kOne));
    expect_converged();
    EXPECT_EQ(cluster_.published(kOne)->state.cluster_keys().size(), 40U);
}

TEST_F(NodeTest, ProposalsWithoutLeaderFailWithQdrantMessages) {
    form(3);
    const auto survivor = follower();
    // All other peers crash, so the proposal goes to a leader that never responds.
    for (const auto peer : cluster_.up()) {
        if (peer != survivor) cluster_.crash(peer);
    }
    const auto submitted = cluster_.propose(survivor, set_key("a"), 100);
    ASSERT_TRUE(cluster_.run_until([&] { return cluster_.result_of(submitted).has_value(); }, 120));
    EXPECT_EQ(cluster_.result_of(submitted)->error(),
              (Error{ErrorCode::kInternal,
                     "Waiting for consensus operation commit failed. Timeout "
                     "set at: 10 seconds"}));
    ASSERT_TRUE(cluster_.run_until(
        [&] { return cluster_.node(survivor).raft_status().leader == PeerId{}; }));
    const auto number = cluster_.propose(survivor, set_key("b"), 100);
    ASSERT_TRUE(cluster_.run_until([&] { return cluster_.result_of(number).has_value(); }, 120));
    EXPECT_EQ(cluster_.result_of(number)->error(),
              (Error{ErrorCode::kInternal,
                     "Failed to propose operation: leader is not established within 10s"}));
    EXPECT_FALSE(cluster_.barrier(survivor).ok());
}

TEST_F(NodeTest, ALateJoinerGetsASnapshotAfterCompaction) {
    cluster_.options.compact_entries = 16;
    form(2);
    for (int i = 0; i < 60; ++i)
        ASSERT_TRUE(cluster_.change(kTwo, set_key("k" + std::to_string(i))).ok());
    EXPECT_GT(cluster_.store(kOne).first_index(), 30U);
    EXPECT_LE(cluster_.store(kOne).last_index() + 1 - cluster_.store(kOne).first_index(), 16U);
    ASSERT_TRUE(cluster_.admit_and_join(kThree, kTwo)) << error_of(kThree);
    expect_converged();
    EXPECT_EQ(cluster_.replacements(kThree), 1U);
    EXPECT_EQ(cluster_.published(kThree)->state.cluster_keys().size(), 60U);
    // A peer that was down during the compaction gets a snapshot too.
    cluster_.crash(kThree);
    for (int i = 0; i < 40; ++i)
        ASSERT_TRUE(cluster_.change(kOne, set_key("l" + std::to_string(i))).ok());
    ASSERT_TRUE(cluster_.restart(kThree));
    expect_converged();
    EXPECT_EQ(cluster_.replacements(kThree), 2U);
    ASSERT_TRUE(cluster_.restart(kThree));
    expect_converged();
    EXPECT_EQ(cluster_.published(kThree)->state.cluster_keys().size(), 100U);
}

TEST_F(NodeTest, IgnoresRequestedSnapshotIfUpToDate) {
    form(2);
    ASSERT_TRUE(cluster_.change(kOne, set_key("a")).ok());
    expect_converged();
    const auto peer = follower();
    const auto before = cluster_.replacements(peer);
    cluster_.node(peer).request_snapshot();
    cluster_.run(5);
    EXPECT_EQ(cluster_.replacements(peer), before);
    // A peer that receives no appends can advance through a snapshot.
    cluster_.cut = [peer](const raft::Message& message) {
        return message.to == peer && message.kind == raft::MessageKind::kAppend;
    };
    const auto number = cluster_.propose(cluster_.leader(), set_key("b"), 100);
    cluster_.run(3);
    EXPECT_FALSE(cluster_.result_of(number).has_value());
    cluster_.cut = {};
    cluster_.node(peer).request_snapshot();
    expect_converged();
}

TEST_F(NodeTest, RunningPeerLearnsOfItsRemoval) {
    form(3);
    EXPECT_TRUE(*cluster_.remove(kOne, kThree));
    ASSERT_TRUE(cluster_.run_until([&] { return !cluster_.is_up(kThree); }));
    EXPECT_EQ(cluster_.node(kOne).raft_status().conf.voters, (std::vector{kOne, kTwo}));
    EXPECT_FALSE(cluster_.published(kOne)->state.peers().contains(kThree));
    EXPECT_TRUE(cluster_.published(kThree)->state.removed_peers().contains(kThree));
    expect_converged();
    // Removing an unknown peer succeeds without effect.
    EXPECT_TRUE(*cluster_.remove(kOne, PeerId(77)));
    EXPECT_TRUE(*cluster_.remove(kOne, kThree));
    // The peer still knows of its removal after a restart.
    ASSERT_TRUE(cluster_.restart(kThree));
    EXPECT_FALSE(cluster_.is_up(kThree));
}

TEST_F(NodeTest, TheLeaderRemovesItself) {
    form(3);
    EXPECT_TRUE(*cluster_.remove(kOne, kOne));
    EXPECT_FALSE(cluster_.is_up(kOne));
    expect_converged();
    EXPECT_TRUE(*cluster_.change(kTwo, set_key("a")));
    EXPECT_EQ(cluster_.published(kTwo)->state.peers().size(), 2U);
}

TEST_F(NodeTest, ADeadPeerIsRemovedAndComesBackWithAnEmptyDisk) {
    form(3);
    cluster_.crash(kThree);
    EXPECT_TRUE(*cluster_.remove(kTwo, kThree));
    cluster_.wipe(kThree);
    ASSERT_TRUE(cluster_.admit_and_join(kThree, kTwo)) << error_of(kThree);
    expect_converged();
    EXPECT_EQ(cluster_.up().size(), 3U);
    EXPECT_TRUE(cluster_.published(kOne)->state.removed_peers().empty());
    EXPECT_EQ(cluster_.node(kOne).raft_status().conf.voters.size(), 3U);
}

TEST_F(NodeTest, MemberThatLostItsDiskRejoinsUnderSameId) {
    form(3);
    ASSERT_TRUE(
        cluster_
            .change(kOne,
                    meta::CreateCollection{"c", make_test_config(4), {{ShardId(0), {kThree}}}})
            .ok());
    cluster_.crash(kThree);
    cluster_.wipe(kThree);
    ASSERT_TRUE(cluster_.admit_and_join(kThree, kTwo)) << error_of(kThree);
    expect_converged();
    // The peer was never removed from the tables.
    EXPECT_TRUE(cluster_.published(kOne)->state.has_replicas(kThree));
    EXPECT_EQ(cluster_.node(kOne).raft_status().conf.voters.size(), 3U);
}

TEST_F(NodeTest, RemovingPeerWithShardsRequiresForce) {
    form(3);
    ASSERT_TRUE(cluster_
                    .change(kOne,
                            meta::CreateCollection{
                                "c", make_test_config(4), {{ShardId(0), {kThree, kTwo}}}})
                    .ok());
    const auto rejected = cluster_.remove(kTwo, kThree);
    EXPECT_EQ(rejected.error(),
              (Error{ErrorCode::kBadRequest, "Cannot remove peer 3 as there are shards on it"}));
    EXPECT_TRUE(*cluster_.remove(kTwo, kThree, true));
    EXPECT_EQ(cluster_.published(kTwo)->state.collection("c")->shards.front().peers(),
              std::vector{kTwo});
}

TEST_F(NodeTest, AnAddressIsTakenOverOnlyFromAPeerWithoutShards) {
    form(2);
    ASSERT_TRUE(
        cluster_
            .change(kOne, meta::CreateCollection{"c", make_test_config(4), {{ShardId(0), {kTwo}}}})
            .ok());
    std::optional<Result<JoinResult>> result;
    const auto request_admission = [&] {
        result.reset();
        cluster_.node(kOne).admit({kThree, NodeCluster::uri_of(kTwo), false},
                                  cluster_.in_ticks(100),
                                  [&](Result<JoinResult> outcome) { result = std::move(outcome); });
        return cluster_.run_until([&] { return result.has_value(); }, 120);
    };
    ASSERT_TRUE(request_admission());
    EXPECT_EQ(result->error().code, ErrorCode::kPreconditionFailed);
    EXPECT_NE(result->error().message.find("already used by peer 2 which still has shards"),
              std::string::npos);
    ASSERT_TRUE(cluster_.change(kOne, meta::RemoveCollection{"c"}).ok());
    ASSERT_TRUE(request_admission());
    ASSERT_TRUE(result->ok()) << describe(result->error());
    ASSERT_TRUE(cluster_.run_until([&] { return !cluster_.is_up(kTwo); }));
    ASSERT_TRUE(cluster_.join(kThree, **result, NodeCluster::uri_of(kTwo)));
    expect_converged();
    EXPECT_EQ(cluster_.published(kOne)->state.peers().at(kThree), NodeCluster::uri_of(kTwo));
}

TEST_F(NodeTest, MemberAnnouncesNewAddress) {
    form(3);
    std::optional<Result<JoinResult>> result;
    cluster_.node(kTwo).admit({kThree, "http://moved", true}, cluster_.in_ticks(100),
                              [&](Result<JoinResult> outcome) { result = std::move(outcome); });
    ASSERT_TRUE(cluster_.run_until([&] { return result.has_value(); }, 120));
    ASSERT_TRUE(result->ok()) << describe(result->error());
    EXPECT_EQ((*result)->uris.at(kThree), "http://moved");
    expect_converged();
    EXPECT_EQ(cluster_.store(kThree).identity().uri, "http://moved");
    // A non-member that has its own log is rejected.
    result.reset();
    cluster_.node(kTwo).admit({kFour, "http://four", true}, cluster_.in_ticks(100),
                              [&](Result<JoinResult> outcome) { result = std::move(outcome); });
    ASSERT_TRUE(cluster_.run_until([&] { return result.has_value(); }, 120));
    EXPECT_EQ(result->error().code, ErrorCode::kBadRequest);
    std::optional<Result<bool>> announced;
    cluster_.node(kTwo).announce("http://two-moved", cluster_.in_ticks(100),
                                 [&](Result<bool> outcome) { announced = std::move(outcome); });
    ASSERT_TRUE(cluster_.run_until([&] { return announced.has_value(); }, 120));
    EXPECT_TRUE(announced->ok());
    EXPECT_EQ(cluster_.store(kTwo).identity().uri, "http://two-moved");
}

TEST_F(NodeTest, ReinitMakesSurvivorOnlyVoterAndOthersRejoin) {
    form(3);
    ASSERT_TRUE(
        cluster_
            .change(kOne,
                    meta::CreateCollection{"c", make_test_config(4), {{ShardId(0), {kOne, kTwo}}}})
            .ok());
    expect_converged();
    const auto old_cluster = cluster_.store(kTwo).identity().cluster_id;
    cluster_.crash(kOne);
    cluster_.crash(kThree);
    ASSERT_TRUE(cluster_.restart(kTwo, Reinit{"http://again"}));
    EXPECT_EQ(cluster_.leader(), kTwo);
    EXPECT_NE(cluster_.store(kTwo).identity().cluster_id, old_cluster);
    EXPECT_EQ(cluster_.published(kTwo)->state.peers(),
              (std::map<PeerId, std::string>{{kTwo, "http://again"}}));
    EXPECT_TRUE(cluster_.published(kTwo)->state.has_replicas(kOne));
    EXPECT_FALSE(cluster_.remove(kTwo, kOne, false).ok());
    EXPECT_TRUE(*cluster_.remove(kTwo, kOne, true));
    EXPECT_FALSE(cluster_.published(kTwo)->state.has_replicas(kOne));
    EXPECT_TRUE(*cluster_.change(kTwo, set_key("a")));
    // A former member rejoins with its id but without its old state.
    ASSERT_TRUE(cluster_.admit_and_join(kThree, kTwo)) << error_of(kThree);
    expect_converged();
    EXPECT_EQ(cluster_.replacements(kThree), 2U);
    EXPECT_EQ(cluster_.store(kThree).identity().cluster_id,
              cluster_.store(kTwo).identity().cluster_id);
}

TEST_F(NodeTest, AProposalThatReachesTheLogTwiceIsAppliedOnce) {
    form(3);
    cluster_.duplication = 0.5;
    cluster_.reordering = 0.3;
    const auto peer = follower();
    std::vector<std::size_t> numbers;
    for (int i = 0; i < 30; ++i) {
        const auto name = "c" + std::to_string(i);
        numbers.push_back(cluster_.propose(
            peer, meta::CreateCollection{name, make_test_config(4), {{ShardId(0), {kOne}}}}));
        cluster_.tick();
    }
    cluster_.run(20);
    for (const auto number : numbers) {
        ASSERT_TRUE(cluster_.result_of(number).has_value());
        EXPECT_TRUE(cluster_.result_of(number)->ok());  // It does not fail with "already exists".
    }
    expect_converged();
    EXPECT_GT(cluster_.published(kOne)->index, 40U);  // Some proposals were appended twice.
}

TEST_F(NodeTest, EqualPendingChangesShareOneProposal) {
    cluster_.bootstrap(kOne);
    const auto before = cluster_.published(kOne)->index;
    std::vector<Result<bool>> results;
    const auto create = meta::CreateCollection{"c", make_test_config(4), {{ShardId(0), {kOne}}}};
    for (int i = 0; i < 3; ++i) {
        cluster_.node(kOne).propose(create, cluster_.in_ticks(10),
                                    [&](const Result<bool>& result) { results.push_back(result); });
    }
    cluster_.run(2);
    ASSERT_EQ(results.size(), 3U);
    for (const auto& result : results)
        EXPECT_TRUE(result.ok());
    EXPECT_EQ(cluster_.published(kOne)->index, before + 1);
    EXPECT_EQ(cluster_.change(kOne, create).error().code, ErrorCode::kAlreadyExists);
}

TEST_F(NodeTest, TheNumberOfWaitingProposalsIsBounded) {
    cluster_.options.proposals_max = 10;
    form(2);
    const auto peer = follower();
    cluster_.cut = [](const raft::Message&) { return true; };
    std::size_t rejected = 0;
    for (int i = 0; i < 15; ++i) {
        const auto number = cluster_.propose(peer, set_key("k" + std::to_string(i)));
        const auto& result = cluster_.result_of(number);
        if (result && result->error().code == ErrorCode::kInternal) ++rejected;
    }
    EXPECT_EQ(rejected, 5U);
}

TEST_F(NodeTest, AnEntryOfAnUnknownKindStopsApplicationAndIsNeverSkipped) {
    form(2);
    ASSERT_TRUE(cluster_.change(kOne, set_key("a")).ok());
    expect_converged();
    const auto applied = cluster_.published(kTwo)->index;
    cluster_.crash(kTwo);
    // Append an entry as a newer build would write it.
    auto bytes = meta::encode({{9, 9}, meta::NoOp{}});
    bytes.back() = 99;
    {
        auto& store = cluster_.store(kOne);
        const std::vector<raft::Entry> entries{
            {store.last_index() + 1, store.hard_state().term, raft::EntryKind::kData, bytes}};
        auto hard = store.hard_state();
        MetaWrite write;
        write.entries = &entries;
        ++hard.commit;
        write.hard_state = hard;
        ASSERT_TRUE(store.write(write).ok());
    }
    cluster_.restart(kOne);
    cluster_.run(3);
    ASSERT_TRUE(cluster_.failure(kOne).has_value());
    EXPECT_EQ(cluster_.failure(kOne)->code, ErrorCode::kFormat);
    EXPECT_NE(cluster_.failure(kOne)->message.find("metadata entry of unknown kind 99"),
              std::string::npos)
        << cluster_.failure(kOne)->message;
    EXPECT_EQ(cluster_.published(kOne)->index, applied);
}

TEST_F(NodeTest, TransfersLeadershipOnRequest) {
    form(3);
    const auto old = cluster_.leader();
    std::optional<Result<bool>> result;
    cluster_.node(old).step_down(cluster_.in_ticks(50),
                                 [&](Result<bool> outcome) { result = std::move(outcome); });
    ASSERT_TRUE(cluster_.run_until([&] { return result.has_value(); }, 60));
    EXPECT_TRUE(**result);
    expect_converged();
    EXPECT_NE(cluster_.leader(), old);
    result.reset();
    cluster_.node(old).step_down(cluster_.in_ticks(50),
                                 [&](Result<bool> outcome) { result = std::move(outcome); });
    ASSERT_TRUE(result.has_value());
    EXPECT_FALSE(**result);
}

TEST_F(NodeTest, WaitingForAnIndexEndsWhenItIsApplied) {
    form(2);
    const auto target = cluster_.published(kOne)->index + 1;
    std::optional<Result<std::uint64_t>> result;
    cluster_.node(kTwo).wait_applied(
        target, cluster_.in_ticks(50),
        [&](const Result<std::uint64_t>& outcome) { result = outcome; });
    EXPECT_FALSE(result.has_value());
    ASSERT_TRUE(cluster_.change(kOne, set_key("a")).ok());
    ASSERT_TRUE(cluster_.run_until([&] { return result.has_value(); }, 20));
    EXPECT_GE(**result, target);
    result.reset();
    cluster_.node(kTwo).wait_applied(
        target + 100, cluster_.in_ticks(5),
        [&](const Result<std::uint64_t>& outcome) { result = outcome; });
    cluster_.run(7);
    EXPECT_EQ(result->error().code, ErrorCode::kTimeout);
}

}  // namespace
}  // namespace qdrantd::consensus
