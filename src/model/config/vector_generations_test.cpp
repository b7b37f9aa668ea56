// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::model {
namespace {

CollectionParams params_with_vector(const std::string& name) {
    CollectionParams params;
    params.vectors.single = name.empty();
    params.vectors.by_name[name].size = 4;
    return params;
}

TEST(VectorGenerations, InitialNamesAreStoredUnchanged) {
    const auto params = params_with_vector("image");
    EXPECT_EQ(stored_name(params, "image"), "image");
    EXPECT_EQ(configured_name("image"), "image");
    EXPECT_EQ(vector_state(params, "image"), VectorState::kConfigured);
    EXPECT_EQ(vector_state(params, "text"), VectorState::kUnknown);
}

TEST(VectorGenerations, ARecreatedNameGetsANewStoredName) {
    auto params = params_with_vector("");
    const auto before = params;
    add_vector(params, "text", SparseVectorParams());
    EXPECT_TRUE(params.vectors.single);
    const auto first = stored_name(params, "text");
    EXPECT_EQ(configured_name(first), "text");
    EXPECT_EQ(vector_state(params, first), VectorState::kConfigured);
    EXPECT_EQ(vector_state(before, first), VectorState::kNewerThanConfig);

    ASSERT_TRUE(remove_vector(params, "text"));
    EXPECT_FALSE(remove_vector(params, "text"));
    EXPECT_EQ(vector_state(params, first), VectorState::kRemoved);

    VectorParams dense;
    dense.size = 8;
    add_vector(params, "text", dense);
    EXPECT_FALSE(params.vectors.single);
    const auto second = stored_name(params, "text");
    EXPECT_NE(second, first);
    EXPECT_EQ(vector_state(params, first), VectorState::kRemoved);
    EXPECT_EQ(vector_state(params, second), VectorState::kConfigured);
    EXPECT_EQ(vector_state(params, ""), VectorState::kConfigured);

    ASSERT_TRUE(remove_vector(params, ""));
    EXPECT_EQ(vector_state(params, ""), VectorState::kRemoved);
}

TEST(VectorGenerations, MalformedStoredNamesAreUnknown) {
    auto params = params_with_vector("a");
    add_vector(params, "b", SparseVectorParams());
    EXPECT_EQ(vector_state(params, "b\x1F"), VectorState::kUnknown);
    EXPECT_EQ(vector_state(params, "b\x1Fx"), VectorState::kUnknown);
    EXPECT_EQ(vector_state(params, std::string("b\x1F") + "0"), VectorState::kUnknown);
}

}  // namespace
}  // namespace qdrantd::model
