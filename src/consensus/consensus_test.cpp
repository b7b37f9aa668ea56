// SPDX-License-Identifier: Apache-2.0
// Tests Consensus with its real thread, clock and on-disk store.
#include <qdrantd/consensus/consensus.hpp>

#include <future>
#include <map>

#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>

#include "consensus/testing/local_network.hpp"
#include "consensus/testing/meta_commands.hpp"

namespace qdrantd::consensus {
namespace {

using std::chrono::seconds;

class ConsensusTest : public ::testing::Test {
  protected:
    ~ConsensusTest() override { install_fault_handler({}); }

    TestDirectory directory_{"consensus"};
    LocalNetwork network_{directory_ / ""};
};

template <typename T, typename Call>
Result<T> wait_for(Call call) {
    auto promise = std::make_shared<std::promise<Result<T>>>();
    auto future = promise->get_future();
    call([promise](Result<T> result) { promise->set_value(std::move(result)); });
    if (future.wait_for(seconds(60)) != std::future_status::ready)
        return Error{ErrorCode::kInternal, "no reply"};
    return future.get();
}

Result<bool> change(Consensus& peer, meta::Change proposal, Duration time = seconds(10)) {
    return wait_for<bool>([&](Reply<bool> reply) {
        peer.propose(std::move(proposal), Deadline::after(time), std::move(reply));
    });
}

TEST_F(ConsensusTest, SinglePeerCommitsAndRestarts) {
    {
        auto& peer = network_.bootstrap(PeerId(1));
        ASSERT_TRUE(change(peer, meta::SetClusterKey{"a", "1"}).ok());
        const auto index = wait_for<std::uint64_t>([&](Reply<std::uint64_t> reply) {
            peer.barrier(Deadline::after(seconds(10)), std::move(reply));
        });
        ASSERT_TRUE(index.ok()) << describe(index.error());
        EXPECT_EQ(*index, peer.published()->index);
        EXPECT_TRUE(network_.eventually([&] { return peer.status().leader == PeerId(1); }));
        const auto status = peer.hashed_status();
        EXPECT_EQ(status.thread_state, ConsensusStatus::ThreadState::kWorking);
        EXPECT_EQ(status.identity.peer, PeerId(1));
        EXPECT_TRUE(status.is_voter);
        EXPECT_EQ(status.state_hash, peer.published()->state.hash());
        EXPECT_GT(status.last_update_unix_ms, 0);
    }
    network_.stop(PeerId(1));
    auto& peer = network_.restart(PeerId(1), Restart{});
    EXPECT_EQ(peer.published()->state.cluster_keys().size(), 1U);
    EXPECT_TRUE(change(peer, meta::SetClusterKey{"b", "1"}).ok());
    EXPECT_TRUE(network_.observer(PeerId(1)).notified());
}

TEST_F(ConsensusTest, ThreePeersAgreeAndSurviveOneFailure) {
    network_.bootstrap(PeerId(1));
    ASSERT_TRUE(network_.join(PeerId(2), PeerId(1)));
    ASSERT_TRUE(network_.join(PeerId(3), PeerId(2)));
    ASSERT_TRUE(network_.eventually([&] { return network_.peer(PeerId(3)).status().is_voter; }));
    for (const auto id : {1U, 2U, 3U}) {
        const auto key = "k" + std::to_string(id);
        ASSERT_TRUE(change(network_.peer(PeerId(id)), meta::SetClusterKey{key, "1"}).ok());
    }
    network_.stop(PeerId(1));
    ASSERT_TRUE(change(network_.peer(PeerId(2)), meta::SetClusterKey{"l", "1"}, seconds(30)).ok());
    const auto removed = wait_for<bool>([&](Reply<bool> reply) {
        network_.peer(PeerId(2)).remove_peer(PeerId(1), false, Deadline::after(seconds(10)),
                                             std::move(reply));
    });
    EXPECT_TRUE(removed.ok()) << describe(removed.error());
    ASSERT_TRUE(network_.eventually([&] {
        return network_.peer(PeerId(2)).published()->index ==
               network_.peer(PeerId(3)).published()->index;
    }));
    EXPECT_EQ(network_.peer(PeerId(2)).hashed_status().state_hash,
              network_.peer(PeerId(3)).hashed_status().state_hash);
}

TEST_F(ConsensusTest, StorageErrorRestartsConsensusFromDisk) {
    auto& peer = network_.bootstrap(PeerId(1));
    ASSERT_TRUE(change(peer, meta::SetClusterKey{"a", "1"}).ok());
    std::atomic<int> failures = 1;
    install_fault_handler([&](std::string_view name) {
        return name == "consensus_after_write" && failures.fetch_sub(1) > 0;
    });
    const auto lost = change(peer, meta::SetClusterKey{"b", "1"});
    ASSERT_FALSE(lost.ok());
    EXPECT_EQ(lost.error().code, ErrorCode::kInternal);
    const auto status = peer.status();
    EXPECT_EQ(status.thread_state, ConsensusStatus::ThreadState::kStoppedWithError);
    EXPECT_NE(status.thread_error.find("attempt 1"), std::string::npos) << status.thread_error;
    EXPECT_FALSE(change(peer, meta::SetClusterKey{"c", "1"}).ok());
    EXPECT_EQ(peer.published()->state.cluster_keys().size(), 1U);  // Reads still work.
    ASSERT_TRUE(network_.eventually(
        [&] { return peer.status().thread_state == ConsensusStatus::ThreadState::kWorking; }));
    EXPECT_EQ(peer.status().thread_error, "");
    ASSERT_TRUE(change(peer, meta::SetClusterKey{"d", "1"}).ok());
    // The proposal that reported a failure had reached the log.
    EXPECT_TRUE(peer.published()->state.cluster_keys().contains("b"));
}

TEST_F(ConsensusTest, FollowerPublishesDurableResultOfFailedWrite) {
    auto& leader = network_.bootstrap(PeerId(1));
    ASSERT_TRUE(network_.join(PeerId(2), PeerId(1)));
    auto& follower = network_.peer(PeerId(2));
    ASSERT_TRUE(network_.eventually([&] { return follower.status().is_voter; }));
    ASSERT_TRUE(change(leader, meta::SetClusterKey{"a", "1"}).ok());
    // Barriers reply on the consensus thread.
    auto thread_id = std::make_shared<std::promise<std::thread::id>>();
    follower.barrier(Deadline::after(seconds(30)), [thread_id](const Result<std::uint64_t>&) {
        thread_id->set_value(std::this_thread::get_id());
    });
    const auto follower_thread = thread_id->get_future().get();
    ASSERT_TRUE(network_.eventually(
        [&] { return follower.published()->index == leader.published()->index; }));
    // With two voters, the follower's first write appends the entry and its second applies it.
    std::atomic<int> writes = 0;
    install_fault_handler([&](std::string_view name) {
        return name == "consensus_after_write" && std::this_thread::get_id() == follower_thread &&
               writes.fetch_add(1) == 1;
    });
    ASSERT_TRUE(change(leader, meta::SetClusterKey{"b", "1"}).ok());
    ASSERT_TRUE(network_.eventually([&] { return writes.load() >= 2; }));
    ASSERT_TRUE(network_.eventually(
        [&] { return follower.status().thread_state == ConsensusStatus::ThreadState::kWorking; }));
    const auto has_key = [](const MetaSnapshot& snapshot) {
        return snapshot.state.cluster_keys().contains("b");
    };
    EXPECT_TRUE(network_.eventually([&] { return has_key(*follower.published()); }));
    EXPECT_TRUE(network_.eventually([&] { return has_key(*network_.observer(PeerId(2)).last()); }));
}

TEST_F(ConsensusTest, StoppedPeerRepliesToAllWaiters) {
    auto& peer = network_.bootstrap(PeerId(1));
    std::atomic<int> replies = 0;
    for (int i = 0; i < 50; ++i) {
        peer.propose(meta::SetClusterKey{"k" + std::to_string(i), "1"},
                     Deadline::after(seconds(30)), [&](const Result<bool>&) { ++replies; });
    }
    peer.stop();
    EXPECT_EQ(replies.load(), 50);
    EXPECT_EQ(change(peer, meta::SetClusterKey{"z", "1"}).error().code, ErrorCode::kInternal);
    EXPECT_FALSE(peer.receive({}));
    peer.stop();
    EXPECT_EQ(peer.status().thread_state, ConsensusStatus::ThreadState::kStopped);
    EXPECT_TRUE(peer.published());
}

TEST_F(ConsensusTest, RejectsStartThatContradictsStoredState) {
    network_.bootstrap(PeerId(1));
    network_.stop(PeerId(1));
    EXPECT_EQ(network_.try_open(PeerId(1), Bootstrap{"http://again"}).error().code,
              ErrorCode::kBadRequest);
    EXPECT_EQ(network_.try_open(PeerId(2), Restart{}).error().code, ErrorCode::kBadRequest);
    EXPECT_EQ(network_.try_open(PeerId(2), Reinit{"http://x"}).error().code,
              ErrorCode::kBadRequest);
    EXPECT_TRUE(network_.try_open(PeerId(1), Restart{}).ok());
}

}  // namespace
}  // namespace qdrantd::consensus
