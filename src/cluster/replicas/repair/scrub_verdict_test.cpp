// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/scrub_verdict.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

/// Returns the digests of peers 1, 2, ... at operation 7. A content of 0 means no digest.
std::vector<ReplicaDigest> digests_of(const std::vector<std::uint64_t>& contents) {
    std::vector<ReplicaDigest> digests;
    for (const auto content : contents) {
        ReplicaDigest vote{PeerId(digests.size() + 1), std::nullopt};
        if (content != 0) vote.digest = shard::StateDigest{OpSeq(7), 3, {content, 1}};
        digests.push_back(vote);
    }
    return digests;
}

std::vector<std::uint64_t> differing_peers(const std::vector<std::uint64_t>& contents,
                                           std::uint64_t primary) {
    const auto verdict = compare_digests(digests_of(contents), PeerId(primary));
    EXPECT_EQ(verdict.kind, ScrubVerdict::Kind::kDifferent);
    std::vector<std::uint64_t> peers;
    for (const auto peer : verdict.different)
        peers.push_back(peer.value);
    return peers;
}

using Peers = std::vector<std::uint64_t>;

TEST(ScrubVerdict, AcceptsEqualReplicas) {
    EXPECT_EQ(compare_digests(digests_of({5, 5}), PeerId(1)).kind, ScrubVerdict::Kind::kEqual);
    auto three = digests_of({5, 5, 5});
    // The duration of the scan is not part of the comparison.
    three[1].digest->took = std::chrono::seconds(9);
    EXPECT_EQ(compare_digests(three, PeerId(3)), (ScrubVerdict{ScrubVerdict::Kind::kEqual, {}}));
}

TEST(ScrubVerdict, PrimaryDecidesBetweenTwoReplicas) {
    EXPECT_EQ(differing_peers({5, 6}, 1), Peers{2});
    EXPECT_EQ(differing_peers({5, 6}, 2), Peers{1});
}

TEST(ScrubVerdict, PluralityDecidesAmongMoreReplicas) {
    EXPECT_EQ(differing_peers({5, 6, 5}, 1), Peers{2});
    EXPECT_EQ(differing_peers({6, 5, 5}, 1), Peers{1});
    EXPECT_EQ(differing_peers({6, 5, 5, 6, 5}, 1), (Peers{1, 4}));
    EXPECT_EQ(differing_peers({5, 6, 7}, 2), (Peers{1, 3}));
    EXPECT_EQ(differing_peers({5, 5, 6, 6}, 3), (Peers{1, 2}));
}

TEST(ScrubVerdict, IsInconclusiveForIncomparableDigests) {
    auto two = digests_of({5, 6});
    two[1].digest->applied = OpSeq(8);
    EXPECT_EQ(compare_digests(two, PeerId(1)), ScrubVerdict());
    EXPECT_EQ(compare_digests(digests_of({5, 6, 0}), PeerId(1)), ScrubVerdict());
    EXPECT_EQ(compare_digests(digests_of({0, 6}), PeerId(2)), ScrubVerdict());
    EXPECT_EQ(compare_digests(digests_of({5}), PeerId(1)), ScrubVerdict());
    EXPECT_EQ(compare_digests({}, PeerId(1)), ScrubVerdict());
    EXPECT_EQ(compare_digests(digests_of({5, 6}), PeerId(9)), ScrubVerdict());
}

}  // namespace
}  // namespace qdrantd::cluster
