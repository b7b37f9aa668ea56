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
        const auto read = from_wire<PeerDiagnostics>(to_wire(diagnostics));
        ASSERT_TRUE(read.ok());
        EXPECT_EQ(*read, diagnostics);
    }
}

TEST(PeerDiagnostics, IgnoresTrailingFieldsOfLaterVersions) {
    const auto read = from_wire<PeerDiagnostics>(to_wire(sample_diagnostics()) + "more");
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(*read, sample_diagnostics());
}

TEST(PeerDiagnostics, RejectsTruncatedInputExceptWhereOlderVersionsEnd) {
    auto older = sample_diagnostics();
    older.stale_replicas.clear();
    const auto older_size = to_wire(older).size() - 1;
    const auto bytes = to_wire(sample_diagnostics());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        const auto read = from_wire<PeerDiagnostics>(std::string_view(bytes).substr(0, size));
        EXPECT_EQ(read.ok() && *read == older, size == older_size) << size;
        EXPECT_EQ(read.ok(), size == older_size) << size;
    }
}

TEST(PeerDiagnostics, TruncatesReasonAtCharacterBoundary) {
    auto diagnostics = sample_diagnostics();
    diagnostics.problems[0].reason = "x";
    for (int i = 0; i < 1000; ++i)
        diagnostics.problems[0].reason += "\xC3\xA4";
    const auto read = from_wire<PeerDiagnostics>(to_wire(diagnostics));
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(read->problems[0].reason.size(), 999U);
}

TEST(PeerDiagnostics, KeepsItsWireFormat) {
    using namespace std::string_literals;
    const PeerDiagnostics diagnostics{
        true,
        "r",
        1,
        2,
        3,
        4,
        {{{5, 6, ShardId(7)}, ReplicaProblem::Kind::kUnmerged, true, 1, 2, "x"}},
        {{{3, 4, ShardId(5)}, {Epoch(6), OpSeq(7)}}}};
    EXPECT_EQ(to_wire(diagnostics),
              "\1\1\1\1r\1\2\3\4"
              "\1\5\6\0\0\0\0\0\0\0\7\20\1\1\2\1x"
              "\1\3\4\0\0\0\0\0\0\0\5\6\7"s);
}

}  // namespace
}  // namespace qdrantd::cluster
