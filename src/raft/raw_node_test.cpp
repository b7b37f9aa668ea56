// SPDX-License-Identifier: Apache-2.0
// Tests start-up, input validation and the ordering of Ready. Interactions between peers are tested
// in tests/raft and tests/sim.
#include <qdrantd/raft/raw_node.hpp>

#include <gtest/gtest.h>

#include <qdrantd/raft/describe.hpp>

#include "tests/raft/memory_log.hpp"

namespace qdrantd::raft {
namespace {

ConfState with_voters(const std::vector<std::uint64_t>& ids) {
    ConfState conf;
    for (const auto peer : ids)
        conf.voters.emplace_back(peer);
    return conf;
}

Config config_of(std::uint64_t peer) {
    Config config;
    config.id = PeerId{peer};
    config.seed = peer;
    return config;
}

std::unique_ptr<RawNode> start(const MemoryLog& log, const Config& config = config_of(1)) {
    auto node = RawNode::create(config, log, null_event_sink());
    EXPECT_TRUE(node.ok());
    return std::move(node).value();
}

Message message(MessageKind kind, std::uint64_t from, Term term) {
    Message result;
    result.kind = kind;
    result.from = PeerId{from};
    result.to = PeerId{1};
    result.term = term;
    return result;
}

/// Processes one Ready and returns it.
Ready process_ready(RawNode& node, MemoryLog& log) {
    auto ready = node.ready();
    EXPECT_TRUE(ready.ok());
    log.save(*ready);
    if (!ready->committed.empty()) log.set_applied(ready->committed.back().index);
    node.advance();
    return std::move(ready).value();
}

/// Makes voter 1 the leader with the vote of voter 2.
void elect(RawNode& node, MemoryLog& log) {
    ASSERT_TRUE(node.campaign().ok());
    process_ready(node, log);
    ASSERT_TRUE(node.step(message(MessageKind::kPreVoteResponse, 2, 1)).ok());
    process_ready(node, log);
    ASSERT_TRUE(node.step(message(MessageKind::kVoteResponse, 2, 1)).ok());
}

TEST(RawNode, RejectsInvalidOptions) {
    const MemoryLog log(with_voters({1}));
    const auto node = RawNode::create(Config{}, log, null_event_sink());
    ASSERT_FALSE(node.ok());
    EXPECT_EQ(node.error().code, ErrorCode::kValidation);
}

TEST(RawNode, RejectsLogThatContradictsHardState) {
    MemoryLog commit_beyond(with_voters({1}));
    commit_beyond.set_hard_state({3, kNoPeer, 5});
    auto node = RawNode::create(config_of(1), commit_beyond, null_event_sink());
    ASSERT_FALSE(node.ok());
    EXPECT_EQ(node.error().code, ErrorCode::kChecksum);

    MemoryLog term_behind(with_voters({1}));
    Ready ready;
    ready.entries = {{1, 4, EntryKind::kData, "x"}};
    ready.hard_state = HardState{3, kNoPeer, 0};
    term_behind.save(ready);
    node = RawNode::create(config_of(1), term_behind, null_event_sink());
    ASSERT_FALSE(node.ok());
    EXPECT_EQ(node.error().code, ErrorCode::kChecksum);

    MemoryLog applied_beyond(with_voters({1}));
    applied_beyond.set_applied(1);
    EXPECT_FALSE(RawNode::create(config_of(1), applied_beyond, null_event_sink()).ok());
}

TEST(RawNode, FindsTheMembershipInTheLog) {
    MemoryLog log(with_voters({1}));
    Ready ready;
    ready.entries = {{1, 1, EntryKind::kConfig, encode_conf_entry({{}, with_voters({1, 2})})},
                     {2, 1, EntryKind::kConfig, encode_conf_entry({{}, with_voters({1, 2, 3})})}};
    ready.hard_state = HardState{1, kNoPeer, 1};
    log.save(ready);
    const auto status = start(log)->status();
    EXPECT_EQ(status.conf, with_voters({1, 2, 3}));
    EXPECT_EQ(status.conf_index, 2U);
    EXPECT_FALSE(status.conf_committed);
}

TEST(RawNode, SingleVoterLeadsOnlyWhenItsVoteIsDurable) {
    MemoryLog log(with_voters({1}));
    auto node = start(log);
    ASSERT_TRUE(node->campaign().ok());
    EXPECT_EQ(node->status().role, Role::kCandidate);
    const auto first = process_ready(*node, log);
    EXPECT_TRUE(first.must_sync);
    EXPECT_EQ(first.hard_state, (HardState{1, PeerId{1}, 0}));
    EXPECT_EQ(node->status().role, Role::kLeader);
    EXPECT_EQ(node->status().hard_state.commit, 0U) << "its entry is not durable yet";
    process_ready(*node, log);
    EXPECT_EQ(node->status().hard_state.commit, 1U);
    const auto third = process_ready(*node, log);
    EXPECT_FALSE(third.must_sync) << "only the commit index moved";
    ASSERT_EQ(third.committed.size(), 1U);
    EXPECT_EQ(third.committed[0].kind, EntryKind::kNoop);
    EXPECT_FALSE(node->has_ready());
}

TEST(RawNode, VotesAndAcksWaitForSync) {
    MemoryLog log(with_voters({1, 2, 3}));
    auto node = start(log);
    ASSERT_TRUE(node->step(message(MessageKind::kVote, 2, 5)).ok());
    auto ready = process_ready(*node, log);
    EXPECT_TRUE(ready.messages.empty());
    ASSERT_EQ(ready.messages_after_sync.size(), 1U);
    EXPECT_EQ(describe(ready.messages_after_sync[0]), "1->2 VoteResponse term=5");
    EXPECT_EQ(ready.hard_state, (HardState{5, PeerId{2}, 0}));

    auto append = message(MessageKind::kAppend, 2, 5);
    append.entries = {{1, 5, EntryKind::kNoop, ""}};
    ASSERT_TRUE(node->step(append).ok());
    ready = process_ready(*node, log);
    EXPECT_TRUE(ready.messages.empty());
    ASSERT_EQ(ready.messages_after_sync.size(), 1U);
    EXPECT_EQ(ready.entries.size(), 1U);
}

// Entries beyond an append may come from another leader, so the append neither acknowledges nor
// commits them.
TEST(RawNode, AppendAcknowledgesOnlyEntriesItCovers) {
    MemoryLog log(with_voters({1, 2, 3}));
    Ready tail;
    tail.entries = {
        {1, 1, EntryKind::kNoop, ""}, {2, 1, EntryKind::kData, "a"}, {3, 1, EntryKind::kData, "b"}};
    tail.hard_state = HardState{1, kNoPeer, 0};
    log.save(tail);
    auto node = start(log);
    auto append = message(MessageKind::kAppend, 2, 2);
    append.index = 1;
    append.log_term = 1;
    append.commit = 3;
    ASSERT_TRUE(node->step(append).ok());
    EXPECT_EQ(node->status().hard_state.commit, 1U);
    EXPECT_EQ(node->status().last_index, 3U) << "nothing contradicts the tail yet";
    const auto ready = process_ready(*node, log);
    ASSERT_EQ(ready.messages_after_sync.size(), 1U);
    EXPECT_EQ(ready.messages_after_sync[0].index, 1U);
}

// A voter that lost its disk has forgotten its leader, so its heartbeat response confirms no read.
TEST(RawNode, VoterThatLostItsDiskConfirmsNoRead) {
    MemoryLog log(with_voters({1, 2}));
    auto node = start(log);
    ASSERT_NO_FATAL_FAILURE(elect(*node, log));
    process_ready(*node, log);
    auto stored = message(MessageKind::kAppendResponse, 2, 1);
    stored.index = 1;
    ASSERT_TRUE(node->step(stored).ok());
    ASSERT_EQ(node->status().hard_state.commit, 1U);
    ASSERT_TRUE(node->read_index().ok());
    process_ready(*node, log);
    auto response = message(MessageKind::kHeartbeatResponse, 2, 1);
    response.round = 1;
    response.joining = true;
    ASSERT_TRUE(node->step(response).ok());
    if (node->has_ready()) {
        EXPECT_TRUE(process_ready(*node, log).reads.empty());
    }
    response.joining = false;
    ASSERT_TRUE(node->step(response).ok());
    EXPECT_EQ(process_ready(*node, log).reads.size(), 1U);
}

TEST(RawNode, RejectsMalformedMessages) {
    MemoryLog log(with_voters({1, 2, 3}));
    auto node = start(log);
    std::vector<Message> bad;
    bad.push_back(message(static_cast<MessageKind>(99), 2, 1));
    bad.push_back(message(MessageKind::kHeartbeat, 1, 1));
    bad.push_back(message(MessageKind::kHeartbeat, 0, 1));
    bad.push_back(message(MessageKind::kHeartbeat, 2, 0));
    bad.push_back(message(MessageKind::kSnapshot, 2, 1));
    auto misplaced = message(MessageKind::kHeartbeat, 2, 1);
    misplaced.to = PeerId{3};
    bad.push_back(misplaced);
    auto gap = message(MessageKind::kAppend, 2, 1);
    gap.entries = {{2, 1, EntryKind::kData, "x"}};
    bad.push_back(gap);
    auto future = message(MessageKind::kAppend, 2, 1);
    future.entries = {{1, 2, EntryKind::kData, "x"}};
    bad.push_back(future);
    auto unknown_kind = message(MessageKind::kAppend, 2, 1);
    unknown_kind.entries = {{1, 1, static_cast<EntryKind>(77), "x"}};
    bad.push_back(unknown_kind);
    auto poison = message(MessageKind::kAppend, 2, 1);
    poison.entries = {{1, 1, EntryKind::kConfig, "poison"}};
    bad.push_back(poison);
    auto snapshot = message(MessageKind::kSnapshot, 2, 1);
    snapshot.snapshot = std::make_shared<const Snapshot>(Snapshot{4, 1, {}, ""});
    bad.push_back(snapshot);
    auto half = message(MessageKind::kAppend, 2, 1);
    half.index = 4;
    bad.push_back(half);
    for (const auto& malformed : bad)
        EXPECT_FALSE(node->step(malformed).ok()) << describe(malformed);
    EXPECT_EQ(node->status().last_index, 0U);
    EXPECT_FALSE(node->has_ready());
}

TEST(RawNode, SendsHeartbeatToReconnectedPeer) {
    MemoryLog log(with_voters({1, 2}));
    auto node = start(log);
    node->report_reachable(PeerId{2});
    EXPECT_FALSE(node->has_ready()) << "the node is not the leader";
    ASSERT_NO_FATAL_FAILURE(elect(*node, log));
    process_ready(*node, log);
    node->report_reachable(PeerId{2});
    const auto ready = process_ready(*node, log);
    ASSERT_EQ(ready.messages.size(), 1U);
    EXPECT_EQ(ready.messages[0].kind, MessageKind::kHeartbeat);
    EXPECT_EQ(ready.messages[0].to, PeerId{2});
    node->report_reachable(PeerId{3});
    EXPECT_FALSE(node->has_ready()) << "peer 3 is not a member";
}

TEST(RawNode, CampaignsSoonAfterLeaderIsReportedDown) {
    MemoryLog log(with_voters({1, 2, 3}));
    auto node = start(log);
    ASSERT_TRUE(node->step(message(MessageKind::kHeartbeat, 3, 1)).ok());
    process_ready(*node, log);
    node->report_peer_down(PeerId{2});
    EXPECT_EQ(node->status().leader, PeerId{3});
    node->report_peer_down(PeerId{3});
    EXPECT_EQ(node->status().leader, kNoPeer);
    // The leader lease no longer blocks other candidates.
    ASSERT_TRUE(node->step(message(MessageKind::kPreVote, 2, 2)).ok());
    const auto responses = process_ready(*node, log).messages_after_sync;
    ASSERT_EQ(responses.size(), 1U);
    EXPECT_FALSE(responses[0].reject);
    node->tick();
    node->tick();
    EXPECT_EQ(node->status().role, Role::kPreCandidate);
    // The leader turns out to be alive.
    ASSERT_TRUE(node->step(message(MessageKind::kHeartbeat, 3, 1)).ok());
    for (std::uint32_t i = 1; i < Config().election_ticks; ++i)
        node->tick();
    EXPECT_EQ(node->status().role, Role::kFollower);
}

TEST(RawNode, ReturnsUnavailableWithoutLeader) {
    MemoryLog log(with_voters({1, 2}));
    auto node = start(log);
    EXPECT_EQ(node->propose("x").error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(node->read_index().error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(node->transfer_leadership(PeerId{2}).error().code, ErrorCode::kUnavailable);
}

TEST(RawNode, BoundsProposalsAndReads) {
    MemoryLog log(with_voters({1, 2}));
    auto config = config_of(1);
    config.max_entry_bytes = 100;
    config.max_uncommitted_bytes = 300;
    config.max_pending_reads = 2;
    auto node = start(log, config);
    ASSERT_NO_FATAL_FAILURE(elect(*node, log));
    ASSERT_EQ(node->status().role, Role::kLeader);
    EXPECT_EQ(node->propose(std::string(101, 'x')).error().code, ErrorCode::kBadInput);
    EXPECT_TRUE(node->propose(std::string(100, 'x')).ok());
    EXPECT_TRUE(node->propose(std::string(100, 'x')).ok());
    EXPECT_EQ(node->propose(std::string(100, 'x')).error().code, ErrorCode::kUnavailable);
    EXPECT_TRUE(node->read_index().ok());
    EXPECT_TRUE(node->read_index().ok());
    EXPECT_EQ(node->read_index().error().code, ErrorCode::kUnavailable);
}

TEST(RawNode, SameSeedSameOutputs) {
    std::string first;
    for (int run = 0; run < 2; ++run) {
        MemoryLog log(with_voters({1, 2, 3}));
        auto node = start(log);
        std::string trace;
        for (int tick = 0; tick < 300; ++tick) {
            node->tick();
            if (!node->has_ready()) continue;
            const auto ready = process_ready(*node, log);
            trace += std::to_string(tick) + ":";
            for (const auto& sent : ready.messages_after_sync)
                trace += describe(sent) + ";";
        }
        EXPECT_FALSE(trace.empty());
        if (run == 0) first = trace;
        EXPECT_EQ(trace, first);
    }
}

}  // namespace
}  // namespace qdrantd::raft
