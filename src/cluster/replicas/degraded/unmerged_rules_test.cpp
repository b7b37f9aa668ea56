// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>

#include <gtest/gtest.h>

#include <qdrantd/cluster/replicas/degraded/degraded_write_policy.hpp>
#include <qdrantd/collection/hash_ring.hpp>

namespace qdrantd::cluster {
namespace {

meta::CollectionRecord record_with_shards(const std::vector<ShardId>& shards) {
    meta::CollectionRecord record;
    for (const auto shard : shards)
        record.shards.emplace_back(shard, std::vector{PeerId(1), PeerId(2)});
    return record;
}

TEST(UnmergedRules, AgreesWithDegradedWritePolicy) {
    auto record = record_with_shards({ShardId(0)});
    for (std::size_t members = 2; members <= 7; ++members) {
        for (std::uint32_t factor = 1; factor <= 7; ++factor) {
            record.config.params.replication_factor = factor;
            bool accepted = false;
            Reachability side{members, {}, false};
            for (std::size_t peer = 1; peer <= members; ++peer) {
                side.reachable.insert(PeerId(peer));
                const auto choice =
                    choose_degraded_primary(record.shards.front().set, {true, true, factor}, side);
                accepted = accepted || choice.peer != replication::kNoPeer;
            }
            EXPECT_EQ(allows_writes_without_quorum(record, members), accepted)
                << members << " peers, factor " << factor;
        }
    }
}

TEST(UnmergedRules, RoutesToCurrentOwnerAndDropsReshardingDuplicates) {
    const std::vector written{ShardId(0), ShardId(1)};
    const std::vector current{ShardId(0), ShardId(2), ShardId(3)};
    const collection::HashRing before(written);
    const collection::HashRing after(current);
    const auto router = route_unmerged(record_with_shards(current), ShardId(1), written).value();
    for (std::uint64_t number = 0; number < 200; ++number) {
        const model::PointId id(number);
        const bool owned = before.owner(id) == ShardId(1);
        EXPECT_EQ(router(id), owned ? std::optional(after.owner(id)) : std::nullopt);
    }
}

TEST(UnmergedRules, SkipsShardBeingFilledAndWaitsForRingSwitch) {
    auto record = record_with_shards({ShardId(0), ShardId(1)});
    record.resharding.emplace().shard = ShardId(1);
    EXPECT_EQ(serving_ring(record, ShardId(0)), std::vector{ShardId(0)});
    record.resharding->stage = meta::ReshardingStage::kClosing;
    EXPECT_EQ(route_unmerged(record, ShardId(0), {ShardId(0)}).error().code,
              ErrorCode::kUnavailable);
    record.resharding->stage = meta::ReshardingStage::kWriteCommitted;
    EXPECT_EQ(serving_ring(record, ShardId(0)).size(), 2U);
}

TEST(UnmergedRules, KeepsWritesWithinShardKeyAndFailsIfKeyIsDeleted) {
    auto record = record_with_shards({ShardId(1), ShardId(3)});
    record.shards[0].key = model::ShardKey(std::string("kept"));
    record.shards[1].key = model::ShardKey(std::string("other"));
    const auto router = route_unmerged(record, ShardId(2), {ShardId(1), ShardId(2)}).value();
    for (std::uint64_t number = 0; number < 50; ++number)
        EXPECT_NE(router(model::PointId(number)), std::optional(ShardId(3)));
    EXPECT_EQ(route_unmerged(record, ShardId(4), {ShardId(4)}).error().code, ErrorCode::kNotFound);
    EXPECT_EQ(route_unmerged(record, ShardId(4), {}).error().code, ErrorCode::kPreconditionFailed);
}

}  // namespace
}  // namespace qdrantd::cluster
