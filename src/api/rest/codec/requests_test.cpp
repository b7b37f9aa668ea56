// SPDX-License-Identifier: Apache-2.0
// Tests the decoding and validation of update, filter, read and collection bodies.
#include <cstdlib>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>

#include "api/rest/codec/collection/decode_collection.hpp"
#include "api/rest/codec/point/decode_points.hpp"
#include "api/rest/codec/point/decode_read.hpp"
#include "api/rest/codec/query/decode_filter.hpp"
#include "api/rest/codec/query/decode_query.hpp"
#include "api/rest/codec/query/decode_search.hpp"
#include "api/rest/testing/decode_text.hpp"

namespace qdrantd::rest {
namespace {

TEST(DecodeUpsert, ReadsTheListForm) {
    const auto decoded = decode(decode_upsert, R"({"points":[
        {"id":7,"vector":[0.1,2,-3e2],"payload":{ "b" : [1, 2.50, "x"] },"unknown":[{}]},
        {"id":"550e8400-e29b-41d4-a716-446655440000","vectors":{"a":[1],"s":{"indices":[5,2],"values":[0.5,0.25]},"m":[[1,2],[3,4]]},"payload":null},
        {"id":9,"vector":{}}],"update_mode":"insert_only","update_filter":{"must":{"has_id":[1]}}})");
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;
    const auto& upsert = std::get<model::UpsertPoints>(*decoded);
    ASSERT_EQ(upsert.points.size(), 3U);
    EXPECT_EQ(upsert.points[0].id, model::PointId(7));
    EXPECT_EQ(std::get<model::DenseVector>(upsert.points[0].vectors.at(0).value),
              (model::DenseVector{0.1F, 2.0F, -300.0F}));
    EXPECT_EQ(upsert.points[0].payload.json(), R"({"b":[1,2.5,"x"]})");
    EXPECT_TRUE(upsert.points[1].id.is_uuid());
    const auto& named = upsert.points[1].vectors;
    EXPECT_EQ(std::get<model::DenseVector>(*find_vector(named, "a")), model::DenseVector{1.0F});
    EXPECT_EQ(std::get<model::SparseVector>(*find_vector(named, "s")),
              (model::SparseVector{{2, 5}, {0.25F, 0.5F}}));
    EXPECT_EQ(std::get<model::MultiVector>(*find_vector(named, "m")),
              (model::MultiVector{2, {1, 2, 3, 4}}));
    EXPECT_TRUE(upsert.points[2].vectors.empty());
    EXPECT_EQ(upsert.mode, model::UpdateMode::kInsertOnly);
    EXPECT_TRUE(upsert.update_filter.has_value());
}

TEST(DecodeUpsert, ReadsTheColumnarForm) {
    const auto decoded = decode(
        decode_upsert,
        R"({"batch":{"ids":[1,2],"vectors":{"a":[[1],[2]],"b":[[3,3],[4,4]]},"payloads":[null,{"k":1}]}})");
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;
    const auto& points = std::get<model::UpsertPoints>(*decoded).points;
    ASSERT_EQ(points.size(), 2U);
    EXPECT_EQ(std::get<model::DenseVector>(*find_vector(points[1].vectors, "b")),
              (model::DenseVector{4, 4}));
    EXPECT_EQ(points[0].payload.json(), "{}");
    EXPECT_EQ(points[1].payload.json(), R"({"k":1})");
    EXPECT_EQ(
        rejection(decode_upsert, R"({"batch":{"ids":[1,2],"vectors":[[1]]}})"),
        "Validation error in JSON body: [batch: number of ids and vectors must be equal (2 != 1)]");
    EXPECT_EQ(rejection(decode_upsert, R"({"batch":{"ids":[1],"vectors":[[1]],"payloads":[]}})"),
              "Validation error in JSON body: [batch: number of ids and payloads must be equal (1 "
              "!= 0)]");
}

TEST(DecodeUpsert, LastDuplicateColumnWins) {
    const auto decoded =
        decode(decode_upsert, R"({"batch":{"ids":[1],"vectors":{"a":[[1]],"a":[[2]]}}})");
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;
    const auto& point = std::get<model::UpsertPoints>(*decoded).points.front();
    ASSERT_EQ(point.vectors.size(), 1U);
    EXPECT_EQ(std::get<model::DenseVector>(point.vectors.front().value), model::DenseVector{2});
}

TEST(DecodeUpsert, ReportsInvalidInput) {
    const auto upsert = [](std::string body) { return rejection(decode_upsert, std::move(body)); };
    EXPECT_EQ(upsert("{}"), "Format error in JSON body: Invalid PointInsertOperations format");
    EXPECT_EQ(upsert(R"({"points":[{"vector":[1]}]})"),
              "Format error in JSON body: points[0]: missing field `id`");
    EXPECT_EQ(upsert(R"({"points":[{"id":1}]})"),
              "Format error in JSON body: points[0]: missing field `vector`");
    for (const auto* id : {R"("7")", "-1", "1.0", "1.5", "18446744073709551616", "null", "[]"}) {
        EXPECT_NE(upsert(fmt::format(R"({{"points":[{{"id":{},"vector":[1]}}]}})", id))
                      .find("is not a valid point ID, valid values are either an unsigned integer "
                            "or a UUID"),
                  std::string::npos)
            << id;
    }
    EXPECT_EQ(upsert(R"({"points":[{"id":1,"vector":[1,"x"]}]})"),
              "Format error in JSON body: points[0].vector[1]: invalid type: string \"x\", "
              "expected a number");
    EXPECT_EQ(
        upsert(R"({"points":[{"id":1,"vector":[1,null]}]})"),
        "Format error in JSON body: points[0].vector[1]: invalid type: null, expected a number");
    EXPECT_EQ(upsert(R"({"points":[{"id":1,"id":2,"vector":[1]}]})"),
              "Format error in JSON body: points[0]: duplicate field `id`");
    EXPECT_EQ(upsert(R"({"points":[{"id":1,"vector":[1],"vectors":[1]}]})"),
              "Format error in JSON body: points[0]: duplicate field `vector`");
    EXPECT_EQ(upsert(R"({"points":[{"id":1,"vector":{"s":{"indices":[1,1],"values":[1,2]}}}]})"),
              "Validation error in JSON body: [points[0].vector.?.indices: Validation error: must "
              "be unique [{}]]");
    EXPECT_EQ(upsert(R"({"points":[{"id":1,"vector":{"s":{"indices":[1],"values":[1,2]}}}]})"),
              "Validation error in JSON body: [points[0].vector.?.values: Validation error: must "
              "be the same length as indices [{}]]");
    EXPECT_EQ(upsert(R"({"points":[{"id":1,"vector":[[1,2],[3]]}]})"),
              "Validation error in JSON body: [points[0].vector: all vectors must have the same "
              "dimension, found vector with dimension 1]");
    EXPECT_EQ(upsert(R"({"points":[],"update_mode":"x"})").substr(0, 60),
              "Format error in JSON body: update_mode: unknown variant `x`,");
    EXPECT_EQ(upsert(R"({"points":[],"shard_key":null})"), "");
    EXPECT_EQ(code(shard_keys_of_request, R"({"shard_key":-1})"), ErrorCode::kFormat);
    EXPECT_EQ(code(shard_keys_of_request, R"({"shard_key":{"target":1}})"), ErrorCode::kFormat);
}

TEST(DecodeUpsert, ReadsInferenceObjects) {
    const auto vectors = [](const std::string& body) {
        const auto decoded = decode(decode_upsert, body);
        EXPECT_TRUE(decoded.ok()) << body << ": " << decoded.error().message;
        return std::get<model::UpsertPoints>(*decoded).points.back().vectors;
    };
    const auto text = [](const model::NamedVectors& all, std::string_view name) {
        return std::get<model::PendingVector>(*find_vector(all, name))->text;
    };
    EXPECT_EQ(text(vectors(R"({"points":[{"id":1,"vector":{"text":"a","model":"m"}}]})"), ""), "a");
    const auto named = vectors(
        R"({"points":[{"id":1,"vector":{"text":{"text":"b","model":"m"},"model":[1,2]}}]})");
    EXPECT_EQ(text(named, "text"), "b");
    EXPECT_EQ(std::get<model::DenseVector>(*find_vector(named, "model")).size(), 2U);
    EXPECT_EQ(text(vectors(R"({"batch":{"ids":[1],"vectors":[{"text":"c","model":"m"}]}})"), ""),
              "c");
    EXPECT_EQ(
        text(vectors(R"({"batch":{"ids":[1],"vectors":{"v":[{"text":"d","model":"m"}]}}})"), "v"),
        "d");
}

TEST(DecodeUpsert, ReadsColumnsOfEveryKind) {
    const auto decoded = decode(
        decode_upsert,
        R"({"batch":{"ids":[1,2],"vectors":{"s":[{"indices":[2,1],"values":[1,2]},{"indices":[],"values":[]}],"m":[[[1],[2]],[[3]]]}}})");
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;
    const auto& points = std::get<model::UpsertPoints>(*decoded).points;
    EXPECT_EQ(std::get<model::SparseVector>(*find_vector(points[0].vectors, "s")),
              (model::SparseVector{{1, 2}, {2, 1}}));
    EXPECT_EQ(std::get<model::MultiVector>(*find_vector(points[1].vectors, "m")),
              (model::MultiVector{1, {3}}));
    // A sparse vector must have a name.
    EXPECT_EQ(
        code(decode_upsert, R"({"batch":{"ids":[1],"vectors":[{"indices":[1],"values":[1]}]}})"),
        ErrorCode::kFormat);
}

TEST(DecodeUpdate, ReadsShardKeysOfEveryForm) {
    const auto keys = [](const std::string& text) {
        const auto decoded = decode(shard_keys_of_request, text);
        EXPECT_TRUE(decoded.ok());
        return decoded->front();
    };
    EXPECT_TRUE(keys(R"({"points":[]})").empty());
    EXPECT_EQ(keys(R"({"points":[],"shard_key":"1"})"), (model::ShardKeySelector{{"1"}}));
    EXPECT_EQ(keys(R"({"points":[],"shard_key":1})"),
              (model::ShardKeySelector{{std::uint64_t{1}}}));
    EXPECT_EQ(keys(R"({"points":[],"shard_key":[1,"a"]})"),
              (model::ShardKeySelector{{std::uint64_t{1}, "a"}}));
    EXPECT_EQ(keys(R"({"points":[],"shard_key":{"target":1,"fallback":"a"}})"),
              (model::ShardKeySelector{{std::uint64_t{1}}, "a"}));
}

TEST(DecodeUpdate, ReadsShardKeysOfEachRequestOfABatch) {
    const auto searches = decode(shard_keys_of_searches,
                                 R"({"searches":[{"shard_key":1},{},{"shard_key":["a","b"]}]})");
    ASSERT_EQ(searches->size(), 3U);
    EXPECT_TRUE((*searches)[1].empty());
    EXPECT_EQ((*searches)[2].keys.size(), 2U);
    const auto operations = decode(
        shard_keys_of_operations,
        R"({"operations":[{"delete":{"points":[1]}},{"upsert":{"points":[],"shard_key":"a"}}]})");
    ASSERT_EQ(operations->size(), 2U);
    EXPECT_TRUE((*operations)[0].empty());
    EXPECT_EQ((*operations)[1], (model::ShardKeySelector{{"a"}}));
}

TEST(DecodeUpdate, ReadsEveryOperationOfABatch) {
    const auto decoded = decode(decode_update_batch, R"({"operations":[
        {"upsert":{"points":[{"id":1,"vector":[1]}]}},
        {"delete":{"points":[1],"filter":{}}},
        {"set_payload":{"payload":{"a":null},"points":[1],"key":"x.y"}},
        {"overwrite_payload":{"payload":{},"filter":{}}},
        {"delete_payload":{"keys":["a[].b"],"points":[1]}},
        {"clear_payload":{"filter":{"must":[]}}},
        {"update_vectors":{"points":[{"id":1,"vector":{"v":[1]}}]}},
        {"delete_vectors":{"vector":[""],"points":[1],"filter":{}}}]})");
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;
    ASSERT_EQ(decoded->size(), 8U);
    for (std::size_t i = 0; i < decoded->size(); ++i)
        EXPECT_EQ((*decoded)[i].index(), (std::array<std::size_t, 8>{0, 1, 4, 5, 6, 7, 2, 3})[i]);
    // Ids take precedence over a filter.
    EXPECT_EQ(std::get<model::DeletePoints>((*decoded)[1]).selector.index(), 0U);
    EXPECT_EQ(std::get<model::SetPayload>((*decoded)[2]).key->to_string(), "x.y");
    const auto& removal = std::get<model::DeleteVectors>((*decoded)[7]);
    EXPECT_TRUE(removal.ids.has_value() && removal.filter.has_value());
}

TEST(DecodeUpdate, ReportsInvalidInput) {
    EXPECT_EQ(rejection(decode_set_payload, R"({"payload":{}})"),
              "Format error in JSON body: Either list of point ids or filter must be provided");
    EXPECT_EQ(rejection(decode_set_payload, R"({"payload":[],"points":[1]})"),
              "Format error in JSON body: payload: invalid type: sequence, expected a map");
    EXPECT_EQ(rejection(decode_set_payload, R"({"payload":{},"points":[1],"key":"a..b"})"),
              "Format error in JSON body: key: Invalid json path: 'a..b'");
    EXPECT_EQ(rejection(decode_delete_vectors, R"({"vector":[],"points":[1]})"),
              "Validation error in JSON body: [vector: must specify vector names to delete]");
    EXPECT_EQ(code(decode_delete_vectors, R"({"vector":["a"]})"), ErrorCode::kBadRequest);
    EXPECT_EQ(rejection(decode_update_vectors, R"({"points":[{"id":1,"vector":{}}]})"),
              "Validation error in JSON body: [points[0].vector: must specify vectors to update "
              "for point]");
    EXPECT_EQ(code(decode_update_batch, R"({"operations":[{"dance":{}}]})"), ErrorCode::kFormat);
}

TEST(DecodeFilter, ReadsEveryForm) {
    const auto decoded = decode(decode_filter, R"({
        "must":[{"key":"a","match":{"value":"x"}},{"key":"a","match":{"value":5}},{"key":"a","match":{"value":true}},
                {"key":"a","match":{"any":[1,2]}},{"key":"a","match":{"except":["x"]}},{"key":"a","match":{"any":[]}},
                {"key":"a","match":{"text":"t"}},{"key":"a","match":{"text_any":"t"}},{"key":"a","match":{"phrase":"t"}},{"key":"a","match":{"prefix":"t"}},
                {"key":"a","range":{"gt":1,"lte":2.5,"lt":null}},{"key":"a","range":{"gte":"2024-01-02"}},{"key":"a","values_count":{"gte":1}},
                {"key":"a","is_empty":true},{"key":"a","is_null":false}],
        "should":{"is_empty":{"key":"b"}},
        "must_not":[{"is_null":{"key":"b"}},{"has_id":[3,1,3]},{"has_vector":""},{"slice":{"total":3,"index":2}},
                    {"nested":{"key":"n","filter":{"must":{"key":"x","match":{"value":1}}}}},{"should":[]},{}],
        "min_should":{"conditions":[{"has_id":[]}],"min_count":1}})");
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;
    ASSERT_EQ(decoded->must.size(), 15U);
    const auto& dates = std::get<model::FieldCondition>(decoded->must[11]);
    EXPECT_EQ(std::get<model::DatetimeRange>(dates.clause).gte, 1704153600000000);
    EXPECT_EQ(decoded->should.size(), 1U);
    ASSERT_EQ(decoded->must_not.size(), 7U);
    EXPECT_EQ(std::get<model::HasIdCondition>(decoded->must_not[1]).ids,
              (std::vector{model::PointId(1), model::PointId(3)}));
    EXPECT_EQ(std::get<model::NestedCondition>(decoded->must_not[4]).key.to_string(), "n[]");
    EXPECT_EQ(decoded->must_not[6].index(), 7U);
    EXPECT_EQ(decoded->min_should->min_count, 1U);
}

TEST(DecodeFilter, RejectsUnknownAndMalformedConditions) {
    const auto error_for = [](std::string body) {
        return rejection(decode_filter, std::move(body));
    };
    EXPECT_EQ(error_for(R"({"mast":[]})"),
              "Format error in JSON body: unknown field `mast`, expected one of `must`, `should`, "
              "`must_not`, `min_should`");
    EXPECT_NE(error_for(R"({"must":[{"x":1}]})").find("must[0]: Expected some form of condition, "),
              std::string::npos);
    EXPECT_NE(error_for(R"({"must":[null]})").find("Expected some form of condition"),
              std::string::npos);
    EXPECT_EQ(error_for(R"({"must":[{"key":5,"match":{"value":1}}]})"),
              "Format error in JSON body: must[0]: Filter condition 'key' must be a string");
    EXPECT_EQ(
        error_for(R"({"must":[{"key":"a"}]})"),
        "Validation error in JSON body: [must[0]: At least one field condition must be specified]");
    EXPECT_EQ(code(decode_filter, R"({"must":[{"key":"a","match":{"value":1.5}}]})"),
              ErrorCode::kFormat);
    EXPECT_EQ(code(decode_filter, R"({"must":[{"key":"a","match":{"any":[1,"x"]}}]})"),
              ErrorCode::kFormat);
    EXPECT_EQ(code(decode_filter, R"({"must":[{"key":"a","match":"x"}]})"), ErrorCode::kFormat);
    EXPECT_EQ(code(decode_filter, R"({"must":[{"key":"a","range":{"gt":"nope"}}]})"),
              ErrorCode::kFormat);
    EXPECT_EQ(code(decode_filter, R"({"must":[{"key":"a","range":{"gt":"2024-01-01","lt":5}}]})"),
              ErrorCode::kFormat);
    EXPECT_EQ(code(decode_filter, R"({"must":[{"key":"g","geo_radius":{}}]})"), ErrorCode::kFormat);
    EXPECT_EQ(code(decode_filter, R"({"must":[{"key":"a","match":{"value":1},"is_null":true}]})"),
              ErrorCode::kFormat);
    EXPECT_EQ(code(decode_filter, R"({"must":{"slice":{"total":0,"index":0}}})"),
              ErrorCode::kFormat);
    EXPECT_EQ(code(decode_filter, R"({"must":{"slice":{"total":2,"index":2}}})"),
              ErrorCode::kValidation);
    EXPECT_EQ(code(decode_filter, R"({"min_should":{"conditions":[],"min_count":0}})"),
              ErrorCode::kValidation);
    std::string deep = "{}";
    for (int i = 0; i < 70; ++i)
        deep = fmt::format(R"({{"must":{}}})", deep);
    EXPECT_NE(error_for(deep).find("nested deeper than 64"), std::string::npos);
}

TEST(DecodeRead, ReadsScrollRetrieveAndCount) {
    const auto scroll = decode(
        decode_scroll,
        R"({"offset":"{550e8400-e29b-41d4-a716-446655440000}","limit":2,"with_payload":["a.b"],"with_vector":true})");
    ASSERT_TRUE(scroll.ok()) << scroll.error().message;
    EXPECT_TRUE(scroll->offset->is_uuid());
    EXPECT_EQ(decode(decode_scroll, "{}")->with_payload.kind, model::PayloadSelector::Kind::kAll);
    const auto ordered = decode(
        decode_scroll, R"({"order_by":{"key":"k","direction":"desc","start_from":"2024-01-01"}})");
    EXPECT_TRUE(ordered->order_by->descending);
    EXPECT_EQ(code(decode_scroll, R"({"order_by":"k","offset":1})"), ErrorCode::kBadRequest);
    EXPECT_EQ(decode(decode_retrieve, R"({"ids":[1]})")->with_payload.kind,
              model::PayloadSelector::Kind::kNone);
    EXPECT_EQ(rejection(decode_retrieve, "{}"), "Format error in JSON body: missing field `ids`");
    EXPECT_TRUE(decode(decode_count, "{}")->exact);
    EXPECT_FALSE(decode(decode_count, R"({"exact":false})")->exact);
    const auto facet = decode(decode_facet, R"({"key":"a","limit":3,"exact":true,"filter":{}})");
    EXPECT_TRUE(facet->exact && facet->limit == 3 && facet->filter);
    EXPECT_EQ(decode(decode_facet, R"({"key":"a"})")->limit, 10U);
    EXPECT_EQ(rejection(decode_facet, R"({"key":"a","limit":0})"),
              "Validation error in JSON body: [facet_request.limit: value 0 invalid, must be 1 or "
              "larger]");
    const auto matrix = decode(decode_matrix, R"({"sample":20,"using":"v"})");
    EXPECT_TRUE(matrix->sample == 20 && matrix->limit == 3 && matrix->using_vector == "v");
    EXPECT_EQ(code(decode_matrix, R"({"sample":1})"), ErrorCode::kValidation);
    EXPECT_EQ(rejection(decode_count, "[]"),
              "Format error in JSON body: invalid type: sequence, expected struct CountRequest");
}

TEST(DecodeCollection, ReadsCreateAndPatch) {
    const auto created = decode(
        decode_create_collection,
        R"({"vectors":{"a":{"size":4,"distance":"Dot","on_disk":true},"size":{"size":2,"distance":"Cosine"}},
        "shard_number":2,"hnsw_config":{"m":0,"full_scan_threshold_kb":20},"optimizer_config":{"max_optimization_threads":"auto","indexing_threshold_kb":0},
        "wal_config":{"wal_capacity_mb":1},"metadata":{"x": 1},"init_from":{"collection":"y"}})");
    ASSERT_TRUE(created.ok()) << created.error().message;
    EXPECT_FALSE(created->vectors.single);
    EXPECT_EQ(created->vectors.by_name.size(), 2U);
    EXPECT_EQ(created->hnsw.full_scan_threshold, 20U);
    EXPECT_TRUE(created->optimizers.max_optimization_threads.has_value());
    EXPECT_EQ(created->metadata_json, R"({"x":1})");
    const auto single =
        decode(decode_create_collection, R"({"vectors":{"size":4,"distance":"Dot"}})");
    EXPECT_TRUE(single->vectors.single);
    EXPECT_TRUE(decode(decode_create_collection, "{}")->vectors.by_name.empty());
    const auto patch = decode(
        decode_collection_patch,
        R"({"vectors":{"":{"hnsw_config":{"m":8}}},"params":{"replication_factor":2},"quantization_config":"Disabled"})");
    ASSERT_TRUE(patch.ok()) << patch.error().message;
    EXPECT_EQ(patch->vectors.at("").hnsw_config->m, 8U);
}

TEST(DecodeCollection, ReadsVectorsOfEveryKind) {
    const auto created = decode(
        decode_create_collection,
        R"({"vectors":{"rows":{"size":4,"distance":"Dot","datatype":"turbo8","multivector_config":{"comparator":"max_sim"},
        "quantization_config":{"binary":{"encoding":"two_bits","query_encoding":"scalar4bits"}}}},
        "sparse_vectors":{"words":{"modifier":"idf","index":{"on_disk":true,"memory":"pinned","datatype":"float16","full_scan_threshold":7}}},
        "quantization":{"product":{"compression":"x16","always_ram":true}},"id_tracker":{"memory":"pinned"}})");
    ASSERT_TRUE(created.ok()) << created.error().message;
    const auto& rows = created->vectors.by_name.at("rows");
    EXPECT_TRUE(rows.multivector);
    EXPECT_EQ(rows.datatype, model::Datatype::kTurbo8);
    EXPECT_EQ(rows.quantization->method.index(), 2U);
    const auto& words = created->sparse_vectors.at("words");
    EXPECT_TRUE(words.uses_idf());
    EXPECT_EQ(words.index->full_scan_threshold, 7U);
    EXPECT_EQ(words.index->datatype, model::Datatype::kFloat16);
    EXPECT_EQ(std::get<model::ProductQuantization>(created->quantization->method).compression,
              model::ProductQuantization::Compression::kX16);
    EXPECT_EQ(created->id_tracker_memory, model::Memory::kPinned);

    const auto patch = decode(
        decode_collection_patch,
        R"({"vectors":{"rows":{"quantization_config":"Disabled"}},"sparse_vectors":{"words":{"modifier":"none"}},
        "quantization_config":{"turbo":{"bits":"bits8"}},"params":{"id_tracker":{"memory":"cold"}}})");
    ASSERT_TRUE(patch.ok()) << patch.error().message;
    EXPECT_TRUE(patch->vectors.at("rows").quantization.has_value());
    EXPECT_FALSE(patch->vectors.at("rows").quantization->has_value());
    EXPECT_TRUE(patch->quantization->has_value());
    EXPECT_EQ(patch->sparse_vectors.at("words").modifier, model::SparseModifier::kNone);
    EXPECT_EQ(patch->id_tracker_memory, model::Memory::kCold);
}

TEST(DecodeCollection, ReadsIndexesOfEveryType) {
    EXPECT_EQ(decode(decode_field_index, R"({"field_name":"a","field_schema":"geo"})")->schema.type,
              model::FieldType::kGeo);
    const auto read = decode(
        decode_field_index,
        R"({"field_name":"o[].t","field_schema":{"type":"text","tokenizer":"code","min_token_len":2,"lowercase":false,"scoring":true,
        "stopwords":{"languages":["en","english"],"custom":["x"]},"stemmer":{"type":"snowball","language":"de"},"nested":"o"}})");
    ASSERT_TRUE(read.ok()) << read.error().message;
    const auto& text = read->schema.text;
    EXPECT_EQ(text.tokenizer, text::Tokenizer::kCode);
    EXPECT_EQ(text.stopwords, (text::Stopwords{{"english"}, {"x"}, false}));
    EXPECT_EQ(text.stemmer, "german");
    EXPECT_TRUE(text.scoring);
    EXPECT_EQ(read->schema.nested->to_string(), "o");
    for (const auto* schema :
         {R"({"type":"text","stopwords":"klingon"})",
          R"({"type":"text","stemmer":{"type":"snowball"}})",
          R"({"type":"text","scoring":{"type":"tfidf"}})", R"({"type":"text","nested":"a["})"}) {
        EXPECT_EQ(code(decode_field_index,
                       fmt::format(R"({{"field_name":"a","field_schema":{}}})", schema)),
                  ErrorCode::kFormat)
            << schema;
    }
    EXPECT_EQ(
        rejection(
            decode_field_index,
            R"({"field_name":"a","field_schema":{"type":"text","min_token_len":5,"max_token_len":3}})"),
        "Validation error in JSON body: [field_schema: min_token_len can't be greater than "
        "max_token_len]");
}

TEST(DecodeCollection, ReportsInvalidInput) {
    const auto error_for = [](std::string body) {
        return rejection(decode_create_collection, std::move(body));
    };
    EXPECT_EQ(error_for(R"({"vectors":{"size":65537,"distance":"Dot"}})"),
              "Validation error in JSON body: [vectors.size: value 65537 invalid, must be from 1 "
              "to 65536]");
    EXPECT_EQ(code(decode_create_collection, R"({"vectors":{"size":0,"distance":"Dot"}})"),
              ErrorCode::kFormat);
    EXPECT_EQ(code(decode_create_collection, R"({"vectors":{"size":4,"distance":"dot"}})"),
              ErrorCode::kFormat);
    EXPECT_EQ(
        error_for(R"({"shard_number":0})"),
        "Validation error in JSON body: [shard_number: value 0 invalid, must be 1 or larger]");
    EXPECT_EQ(error_for(R"({"hnsw_config":{"ef_construct":3}})"),
              "Validation error in JSON body: [hnsw_config.ef_construct: value 3 invalid, must be "
              "4 or larger]");
    EXPECT_EQ(error_for(R"({"quantization_config":{"scalar":{"type":"int8","quantile":0.4}}})"),
              "Validation error in JSON body: [quantization_config.scalar.quantile: value 0.4 "
              "invalid, must be from 0.5 to 1.0]");
    for (const auto* body :
         {R"({"quantization_config":{"scalar":{}}})", R"({"quantization_config":{}})",
          R"({"quantization_config":{"turbo":{},"binary":{}}})",
          R"({"quantization_config":"Disabled"})", R"({"sparse_vectors":{"s":{"modifier":"df"}}})",
          R"({"vectors":{"size":4,"distance":"Dot","multivector_config":{}}})"}) {
        EXPECT_EQ(code(decode_create_collection, body), ErrorCode::kFormat) << body;
    }
    EXPECT_EQ(code(decode_field_index, R"({"field_name":"a"})"), ErrorCode::kBadRequest);
    EXPECT_EQ(code(decode_field_index, R"({"field_name":"a","field_schema":"thing"})"),
              ErrorCode::kFormat);
    EXPECT_EQ(
        rejection(
            decode_field_index,
            R"({"field_name":"a","field_type":{"type":"integer","lookup":false,"range":false}})"),
        "Validation error in JSON body: [field_type: the 'lookup' and 'range' capabilities can't "
        "be both disabled]");
    EXPECT_EQ(code(decode_alias_actions, R"({"actions":[{"create_alias":{"alias_name":"a"}}]})"),
              ErrorCode::kFormat);
}

/// Runs every decoder on the text and counts those that accept it. The point is that none crashes.
std::size_t decode_with_all(const std::string& text) {
    std::size_t accepted = 0;
    accepted += decode(decode_upsert, text).ok() ? 1U : 0U;
    accepted += decode(decode_update_batch, text).ok() ? 1U : 0U;
    accepted += decode(decode_set_payload, text).ok() ? 1U : 0U;
    accepted += decode(decode_filter, text).ok() ? 1U : 0U;
    accepted += decode(decode_query, text).ok() ? 1U : 0U;
    accepted += decode(decode_query_batch, text).ok() ? 1U : 0U;
    accepted += decode(decode_query_groups, text).ok() ? 1U : 0U;
    accepted += decode(decode_search, text).ok() ? 1U : 0U;
    accepted += decode(decode_recommend, text).ok() ? 1U : 0U;
    accepted += decode(decode_discover, text).ok() ? 1U : 0U;
    accepted += decode(decode_scroll, text).ok() ? 1U : 0U;
    accepted += decode(decode_retrieve, text).ok() ? 1U : 0U;
    accepted += decode(decode_create_collection, text).ok() ? 1U : 0U;
    accepted += decode(decode_collection_patch, text).ok() ? 1U : 0U;
    accepted += decode(decode_alias_actions, text).ok() ? 1U : 0U;
    accepted += decode(decode_field_index, text).ok() ? 1U : 0U;
    return accepted;
}

TEST(Decoders, SurviveMutatedBodies) {
    const std::array<std::string, 9> recorded{
        R"({"points":[{"id":1,"vector":[0.1,0.2],"payload":{"a":{"b":[1,2.5,"\u00e9"]}}},{"id":"550e8400-e29b-41d4-a716-446655440000","vector":{"s":{"indices":[1,2],"values":[1,2]}}}],"update_filter":{"must":[{"key":"a","match":{"any":["x"]}}]}})",
        R"({"batch":{"ids":[1,2],"vectors":{"a":[[1,2],[3,4]]},"payloads":[null,{"x":1}]}})",
        R"({"operations":[{"delete":{"filter":{"should":[{"has_id":[1]}]}}},{"set_payload":{"payload":{"a":null},"points":[1],"key":"a[].b"}}]})",
        R"({"searches":[{"query":{"nearest":[1,2]},"filter":{"must_not":[{"nested":{"key":"a","filter":{"must":[{"key":"b","range":{"gte":"2024-01-01"}}]}}}]},"params":{"exact":true},"limit":5}]})",
        R"({"vectors":{"a":{"size":4,"distance":"Dot","hnsw_config":{"m":8}}},"optimizers_config":{"max_optimization_threads":"auto"},"metadata":{}})",
        R"({"vector":{"name":"v","vector":[1,2]},"limit":3,"with_payload":{"include":["a.b[0]"]},"offset":18446744073709551616})",
        R"({"prefetch":[{"query":{"recommend":{"positive":[1,[1,2]],"negative":[[[1],[2]]]}},"prefetch":{"query":{"text":"a b","model":"m"}}}],"query":{"formula":{"sum":["$score",{"mult":[0.5,{"key":"a","match":{"value":1}}]},{"exp_decay":{"x":{"datetime_key":"d"},"target":{"datetime":"2024-01-01"}}}]},"defaults":{"a":1}}})",
        R"({"query":{"relevance_feedback":{"target":1,"feedback":[{"example":2,"score":1}],"strategy":{"naive":{"a":1,"b":2,"c":3}}}},"group_by":"a","with_lookup":{"collection":"c"},"target":1,"context":[{"positive":1,"negative":2}],"limit":1})",
        R"({"field_name":"\"a b\".c","field_schema":{"type":"integer","lookup":true}})"};
    const char* given = std::getenv("QDRANTD_SEED");
    const std::uint64_t seed =
        given != nullptr ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE(
        fmt::format("replay: QDRANTD_SEED={} api_rest_test --gtest_filter=Decoders.*", seed));
    Random random(seed);
    const std::string_view alphabet = R"({}[]",:0123456789.eE+-\untrefalsx )";
    std::size_t accepted = 0;
    for (int round = 0; round < 20'000; ++round) {
        auto text = recorded[random.below(recorded.size())];
        const auto changes = random.below(4);
        for (std::uint64_t i = 0; i < changes && !text.empty(); ++i) {
            const auto at = random.below(text.size());
            switch (random.below(5)) {
                case 0:
                    text[at] = static_cast<char>(random.below(256));
                    break;
                case 1:
                    text[at] = alphabet[random.below(alphabet.size())];
                    break;
                case 2:
                    text.erase(at, 1 + random.below(8));
                    break;
                case 3:
                    text.insert(at, text.substr(random.below(text.size()), random.below(40)));
                    break;
                default:
                    text.resize(at);
                    break;
            }
        }
        accepted += decode_with_all(text);
    }
    // The texts that were not mutated must still decode.
    EXPECT_GT(accepted, 1000U);
}

}  // namespace
}  // namespace qdrantd::rest
