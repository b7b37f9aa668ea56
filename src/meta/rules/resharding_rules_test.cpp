// SPDX-License-Identifier: Apache-2.0
// Tests the metadata of resharding.
#include <gtest/gtest.h>

#include <qdrantd/meta/state.hpp>

namespace qdrantd::meta {
namespace {

using Stage = ReshardingStage;

class ReshardingRulesTest : public ::testing::Test {
  protected:
    ReshardingRulesTest() {
        for (const auto peer : {PeerId(1), PeerId(2)})
            apply(PutPeer{peer, "http://peer/"});
        model::CollectionConfig config;
        config.params.vectors.single = true;
        config.params.vectors.by_name[""] = {.size = 4, .distance = model::Distance::kDot};
        config.params.shard_number = 2;
        apply(CreateCollection{
            "c", config, {{ShardId(0), {PeerId(1)}}, {ShardId(1), {PeerId(2)}}}, 7});
        config.params.custom_sharding = true;
        apply(CreateCollection{"k", config, {}, 8});
        apply(CreateShardKey{"k", 8, "a", {{ShardId(0), {PeerId(1)}}, {ShardId(0), {PeerId(2)}}}});
        apply(CreateShardKey{"k", 8, "b", {{ShardId(0), {PeerId(1)}}}});
    }
    Outcome apply(Change change) { return state_.apply({{}, std::move(change)}); }
    Result<bool> start(bool up, std::optional<model::ShardKey> key = {}, const char* name = "c") {
        StartResharding change{name, 0, std::move(key), up ? PeerId(2) : PeerId(), "u", {}};
        if (up) change.placed.emplace(ShardId(0), std::vector{PeerId(2), PeerId(1)});
        return apply(std::move(change)).result;
    }
    std::string rejection(bool up, std::optional<model::ShardKey> key = {},
                          const char* name = "c") {
        const auto result = start(up, std::move(key), name);
        return result.ok() ? "" : result.error().message;
    }
    bool step(Stage stage) { return step(stage, resharding().version); }
    bool step(Stage stage, std::uint64_t expected_version) {
        return *apply(StepResharding{"c", 7, expected_version, stage}).result;
    }
    [[nodiscard]] CollectionPtr record(const char* name = "c") const {
        return state_.collection(name);
    }
    [[nodiscard]] const Resharding& resharding() const { return *record()->resharding; }
    [[nodiscard]] std::vector<std::uint32_t> shards(const char* name = "c") const {
        std::vector<std::uint32_t> numbers;
        for (const auto& placement : record(name)->shards)
            numbers.push_back(placement.shard.value);
        return numbers;
    }
    using Numbers = std::vector<std::uint32_t>;
    State state_;
};

TEST_F(ReshardingRulesTest, UpAddsAShardThatServesOnceReadsUseIt) {
    ASSERT_TRUE(start(true).ok());
    EXPECT_EQ(shards(), (Numbers{0, 1, 2}));
    EXPECT_EQ(record()->config.params.shard_number, 3U);
    EXPECT_TRUE(resharding().excludes_shard());
    EXPECT_FALSE(resharding().has_foreign_points());
    EXPECT_TRUE(step(Stage::kMigrating)) << "a peer starts the migration";
    EXPECT_EQ(record()->shards[2].min_keys_version, record()->keys_version);
    const auto migrating_version = resharding().version;
    EXPECT_FALSE(step(Stage::kReadCommitted)) << "the migration is incomplete";
    EXPECT_TRUE(step(Stage::kClosing));
    EXPECT_TRUE(resharding().blocks_writes());
    EXPECT_EQ(record()->shards[0].min_keys_version, record()->keys_version);
    EXPECT_EQ(record()->shards[1].min_keys_version, record()->keys_version);
    EXPECT_FALSE(step(Stage::kMigrating, migrating_version)) << "the expected version is stale";
    EXPECT_TRUE(step(Stage::kReadCommitted));
    EXPECT_FALSE(resharding().excludes_shard());
    EXPECT_TRUE(resharding().has_foreign_points());
    EXPECT_TRUE(resharding().blocks_writes());
    EXPECT_EQ(State::decode(state_.encode()).value(), state_);
    EXPECT_FALSE(apply(AbortResharding{"c", 7}).result.ok());
    EXPECT_TRUE(step(Stage::kWriteCommitted));
    EXPECT_FALSE(resharding().blocks_writes());
    EXPECT_TRUE(step(Stage::kFinished));
    EXPECT_EQ(shards(), (Numbers{0, 1, 2}));
    EXPECT_TRUE(resharding().over());
    EXPECT_TRUE(step(Stage::kFinished));
    EXPECT_FALSE(record()->resharding);
}

TEST_F(ReshardingRulesTest, DownRemovesLastShard) {
    ASSERT_TRUE(start(false).ok());
    EXPECT_EQ(resharding().shard, ShardId(1));
    EXPECT_EQ(resharding().peer, PeerId(2));
    EXPECT_TRUE(resharding().has_foreign_points());
    EXPECT_FALSE(resharding().excludes_shard());
    EXPECT_EQ(resharding_sources(*record()), std::vector{ShardId(1)});
    EXPECT_EQ(resharding_targets(*record()), std::vector{ShardId(0)});
    for (const auto stage : {Stage::kClosing, Stage::kReadCommitted, Stage::kWriteCommitted})
        EXPECT_TRUE(step(stage));
    EXPECT_TRUE(resharding().excludes_shard());
    EXPECT_EQ(shards(), (Numbers{0, 1}));
    EXPECT_TRUE(step(Stage::kFinished));
    EXPECT_EQ(shards(), Numbers{0});
    EXPECT_EQ(record()->config.params.shard_number, 1U);
    EXPECT_EQ(rejection(false), "cannot remove shard 0 by resharding down, it is the last shard");
    ASSERT_TRUE(start(true).ok());
    EXPECT_EQ(shards(), (Numbers{0, 2})) << "shard ids are never reused";
}

TEST_F(ReshardingRulesTest, AbortRestoresOriginalShards) {
    const auto before = *record();
    ASSERT_TRUE(start(true).ok());
    EXPECT_TRUE(step(Stage::kClosing));
    EXPECT_TRUE(*apply(AbortResharding{"c", 7}).result);
    EXPECT_EQ(shards(), (Numbers{0, 1}));
    EXPECT_EQ(record()->config, before.config);
    EXPECT_FALSE(record()->resharding);
    EXPECT_EQ(apply(AbortResharding{"c", 7}).result.error().message,
              "resharding is not in progress for collection c");
    // When resharding down is aborted, the migrated points still have to be deleted.
    ASSERT_TRUE(start(false).ok());
    EXPECT_TRUE(*apply(AbortResharding{"c", 7}).result);
    EXPECT_EQ(resharding().stage, Stage::kAborting);
    EXPECT_EQ(record()->shards[0].min_keys_version, record()->keys_version);
    EXPECT_TRUE(resharding().has_foreign_points());
    EXPECT_FALSE(start(false).ok());
    EXPECT_TRUE(step(Stage::kFinished));
    EXPECT_FALSE(record()->resharding);
    EXPECT_EQ(shards(), (Numbers{0, 1}));
}

TEST_F(ReshardingRulesTest, ReshardsOneShardKey) {
    EXPECT_EQ(rejection(true, model::ShardKey("a")),
              "cannot specify shard key \"a\" on collection with auto sharding");
    EXPECT_EQ(rejection(true, {}, "k"),
              "must specify shard key on collection with custom sharding");
    EXPECT_EQ(rejection(true, model::ShardKey("x"), "k"),
              "sharding key \"x\" does not exist for collection k");
    ASSERT_TRUE(start(true, model::ShardKey("a"), "k").ok());
    EXPECT_EQ(shards("k"), (Numbers{1, 2, 3, 4}));
    EXPECT_EQ(resharding_sources(*record("k")), (std::vector{ShardId(1), ShardId(2)}));
    EXPECT_EQ(record("k")->config.params.shard_number, 2U) << "it counts the shards of new keys";
    EXPECT_FALSE(start(true, model::ShardKey("b"), "k").ok());
    EXPECT_TRUE(*apply(RemoveShardKey{"k", 8, "a"}).result);
    EXPECT_FALSE(record("k")->resharding);
    EXPECT_EQ(shards("k"), Numbers{3});
}

TEST_F(ReshardingRulesTest, AbortsIfSourceShardIsLost) {
    ASSERT_TRUE(start(true).ok());
    EXPECT_TRUE(*apply(RemovePeer{PeerId(1)}).result);
    EXPECT_FALSE(record()->resharding) << "shard 0 has no replica left";
    EXPECT_EQ(shards(), (Numbers{0, 1}));
}

TEST_F(ReshardingRulesTest, CommandsRoundTrip) {
    const ShardPlacement placed(ShardId(3), {PeerId(2)});
    for (const Change& change : std::initializer_list<Change>{
             StartResharding{"c", 7, model::ShardKey("a"), PeerId(5), "u", placed},
             StartResharding{"c", 7, {}, PeerId(), "", {}},
             StepResharding{"c", 7, 9, Stage::kClosing, 4}, AbortResharding{"c", 7}}) {
        const Command command{{1, 2}, change};
        EXPECT_EQ(decode_command(encode(command)).value(), command);
    }
}

}  // namespace
}  // namespace qdrantd::meta
