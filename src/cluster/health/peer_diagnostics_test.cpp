// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/peer_diagnostics.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

PeerDiagnostics sample_diagnostics() {
    PeerDiagnostics diagnostics;
    diagnostics.opened = false;
    diagnostics.recovery_mode = "too much";
    diagnostics.disk_bytes = 1000;
    diagnostics.disk_free = 300;
    diagnostics.memory_bytes = 1ULL << 40;
    diagnostics.memory_free = 5;
    diagnostics.problems = {
        {{1, 2, ShardId(3)}, ReplicaProblem::Kind::kCorrupt, true, 4, 1204, "a checksum"},
        {{5, 6, ShardId(0)}, ReplicaProblem::Kind::kTransferStalled, false, 90, 0, ""}};
    diagnostics.stale_replicas = {{{7, 8, ShardId(9)}, {Epoch(2), OpSeq(300)}}};
    return diagnostics;
}

TEST(PeerDiagnostics, RoundTrips) {
    for (const auto& diagnostics : {sample_diagnostics(), PeerDiagnostics()}) {
        const auto read = decode_peer_diagnostics(encode(diagnostics));
        ASSERT_TRUE(read.ok());
        EXPECT_EQ(*read, diagnostics);
    }
}

TEST(PeerDiagnostics, IgnoresTrailingFieldsOfLaterVersions) {
    const auto read = decode_peer_diagnostics(encode(sample_diagnostics()) + "more");
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(*read, sample_diagnostics());
}

TEST(PeerDiagnostics, RejectsTruncatedInputExceptWhereOlderVersionsEnd) {
    auto older = sample_diagnostics();
    older.stale_replicas.clear();
    const auto older_size = encode(older).size() - 1;
    const auto bytes = encode(sample_diagnostics());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        const auto read = decode_peer_diagnostics(std::string_view(bytes).substr(0, size));
        EXPECT_EQ(read.ok() && *read == older, size == older_size) << size;
        EXPECT_EQ(read.ok(), size == older_size) << size;
    }
}

TEST(PeerDiagnostics, TruncatesReasonAtCharacterBoundary) {
    auto diagnostics = sample_diagnostics();
    diagnostics.problems[0].reason = "x";
    for (int i = 0; i < 1000; ++i)
        diagnostics.problems[0].reason += "\xC3\xA4";
    const auto read = decode_peer_diagnostics(encode(diagnostics));
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(read->problems[0].reason.size(), 999U);
}

}  // namespace
}  // namespace qdrantd::cluster
