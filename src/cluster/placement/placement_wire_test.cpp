// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_wire.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

PlacementReport full_report() {
    PlacementReport report;
    report.enabled = true;
    report.grace_sec = 600;
    report.transfers_max = 2;
    report.copy_bytes_per_sec = 1UL << 40;
    report.peers.push_back({PeerId(UINT64_MAX), "a", 12, 3, 4096, 1UL << 50, 1'700'000'000'123, 9});
    report.peers.push_back({PeerId(2)});
    PlacementStep step;
    step.kind = StepKind::kMove;
    step.reason = StepReason::kZone;
    step.collection = "things";
    step.shard = ShardId(7);
    step.from = PeerId(1);
    step.to = step.leaving = PeerId(2);
    step.ready = true;
    step.wait_ms = 77;
    step.explanation = "because";
    report.steps.push_back(step);
    report.obstacles.push_back({"things", ShardId(3), PeerId(1), "no free space"});
    return report;
}

TEST(PlacementWire, RoundTripsReportAndInventory) {
    const auto report = full_report();
    const auto read = from_wire<PlacementReport>(to_wire(report));
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(*read, report);
    DiskInventory inventory;
    inventory.accepts_replicas = false;
    inventory.zone = "b";
    inventory.free_bytes = 123;
    inventory.replicas = {{5, ShardId(1), 1UL << 33}, {6, ShardId(0), 0}};
    const auto decoded = from_wire<DiskInventory>(to_wire(inventory));
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(*decoded, inventory);
    EXPECT_EQ(*from_wire<DiskInventory>(to_wire(DiskInventory())), DiskInventory());
}

TEST(PlacementWire, RejectsTruncatedInputAndUnknownVersion) {
    const auto bytes = to_wire(full_report());
    for (std::size_t size = 0; size < bytes.size(); ++size)
        EXPECT_FALSE(from_wire<PlacementReport>(std::string_view(bytes).substr(0, size)).ok())
            << size;
    EXPECT_FALSE(from_wire<PlacementReport>(bytes + "x").ok());
    auto other = bytes;
    other[0] = 9;
    EXPECT_FALSE(from_wire<PlacementReport>(other).ok());
}

TEST(PlacementWire, KeepsItsWireFormat) {
    using namespace std::string_literals;
    EXPECT_EQ(to_wire(DiskInventory{true, "z", 300, {{5, ShardId(6), 7}}}),
              "\1\1\1z\1\254\2\1\5\6\7"s);
    const PlacementReport report{true,
                                 false,
                                 2,
                                 3,
                                 4,
                                 {{PeerId(5), "z", 1, 2, 3, std::nullopt, 4, 6}},
                                 {{StepKind::kMove, StepReason::kZone, "c", ShardId(7), PeerId(1),
                                   PeerId(2), PeerId(3), false, true, 4, "x"}},
                                 {{"c", ShardId(2), PeerId(3), "y"}}};
    EXPECT_EQ(to_wire(report),
              "\1\1\0\2\3\4"
              "\1\5\0\0\0\0\0\0\0\1z\1\2\3\0\1\4\6"
              "\1\1\3\1c\7\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\0\1\4\1x"
              "\1\1c\2\3\0\0\0\0\0\0\0\1y"s);
}

}  // namespace
}  // namespace qdrantd::cluster
