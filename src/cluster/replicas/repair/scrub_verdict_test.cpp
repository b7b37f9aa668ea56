// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/scrub_verdict.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using Kind = ScrubVerdict::Kind;

/// Votes of peers 1, 2, … at operation 7; 0: none.
std::vector<ReplicaDigest> votes(const std::vector<std::uint64_t>& contents) {
    std::vector<ReplicaDigest> all;
    for (const auto content : contents) {
        ReplicaDigest vote{PeerId(all.size() + 1), std::nullopt};
        if (content != 0) vote.digest = shard::StateDigest{OpSeq(7), 3, {content, 1}};
        all.push_back(vote);
    }
    return all;
}

std::vector<std::uint64_t> different(const std::vector<std::uint64_t>& contents,
                                     std::uint64_t primary) {
    const auto verdict = compare_digests(votes(contents), PeerId(primary));
    EXPECT_EQ(verdict.kind, Kind::kDifferent);
    std::vector<std::uint64_t> peers;
    for (const auto peer : verdict.different)
        peers.push_back(peer.value);
    return peers;
}

using Peers = std::vector<std::uint64_t>;

TEST(ScrubVerdict, EqualCopiesAreEqual) {
    EXPECT_EQ(compare_digests(votes({5, 5}), PeerId(1)).kind, Kind::kEqual);
    auto three = votes({5, 5, 5});
    // How long a walk took says nothing.
    three[1].digest->took = std::chrono::seconds(9);
    EXPECT_EQ(compare_digests(three, PeerId(3)), (ScrubVerdict{Kind::kEqual, {}}));
}

TEST(ScrubVerdict, OfTwoWhoReignsCounts) {
    EXPECT_EQ(different({5, 6}, 1), Peers{2});
    EXPECT_EQ(different({5, 6}, 2), Peers{1});
}

TEST(ScrubVerdict, OfMoreMostCount) {
    EXPECT_EQ(different({5, 6, 5}, 1), Peers{2});
    EXPECT_EQ(different({6, 5, 5}, 1), Peers{1});
    EXPECT_EQ(different({6, 5, 5, 6, 5}, 1), (Peers{1, 4}));
    EXPECT_EQ(different({5, 6, 7}, 2), (Peers{1, 3}));
    EXPECT_EQ(different({5, 5, 6, 6}, 3), (Peers{1, 2}));
}

TEST(ScrubVerdict, UnequalOperationsSayNothing) {
    auto two = votes({5, 6});
    two[1].digest->applied = OpSeq(8);
    EXPECT_EQ(compare_digests(two, PeerId(1)), ScrubVerdict());
    EXPECT_EQ(compare_digests(votes({5, 6, 0}), PeerId(1)), ScrubVerdict());
    EXPECT_EQ(compare_digests(votes({0, 6}), PeerId(2)), ScrubVerdict());
    EXPECT_EQ(compare_digests(votes({5}), PeerId(1)), ScrubVerdict());
    EXPECT_EQ(compare_digests({}, PeerId(1)), ScrubVerdict());
    EXPECT_EQ(compare_digests(votes({5, 6}), PeerId(9)), ScrubVerdict());
}

}  // namespace
}  // namespace qdrantd::cluster
