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
    const auto read = decode_report(encode(report));
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(*read, report);
    DiskInventory inventory;
    inventory.accepts_replicas = false;
    inventory.zone = "b";
    inventory.free_bytes = 123;
    inventory.replicas = {{5, ShardId(1), 1UL << 33}, {6, ShardId(0), 0}};
    const auto decoded = decode_disk_inventory(encode(inventory));
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(*decoded, inventory);
    EXPECT_EQ(*decode_disk_inventory(encode(DiskInventory())), DiskInventory());
}

TEST(PlacementWire, RejectsTruncatedInputAndUnknownVersion) {
    const auto bytes = encode(full_report());
    for (std::size_t size = 0; size < bytes.size(); ++size)
        EXPECT_FALSE(decode_report(std::string_view(bytes).substr(0, size)).ok()) << size;
    EXPECT_FALSE(decode_report(bytes + "x").ok());
    auto other = bytes;
    other[0] = 9;
    EXPECT_FALSE(decode_report(other).ok());
}

}  // namespace
}  // namespace qdrantd::cluster
