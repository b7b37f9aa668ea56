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

TEST(StoredJson, KeepsTheBytesThatPeersHash) {
    const std::string text =
        R"({"params":{"vectors":{"size":4,"distance":"Dot","hnsw_config":{"full_scan_threshold":1},)"
        R"("on_disk":true},"sharding_method":"custom","shard_number":2,"replication_factor":1,)"
        R"("write_consistency_factor":1,"read_fan_out_factor":0,"on_disk_payload":true},)"
        R"("hnsw_config":{"m":16,"ef_construct":100,"full_scan_threshold":10000,)"
        R"("max_indexing_threads":0,"on_disk":false},"optimizer_config":{"deleted_threshold":1e-05,)"
        R"("vacuum_min_vector_number":1000,"default_segment_number":0,"max_segment_size":null,)"
        R"("memmap_threshold":null,"indexing_threshold":10000,"flush_interval_sec":5,)"
        R"("max_optimization_threads":null,"prevent_unoptimized":null},"wal_config":{)"
        R"("wal_capacity_mb":32,"wal_segments_ahead":0,"wal_retain_closed":1},)"
        R"("quantization_config":null,"strict_mode_config":{"unknown":1},)"
        R"("metadata":{"z":1e+20,"a":"\u0001"},"vector_lives":{"changes":2,"born":{}}})";
    const auto config = decode_collection_config(text);
    ASSERT_TRUE(config.ok()) << describe(config.error());
    EXPECT_EQ(encode_collection_config(*config), text);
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
