// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/shard_map.hpp>

#include <gtest/gtest.h>

namespace qdrantd::collection {
namespace {

using model::ShardKey;
using PointIds = std::vector<model::PointId>;

const ShardKey kWord("a");
const ShardKey kNumber(std::uint64_t{1});
const ShardKey kDigit("1");

/// Shards 1 and 2 have the key "a", shard 3 has the key 1, and shard 4 has the key "1".
ShardMap keyed() {
    return {{ShardId(1), ShardId(2), ShardId(3), ShardId(4)},
            {{ShardId(1), kWord}, {ShardId(2), kWord}, {ShardId(3), kNumber}, {ShardId(4), kDigit}},
            true};
}

model::UpsertPoints upsert(std::uint64_t points) {
    model::UpsertPoints operation;
    for (std::uint64_t id = 1; id <= points; ++id)
        operation.points.push_back({model::PointId(id), {}, {}});
    return operation;
}

std::size_t points_of(const RoutedUpdate& parts, ShardId shard) {
    for (const auto& [id, part] : parts) {
        if (id == shard) return std::get<model::UpsertPoints>(part.operation()).points.size();
    }
    return 0;
}

TEST(ShardMap, ReadsGoToShardsOfTheirKeys) {
    const auto shards = keyed();
    EXPECT_EQ(shards.for_read({}).value().size(), 4U);
    EXPECT_EQ(shards.for_read({{kWord}}).value(), (std::vector{ShardId(1), ShardId(2)}));
    // The number 1 and the string "1" are different keys.
    EXPECT_EQ(shards.for_read({{kNumber}}).value(), std::vector{ShardId(3)});
    EXPECT_EQ(shards.for_read({{kDigit, kNumber, kDigit}}).value(),
              (std::vector{ShardId(3), ShardId(4)}));
    EXPECT_EQ(shards.for_read({{ShardKey("x")}}).error(),
              (Error{ErrorCode::kBadRequest, "Shard key \"x\" not found"}));
    const auto owners = shards.owners({}, PointIds{model::PointId(7)}).value();
    EXPECT_EQ(owners.size(), 3U);  // one shard per key
    EXPECT_EQ(shards.owners({{kNumber}}, PointIds{model::PointId(7)}).value().size(), 1U);
}

TEST(ShardMap, WritesByIdNeedAKey) {
    const auto shards = keyed();
    EXPECT_EQ(shards.route({}, upsert(3)).error(),
              (Error{ErrorCode::kBadInput, "Shard key not specified"}));
    EXPECT_EQ(shards.route({{ShardKey(std::uint64_t{9})}}, upsert(3)).error(),
              (Error{ErrorCode::kBadInput, "Shard key 9 not found"}));
    EXPECT_FALSE(shards.route({}, model::DeletePoints{PointIds{model::PointId(1)}}).ok());
    // A write by filter goes to every key, and nowhere if the collection has no keys.
    EXPECT_EQ(shards.route({}, model::DeletePoints{model::Filter{}}).value().size(), 4U);
    EXPECT_TRUE(
        ShardMap({}, {}, true).route({}, model::DeletePoints{model::Filter{}}).value().empty());
}

TEST(ShardMap, EachKeyGetsTheWholeWriteOverItsOwnRing) {
    const auto shards = keyed();
    const auto parts = shards.route({{kWord, kNumber}}, upsert(200)).value();
    EXPECT_EQ(points_of(parts, ShardId(3)), 200U);
    EXPECT_EQ(points_of(parts, ShardId(4)), 0U);
    EXPECT_GT(points_of(parts, ShardId(1)), 0U);
    EXPECT_EQ(points_of(parts, ShardId(1)) + points_of(parts, ShardId(2)), 200U);
    // A point is read from the shard that it was written to.
    const auto owners = shards.owners({{kWord}}, PointIds{model::PointId(7)}).value();
    const auto deletion =
        shards.route({{kWord}}, model::DeletePoints{PointIds{model::PointId(7)}}).value();
    ASSERT_EQ(deletion.size(), 1U);
    EXPECT_EQ(deletion.front().first, owners.begin()->first);
}

TEST(ShardMap, SharesBatchThatNeedsNoSplitting) {
    const model::WriteBatch points = upsert(200);
    const auto by_key = keyed().route_shared({{kNumber, kDigit}}, points).value();
    ASSERT_EQ(by_key.size(), 2U);
    for (const auto& [shard, part] : by_key)
        EXPECT_EQ(&part.operation(), &points.operation());
    const auto by_filter = keyed().route({}, model::DeletePoints{model::Filter{}}).value();
    for (const auto& [shard, part] : by_filter)
        EXPECT_EQ(&part.operation(), &by_filter.front().second.operation());
    const auto divided = keyed().route_shared({{kWord}}, points).value();
    EXPECT_EQ(points_of(divided, ShardId(1)) + points_of(divided, ShardId(2)), 200U);
    EXPECT_EQ(std::get<model::UpsertPoints>(points.operation()).points.size(), 200U);
}

TEST(ShardMap, UsesFallbackWhileTargetDoesNotExist) {
    const auto shards = keyed();
    EXPECT_EQ(shards.for_read({{ShardKey("x")}, kNumber}).value(), std::vector{ShardId(3)});
    EXPECT_EQ(shards.for_read({{kDigit}, kNumber}).value(), std::vector{ShardId(4)});
    EXPECT_EQ(shards.for_read({{ShardKey("x")}, ShardKey("y")}).error().code, ErrorCode::kNotFound);
}

/// Shard 4 is the target and has the availability `availability`. Shard 3 is its fallback.
ShardMap filled(ShardAvailability availability) {
    return {{ShardId(3), ShardId(4)},
            {{ShardId(3), kNumber}, {ShardId(4), kDigit}},
            true,
            {{ShardId(4), availability}}};
}

TEST(ShardMap, SwitchesToTargetOnceItIsFilled) {
    const model::ShardKeySelector both{{kDigit}, kNumber};
    const auto reads = [&](ShardAvailability availability) {
        return filled(availability).for_read(both).value();
    };
    const auto writes = [&](ShardAvailability availability) {
        std::vector<ShardId> shards;
        const auto parts = filled(availability).route(both, upsert(1)).value();
        for (const auto& [shard, part] : parts)
            shards.push_back(shard);
        return shards;
    };
    const std::vector fallback{ShardId(3)};
    const std::vector target{ShardId(4)};
    for (const auto availability :
         {ShardAvailability::kPopulating, ShardAvailability::kClosing, ShardAvailability::kLost}) {
        EXPECT_EQ(reads(availability), fallback);
        EXPECT_EQ(writes(availability), fallback);
    }
    EXPECT_EQ(reads(ShardAvailability::kMirroredToFallback), target);
    EXPECT_EQ(writes(ShardAvailability::kMirroredToFallback),
              (std::vector{ShardId(3), ShardId(4)}));
    EXPECT_EQ(reads(ShardAvailability::kAll), target);
    EXPECT_EQ(writes(ShardAvailability::kAll), target);
    const auto without_fallback =
        filled(ShardAvailability::kPopulating).for_read({{kDigit}, ShardKey("x")});
    EXPECT_EQ(without_fallback.error().code, ErrorCode::kUnavailable);
}

TEST(ShardMap, SkipsOrRejectsKeyThatIsBeingFilled) {
    const auto shards = filled(ShardAvailability::kPopulating);
    EXPECT_TRUE(shards.moving());
    EXPECT_EQ(shards.for_read({}).value(), std::vector{ShardId(3)});
    EXPECT_EQ(shards.route({}, model::DeletePoints{model::Filter{}}).value().size(), 1U);
    EXPECT_EQ(shards.for_read({{kDigit}}).error().code, ErrorCode::kInternal);
    EXPECT_EQ(shards.route({{kDigit}}, upsert(1)).error().code, ErrorCode::kInternal);
    EXPECT_FALSE(filled(ShardAvailability::kLost).moving());
}

TEST(ShardMap, ReadsWithoutKeySkipLostShards) {
    const auto shards = filled(ShardAvailability::kLost);
    EXPECT_EQ(shards.for_read({}).value(), std::vector{ShardId(3)});
    const auto owners = shards.owners({}, PointIds{model::PointId(7)}).value();
    EXPECT_EQ(owners.size(), 1U);
    EXPECT_TRUE(owners.contains(ShardId(3)));
    EXPECT_EQ(shards.for_read({{kDigit}}).value(), std::vector{ShardId(4)})
        << "a read that names the key must fail";
    EXPECT_EQ(shards.route({}, model::DeletePoints{model::Filter{}}).value().size(), 2U);
    const ShardAvailabilityMap all{{ShardId(3), ShardAvailability::kLost},
                                   {ShardId(4), ShardAvailability::kLost}};
    const ShardMap none({ShardId(3), ShardId(4)}, {{ShardId(3), kNumber}, {ShardId(4), kDigit}},
                        true, all);
    EXPECT_EQ(none.for_read({}).value().size(), 2U) << "the read must fail if all shards are lost";
}

TEST(ShardMap, HoldsWritesDuringCutover) {
    const auto shards = filled(ShardAvailability::kClosing);
    EXPECT_TRUE(shards.is_held({{kDigit}, kNumber}));
    EXPECT_TRUE(shards.is_held({}));
    EXPECT_FALSE(shards.is_held({{kNumber}}));
    EXPECT_FALSE(shards.is_held({{kNumber}, kDigit}));
    EXPECT_FALSE(filled(ShardAvailability::kPopulating).is_held({{kDigit}, kNumber}));
}

TEST(ShardMap, ACollectionWithoutKeysIsOneRing) {
    const ShardMap shards({ShardId(0), ShardId(1)}, {}, false);
    EXPECT_EQ(shards.for_read({}).value().size(), 2U);
    EXPECT_FALSE(shards.for_read({{kWord}}).ok());
    const auto parts = shards.route({}, upsert(100)).value();
    EXPECT_EQ(points_of(parts, ShardId(0)) + points_of(parts, ShardId(1)), 100U);
}

TEST(ShardMap, AShardThatIsBeingFilledTakesNoRequests) {
    const RingChange change{.key = std::nullopt, .excluded_shard = ShardId(2), .migrating = true};
    const ShardMap shards({ShardId(0), ShardId(1), ShardId(2)}, {}, false, {}, change);
    EXPECT_EQ(shards.for_read({}).value(), (std::vector{ShardId(0), ShardId(1)}));
    EXPECT_EQ(points_of(shards.route({}, upsert(100)).value(), ShardId(2)), 0U);
    EXPECT_FALSE(shards.serves(ShardId(2)));
    EXPECT_FALSE(shards.may_clean_up(ShardId(0)));
    EXPECT_TRUE(shards.moving());
    EXPECT_FALSE(shards.is_held({}));
    EXPECT_EQ(shards.ownership_filter(ShardId(0)), nullptr);
}

TEST(ShardMap, OnlyTheKeyWhoseShardsChangeIsHeldAndMixed) {
    const RingChange change{.key = kWord, .held = true, .mixed = true};
    const ShardMap shards({ShardId(1), ShardId(2), ShardId(3)},
                          {{ShardId(1), kWord}, {ShardId(2), kWord}, {ShardId(3), kNumber}}, true,
                          {}, change);
    EXPECT_TRUE(shards.is_held({}));
    EXPECT_TRUE(shards.is_held({{kWord}}));
    EXPECT_TRUE(shards.is_held({{kNumber}, kWord}));
    EXPECT_FALSE(shards.is_held({{kNumber}}));
    EXPECT_NE(shards.ownership_filter(ShardId(2)), nullptr);
    EXPECT_EQ(shards.ownership_filter(ShardId(3)), nullptr);
    EXPECT_TRUE(shards.may_clean_up(ShardId(3)));
}

}  // namespace
}  // namespace qdrantd::collection
