// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/peer_diagnostics.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

PeerDiagnostics some_condition() {
    PeerDiagnostics is;
    is.opened = false;
    is.recovery_mode = "too much";
    is.disk_bytes = 1000;
    is.disk_free = 300;
    is.memory_bytes = 1ULL << 40;
    is.memory_free = 5;
    is.problems = {{{1, 2, ShardId(3)}, ReplicaProblem::Kind::kCorrupt, true, 4, 1204, "a checksum"},
                   {{5, 6, ShardId(0)}, ReplicaProblem::Kind::kTransferStalled, false, 90, 0, ""}};
    is.stale_replicas = {{{7, 8, ShardId(9)}, {Epoch(2), OpSeq(300)}}};
    return is;
}

TEST(PeerDiagnostics, ComesBackAsItWas) {
    for (const auto& is : {some_condition(), PeerDiagnostics()}) {
        const auto read = decode_peer_diagnostics(encode(is));
        ASSERT_TRUE(read.ok());
        EXPECT_EQ(*read, is);
    }
}

TEST(PeerDiagnostics, LeavesOutWhatLaterVersionsAdd) {
    const auto read = decode_peer_diagnostics(encode(some_condition()) + "more");
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(*read, some_condition());
}

TEST(PeerDiagnostics, RefusesBytesThatEndEarlyExceptWhereOlderVersionsEnd) {
    auto older = some_condition();
    older.stale_replicas.clear();
    const auto older_size = encode(older).size() - 1;
    const auto bytes = encode(some_condition());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        const auto read = decode_peer_diagnostics(std::string_view(bytes).substr(0, size));
        EXPECT_EQ(read.ok() && *read == older, size == older_size) << size;
        EXPECT_EQ(read.ok(), size == older_size) << size;
    }
}

TEST(PeerDiagnostics, CutsReasonsBetweenCharacters) {
    auto is = some_condition();
    is.problems[0].reason = "x";
    for (int i = 0; i < 1000; ++i)
        is.problems[0].reason += "\xC3\xA4";
    const auto read = decode_peer_diagnostics(encode(is));
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(read->problems[0].reason.size(), 999U);
}

}  // namespace
}  // namespace qdrantd::cluster
