// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/peer_condition.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

PeerCondition some_condition() {
    PeerCondition is;
    is.opened = false;
    is.recovery_mode = "too much";
    is.disk_bytes = 1000;
    is.disk_free = 300;
    is.memory_bytes = 1ULL << 40;
    is.memory_free = 5;
    is.troubles = {{{1, 2, ShardId(3)}, CopyTrouble::Kind::kDamaged, true, 4, 1204, "a checksum"},
                   {{5, 6, ShardId(0)}, CopyTrouble::Kind::kStuck, false, 90, 0, ""}};
    is.stale_replicas = {{{7, 8, ShardId(9)}, {Epoch(2), OpSeq(300)}}};
    return is;
}

TEST(PeerCondition, ComesBackAsItWas) {
    for (const auto& is : {some_condition(), PeerCondition()}) {
        const auto read = decode_condition(encode(is));
        ASSERT_TRUE(read.ok());
        EXPECT_EQ(*read, is);
    }
}

TEST(PeerCondition, LeavesOutWhatLaterVersionsAdd) {
    const auto read = decode_condition(encode(some_condition()) + "more");
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(*read, some_condition());
}

TEST(PeerCondition, RefusesBytesThatEndEarlyExceptWhereOlderVersionsEnd) {
    auto older = some_condition();
    older.stale_replicas.clear();
    const auto older_size = encode(older).size() - 1;
    const auto bytes = encode(some_condition());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        const auto read = decode_condition(std::string_view(bytes).substr(0, size));
        EXPECT_EQ(read.ok() && *read == older, size == older_size) << size;
        EXPECT_EQ(read.ok(), size == older_size) << size;
    }
}

TEST(PeerCondition, CutsReasonsBetweenCharacters) {
    auto is = some_condition();
    is.troubles[0].reason = "x";
    for (int i = 0; i < 1000; ++i)
        is.troubles[0].reason += "\xC3\xA4";
    const auto read = decode_condition(encode(is));
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(read->troubles[0].reason.size(), 999U);
}

}  // namespace
}  // namespace qdrantd::cluster
