// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/feature_version.hpp>

#include <gtest/gtest.h>

#include <functional>

#include <qdrantd/meta/state.hpp>

namespace qdrantd::meta {
namespace {

std::uint32_t feature_version_of(const std::function<void(model::CollectionConfig&)>& change) {
    model::CollectionConfig config;
    config.params.vectors.by_name["v"].size = 4;
    change(config);
    return required_feature_version(config);
}

TEST(FeatureVersion, IsZeroForFeaturesOfOldestBuilds) {
    EXPECT_EQ(feature_version_of([](auto&) {}), 0U);
    EXPECT_EQ(feature_version_of([](auto& c) {
                  auto& vector = c.params.vectors.by_name["v"];
                  vector.datatype = model::Datatype::kFloat32;
                  vector.hnsw_config.emplace().inline_storage = true;
                  c.params.payload_memory = model::Memory::kCached;
                  c.params.custom_sharding = true;
                  c.strict_mode_json =
                      R"({"enabled":true,"max_points_count":5,"sparse_config":{}})";
                  c.metadata_json = R"({"a":1})";
              }),
              0U);
    EXPECT_EQ(required_feature_version(model::FieldSchema{model::FieldType::kInteger}), 0U);
}

TEST(FeatureVersion, RisesWithNewerFeatures) {
    using ConfigChange = std::function<void(model::CollectionConfig&)>;
    const std::vector<ConfigChange> changes{
        [](auto& c) { c.params.sparse_vectors["s"] = {}; },
        [](auto& c) { c.params.vectors.by_name["v"].multivector = true; },
        [](auto& c) { c.params.vectors.by_name["v"].datatype = model::Datatype::kFloat16; },
        [](auto& c) { c.params.vectors.by_name["v"].quantization.emplace(); },
        [](auto& c) { c.params.id_tracker_memory = model::Memory::kCold; },
        [](auto& c) { c.quantization.emplace(); },
        [](auto& c) { c.created_at = 1; },
        [](auto& c) { c.strict_mode_json = R"({"sparse_config":{"s":{"max_length":5}}})"; },
    };
    for (std::size_t i = 0; i < changes.size(); ++i)
        EXPECT_EQ(feature_version_of(changes[i]), 1U) << i;
    EXPECT_EQ(required_feature_version(model::FieldSchema{model::FieldType::kText}), 1U);
    model::FieldSchema nested{model::FieldType::kInteger};
    nested.nested = *model::JsonPath::parse("a[]");
    EXPECT_EQ(required_feature_version(nested), 1U);
}

Result<bool> result_of(State& state, Change change) {
    return state.apply(Command{{}, std::move(change)}).result;
}

TEST(FeatureVersion, IsRaisedOnceAllMembersSupportIt) {
    State state;
    ASSERT_TRUE(result_of(state, PutPeer{PeerId(1), "a"}).ok());
    ASSERT_TRUE(result_of(state, PutPeer{PeerId(2), "b"}).ok());
    const auto before = state.encode();
    EXPECT_EQ(before.front(), 3) << "builds without feature versions can read this format";
    EXPECT_FALSE(*result_of(state, RaiseFeatureVersion{1, {PeerId(1)}}));
    EXPECT_EQ(state.encode(), before);

    const auto older = state;
    EXPECT_TRUE(*result_of(state, RaiseFeatureVersion{1, {PeerId(2), PeerId(1), PeerId(3)}}));
    EXPECT_EQ(state.feature_version(), 1U);
    EXPECT_TRUE(*result_of(state, RaiseFeatureVersion{0, {PeerId(1), PeerId(2)}}));
    EXPECT_EQ(state.feature_version(), 1U) << "the version never decreases";
    EXPECT_FALSE(state == older);
    EXPECT_EQ(*State::decode(state.encode()), state);

    State loaded = older;
    for (const auto& row : state.rows_since(older))
        ASSERT_TRUE(loaded.load_row(row.key, *row.value).ok());
    EXPECT_EQ(loaded, state);
}

TEST(FeatureVersion, CommandRoundTrips) {
    const Command command{{3, 4}, RaiseFeatureVersion{1, {PeerId(7), PeerId(8)}}};
    EXPECT_EQ(*decode_command(encode(command)), command);
}

}  // namespace
}  // namespace qdrantd::meta
