// SPDX-License-Identifier: Apache-2.0
// Tests stored JSON from untrusted sources, such as an uploaded snapshot.
#include <gtest/gtest.h>

#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/json/json_depth.hpp>

namespace qdrantd::model {
namespace {

std::string stored_with(const std::string& size, const std::string& extra_fields) {
    return R"({"params":{"vectors":{"size":)" + size +
           R"(,"distance":"Dot"}},"hnsw_config":{},"optimizer_config":{},"wal_config":{})" +
           extra_fields + "}";
}

std::string brackets(std::size_t depth) {
    return std::string(depth, '[') + std::string(depth, ']');
}

TEST(StoredJson, DepthCountsBracketsOutsideOfStrings) {
    EXPECT_TRUE(is_depth_within(R"({"[[[[":["\"[[[",1]})", 2));
    EXPECT_FALSE(is_depth_within(R"({"a":[{}]})", 2));
    EXPECT_TRUE(is_depth_within("[],[],{}", 1));
    EXPECT_TRUE(is_depth_within("]]]\"\\", 0));
}

TEST(StoredJson, RejectsADocumentThatWouldOverflowTheStack) {
    ASSERT_TRUE(decode_collection_config(stored_with("4", R"(,"metadata":[[]])")).ok());
    const auto deep =
        decode_collection_config(stored_with("4", R"(,"metadata":)" + brackets(10'000'000)));
    ASSERT_FALSE(deep.ok());
    EXPECT_EQ(deep.error().code, ErrorCode::kFormat);
}

TEST(StoredJson, RejectsNumbersThatTheirFieldsCannotHold) {
    for (const auto* size : {"4294967300", "-1", "1e300", "4.5", "\"4\""})
        EXPECT_FALSE(decode_collection_config(stored_with(size, "")).ok()) << size;
    EXPECT_EQ(
        decode_collection_config(stored_with("4294967295", ""))->params.vectors.by_name[""].size,
        4294967295U);
}

}  // namespace
}  // namespace qdrantd::model
