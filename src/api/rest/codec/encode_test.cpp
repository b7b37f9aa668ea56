// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/codec/point/encode_points.hpp"
#include "api/rest/codec/query/encode_queries.hpp"

namespace qdrantd::rest {
namespace {

TEST(Encode, EncodesEveryVectorShape) {
    const auto encoded = [](const model::NamedVectors& vectors) {
        JsonWriter out;
        append_vectors(out, vectors);
        return out.take();
    };
    EXPECT_EQ(encoded({{"", model::DenseVector{0.1F, 2}}}), "[0.1,2.0]");
    EXPECT_EQ(encoded({{"a", model::DenseVector{1}}, {"", model::DenseVector{2}}}),
              R"({"a":[1.0],"":[2.0]})");
    EXPECT_EQ(encoded({{"s", model::SparseVector{{3, 9}, {0.5F, 1}}}}),
              R"({"s":{"indices":[3,9],"values":[0.5,1.0]}})");
    EXPECT_EQ(encoded({{"", model::MultiVector{2, {1, 2, 3, 4}}}}), "[[1.0,2.0],[3.0,4.0]]");
    EXPECT_EQ(encoded({}), "{}");
}

TEST(Encode, CopiesPayloadsAndOmitsUnrequestedFields) {
    JsonWriter out;
    append_records(out, {{model::PointId(1), R"({"a":1})", std::nullopt, std::nullopt},
                         {model::PointId(2), std::nullopt, std::nullopt, std::int64_t{7}},
                         {model::PointId(3), "{}", model::NamedVectors{}, 1.5}});
    EXPECT_EQ(out.text(), R"([{"id":1,"payload":{"a":1}},{"id":2,"order_value":7},)"
                          R"({"id":3,"payload":{},"vector":{},"order_value":1.5}])");
    out.reset();
    std::vector<model::Record> keyed(2);
    keyed[0].shard_key = std::uint64_t{1};
    keyed[1].shard_key = "1";
    append_records(out, keyed);
    EXPECT_EQ(out.text(), R"([{"id":0,"shard_key":1},{"id":0,"shard_key":"1"}])");
    out.reset();
    append_scroll_page(out, {{}, std::nullopt});
    EXPECT_EQ(out.text(), R"({"points":[],"next_page_offset":null})");
    out.reset();
    append_scroll_page(out, {{}, model::PointId(9)});
    EXPECT_EQ(out.text(), R"({"points":[],"next_page_offset":9})");
}

TEST(Encode, EncodesGroups) {
    std::vector<model::PointGroup> groups(3);
    groups[0].id = "a";
    groups[0].hits.resize(1);
    groups[0].lookup = model::Record{model::PointId(5), "{}", std::nullopt, std::nullopt};
    groups[1].id = std::int64_t{-3};
    groups[2].id = std::uint64_t{18446744073709551615U};
    JsonWriter out;
    append_groups(out, std::move(groups));
    EXPECT_EQ(out.text(), R"({"groups":[{"hits":[{"id":0,"version":0,"score":0.0}],"id":"a",)"
                          R"("lookup":{"id":5,"payload":{}}},{"hits":[],"id":-3},)"
                          R"({"hits":[],"id":18446744073709551615}]})");
}

TEST(Encode, EncodesMatricesAndFacets) {
    const model::DistanceMatrix matrix{{model::PointId(3), model::PointId(8)},
                                       {{0, 1, 0.5F}, {1, 0, 0.5F}}};
    JsonWriter out;
    append_matrix_pairs(out, matrix);
    EXPECT_EQ(out.text(), R"({"pairs":[{"a":3,"b":8,"score":0.5},{"a":8,"b":3,"score":0.5}]})");
    out.reset();
    append_matrix_offsets(out, matrix);
    EXPECT_EQ(out.text(),
              R"({"offsets_row":[0,1],"offsets_col":[1,0],"scores":[0.5,0.5],"ids":[3,8]})");
    out.reset();
    append_facet_hits(out, {{"x\"", 3}, {std::int64_t{-1}, 2}, {true, 1}});
    EXPECT_EQ(out.text(), R"({"hits":[{"value":"x\"","count":3},{"value":-1,"count":2},)"
                          R"({"value":true,"count":1}]})");
}

TEST(Encode, EncodesUpdateResults) {
    const auto encoded = [](model::UpdateResult result) {
        JsonWriter out;
        append_update_result(out, result);
        return out.take();
    };
    EXPECT_EQ(encoded({5, model::UpdateStatus::kCompleted}),
              R"({"operation_id":5,"status":"completed"})");
    EXPECT_EQ(encoded({std::nullopt, model::UpdateStatus::kAcknowledged}),
              R"({"status":"acknowledged"})");
    EXPECT_EQ(encoded({1, model::UpdateStatus::kWaitTimeout}),
              R"({"operation_id":1,"status":"wait_timeout"})");
}

TEST(Encode, EncodesCollections) {
    cluster::CollectionInfo info;
    info.status = cluster::CollectionStatus::kYellow;
    info.points_count = 3;
    info.config.params.vectors.single = true;
    info.config.params.vectors.by_name[""] = {.size = 4, .distance = model::Distance::kDot};
    const auto path = model::JsonPath::parse("a.b[]");
    ASSERT_TRUE(path.ok());
    info.payload_schema[*path] = {{.type = model::FieldType::kInteger}, 2};
    JsonWriter out;
    append_collection_info(out, info);
    EXPECT_TRUE(out.text().starts_with(
        R"({"status":"yellow","optimizer_status":"ok","indexed_vectors_count":0,"points_count":3,)"
        R"("segments_count":0,"config":{"params":{"vectors":{"size":4,"distance":"Dot"})"))
        << out.text();
    EXPECT_TRUE(
        out.text().ends_with(R"("payload_schema":{"a.b[]":{"data_type":"integer","points":2}},)"
                             R"("update_queue":{"length":0}})"))
        << out.text();
    out.reset();
    info.config.created_at = 1'700'000'000'000'042;
    info.config.hnsw.inline_storage = true;
    append_collection_info(out, info);
    EXPECT_TRUE(out.text().ends_with(R"(,"created_at":"2023-11-14T22:13:20.000042Z"})"))
        << out.text();
    EXPECT_NE(out.text().find(R"("warnings":[{"message":"`inline_storage` of vector)"),
              std::string::npos);
    out.reset();
    append_collection_list(out, {"a", "b\"c"});
    EXPECT_EQ(out.text(), R"({"collections":[{"name":"a"},{"name":"b\"c"}]})");
    out.reset();
    append_aliases(out, {{"x", "y"}});
    EXPECT_EQ(out.text(), R"({"aliases":[{"alias_name":"x","collection_name":"y"}]})");
}

}  // namespace
}  // namespace qdrantd::rest
