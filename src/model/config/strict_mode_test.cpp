// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/validate.hpp>

#include "model/testing/test_path.hpp"

namespace qdrantd::model {
namespace {

Condition matches(std::string_view key, Match match) {
    return FieldCondition{path(key), std::move(match)};
}

Filter filter_of(std::vector<Condition> must) {
    Filter filter;
    filter.must = std::move(must);
    return filter;
}

class StrictModeCheck : public ::testing::Test {
  protected:
    StrictModeCheck() {
        config_.params.vectors.single = true;
        config_.params.vectors.by_name[""].size = 4;
        limits_.enabled = true;
    }

    [[nodiscard]] std::string scroll(Filter filter) {
        ScrollRequest request;
        request.filter = std::move(filter);
        return text(check_scroll(context(), request));
    }
    [[nodiscard]] std::string query(const QueryRequest& request) {
        return text(check_queries(context(), {request}));
    }
    [[nodiscard]] std::string update(const UpdateOperation& operation) {
        return text(check_update(context(), operation));
    }
    [[nodiscard]] StrictModeContext context() const { return {limits_, config_, schema_}; }
    static std::string text(const Status& status) {
        if (status.ok()) return "";
        EXPECT_EQ(status.error().code, ErrorCode::kBadRequest);
        return status.error().message;
    }

    StrictMode limits_;
    CollectionConfig config_;
    FieldSchemas schema_;
};

TEST(StrictMode, ReadsAllLimits) {
    EXPECT_EQ(*parse_strict_mode(""), StrictMode{});
    const auto read = parse_strict_mode(
        R"({"enabled":true,"max_query_limit":10,"max_timeout":null,"search_allow_exact":false,)"
        R"("search_max_oversampling":1.5,"read_rate_limit":60,"filter_max_conditions":0})");
    ASSERT_TRUE(read.ok()) << read.error().message;
    EXPECT_TRUE(read->enabled);
    EXPECT_EQ(read->max_query_limit, 10U);
    EXPECT_FALSE(read->max_timeout.has_value());
    EXPECT_FALSE(read->search_allow_exact);
    EXPECT_TRUE(read->unindexed_filtering_update);
    EXPECT_EQ(read->search_max_oversampling, 1.5);
    EXPECT_EQ(read->read_rate_limit, 60U);
    EXPECT_EQ(read->filter_max_conditions, 0U);
}

TEST(StrictMode, RejectsInvalidLimits) {
    const auto rejection = [](std::string_view json) {
        CollectionConfig config;
        config.strict_mode_json = json;
        auto status = validate_config(config);
        EXPECT_FALSE(status.ok()) << json;
        return status.ok() ? Error{} : status.error();
    };
    EXPECT_EQ(rejection(R"({"max_query_limit":0})"),
              (Error{ErrorCode::kValidation,
                     "strict_mode_config.max_query_limit: value 0 invalid, must be 1 or larger"}));
    EXPECT_EQ(rejection(R"({"max_timeout":-1})").code, ErrorCode::kFormat);
    EXPECT_EQ(rejection(R"({"enabled":1})").code, ErrorCode::kFormat);
    EXPECT_EQ(rejection(R"({"max_resident_memory_percent":101})").code, ErrorCode::kValidation);
    EXPECT_EQ(rejection(R"({"sparse_config":{"s":{"max_length":0}}})").code,
              ErrorCode::kValidation);
    EXPECT_EQ(rejection(R"({"multivector_config":{"s":5}})").code, ErrorCode::kFormat);
}

TEST_F(StrictModeCheck, BoundsQueries) {
    QueryRequest request;
    request.nearest = NearestQuery{PointId(1)};
    EXPECT_EQ(query(request), "");
    limits_.max_query_limit = 9;
    EXPECT_EQ(
        query(request),
        R"(Limit exceeded 10 > 9 for "limit". Help: Reduce the "limit" parameter to or below 9.)");
    request.limit = 9;
    limits_.search_max_hnsw_ef = 20;
    limits_.search_max_oversampling = 2;
    limits_.search_allow_exact = false;
    limits_.search_max_batchsize = 2;
    EXPECT_EQ(query(request), "");
    request.params.hnsw_ef = 21;
    EXPECT_TRUE(query(request).starts_with(R"(Limit exceeded 21 > 20 for "hnsw_ef".)"));
    request.params.hnsw_ef = 20;
    request.params.oversampling = 2.5;
    EXPECT_TRUE(query(request).starts_with(R"(Limit exceeded 2.5 > 2 for "oversampling".)"));
    request.params.oversampling = 2;
    EXPECT_EQ(query(request), "");
    EXPECT_TRUE(text(check_queries(context(), {request, request, request}))
                    .starts_with(R"(Limit exceeded 3 > 2 for "search batch size".)"));
    request.params.exact = true;
    EXPECT_EQ(query(request), "Exact search disabled!. Help: Set exact=false.");
    request.params.exact = false;
    config_.hnsw.m = 0;
    EXPECT_TRUE(query(request).starts_with("Request is forbidden because global vector indexing"));
    schema_[path("t")].is_tenant = true;
    request.filter = filter_of({matches("t", MatchValue{"a"})});
    EXPECT_TRUE(query(request).starts_with("Request is forbidden because vector indexing"));
    config_.hnsw.payload_m = 8;
    EXPECT_EQ(query(request), "");
}

TEST_F(StrictModeCheck, CountsAndScrolls) {
    limits_.max_query_limit = 5;
    ScrollRequest scrolled;
    EXPECT_TRUE(text(check_scroll(context(), scrolled)).starts_with("Limit exceeded 10 > 5"));
    scrolled.limit = 5;
    EXPECT_EQ(text(check_scroll(context(), scrolled)), "");
    limits_.search_allow_exact = false;
    EXPECT_TRUE(text(check_count(context(), CountRequest{})).starts_with("Exact search disabled!"));
    EXPECT_EQ(text(check_count(context(), CountRequest{std::nullopt, false})), "");
    limits_.max_timeout = 3;
    EXPECT_EQ(text(check_timeout(limits_, 3)), "");
    EXPECT_EQ(text(check_timeout(limits_, std::nullopt)), "");
    EXPECT_TRUE(
        text(check_timeout(limits_, 4)).starts_with(R"(Limit exceeded 4 > 3 for "timeout".)"));
}

TEST_F(StrictModeCheck, NamesTheIndexThatAConditionNeeds) {
    limits_.unindexed_filtering_retrieve = false;
    const auto types = [&](Filter filter) {
        const auto message = scroll(std::move(filter));
        const auto begin = message.find('[');
        const auto end = message.find(']');
        return begin == std::string::npos ? message : message.substr(begin, end - begin + 1);
    };
    EXPECT_EQ(scroll(filter_of({matches("a", MatchValue{"x"})})),
              "Index required but not found for \"a\" of one of the following types: [keyword]. "
              "Help: Create an index for this key or use a different filter.");
    EXPECT_EQ(types(filter_of({matches("a", MatchValue{"550e8400-e29b-41d4-a716-446655440000"})})),
              "[keyword, uuid]");
    EXPECT_EQ(types(filter_of({matches("a", MatchValue{std::int64_t{1}})})),
              "[integer (with range: false, lookup: true)]");
    EXPECT_EQ(types(filter_of({matches("a", MatchValue{true})})), "[bool]");
    EXPECT_EQ(types(filter_of({matches("a", MatchAny{std::vector<std::string>{}})})), "");
    EXPECT_EQ(types(filter_of({FieldCondition{path("a"), Range{}}})),
              "[float, integer (with range: true, lookup: false)]");
    EXPECT_EQ(types(filter_of({FieldCondition{path("a"), DatetimeRange{}}})), "[datetime]");
    EXPECT_EQ(types(filter_of({matches("a", MatchText{})})), "[text]");
    EXPECT_EQ(types(filter_of({IsEmptyCondition{path("a")}})),
              "[bool, datetime, float, geo, integer, keyword, text, uuid]");
    EXPECT_EQ(types(filter_of({HasIdCondition{{PointId(1)}}, SliceCondition{}})), "");
}

TEST_F(StrictModeCheck, GroupingNeedsAnIndexThatSupportsMatch) {
    limits_.unindexed_filtering_retrieve = false;
    const auto groups = [&] {
        return text(check_field_use(context(), path("a"), FieldUsage::kGroups));
    };
    EXPECT_TRUE(groups().starts_with("Index required but not found for \"a\". Help: "));
    auto& schema = schema_[path("a")];
    schema.type = FieldType::kFloat;
    EXPECT_TRUE(groups().starts_with("Index of type \"float\" found for \"a\". Help: "));
    schema.type = FieldType::kInteger;
    EXPECT_EQ(groups(), "");
    schema.object_form = true;
    EXPECT_TRUE(groups().starts_with("Index of type \"integer\" found for"));
    schema.lookup = true;
    EXPECT_EQ(groups(), "");
}

TEST_F(StrictModeCheck, ChecksTheIdfCorpusFilter) {
    limits_.unindexed_filtering_retrieve = false;
    QueryRequest request;
    request.params.idf_corpus = filter_of({matches("a", MatchValue{"x"})});
    EXPECT_TRUE(query(request).starts_with("Index required but not found for \"a\""));
}

TEST_F(StrictModeCheck, AnIndexServesItsConditions) {
    limits_.unindexed_filtering_retrieve = false;
    const auto text_match = filter_of({matches("a", MatchValue{"x"})});
    const auto number_match = filter_of({matches("a", MatchValue{std::int64_t{1}})});
    const auto range = filter_of({FieldCondition{path("a"), Range{}}});
    schema_[path("a")].type = FieldType::kKeyword;
    EXPECT_EQ(scroll(text_match), "");
    EXPECT_NE(scroll(number_match), "");
    schema_[path("a")].type = FieldType::kInteger;
    EXPECT_EQ(scroll(number_match), "");
    EXPECT_EQ(scroll(range), "");
    schema_[path("a")].range = false;
    EXPECT_EQ(scroll(number_match), "");
    EXPECT_NE(scroll(range), "");
    schema_[path("a")].type = FieldType::kFloat;
    EXPECT_EQ(scroll(range), "");

    const auto inner = std::make_shared<const Filter>(filter_of({matches("b", MatchValue{"x"})}));
    const auto nested = filter_of({NestedCondition{path("list[]"), inner}});
    EXPECT_TRUE(scroll(nested).starts_with("Index required but not found for \"list[].b\""));
    schema_[path("list[].b")].type = FieldType::kKeyword;
    EXPECT_EQ(scroll(nested), "");
    EXPECT_NE(scroll(filter_of({SubFilter{inner}})), "");
}

TEST_F(StrictModeCheck, CountsConditionsAndTheirSizes) {
    const auto inner = std::make_shared<const Filter>(
        filter_of({matches("a", MatchValue{true}), matches("b", MatchValue{true})}));
    auto filter = filter_of({NestedCondition{path("n[]"), inner}, SubFilter{inner}});
    filter.min_should = MinShould{{HasIdCondition{{PointId(1), PointId(2), PointId(3)}}}, 1};
    EXPECT_EQ(count_conditions(filter), 5U);
    limits_.filter_max_conditions = 5;
    limits_.condition_max_size = 3;
    EXPECT_EQ(scroll(filter), "");
    limits_.filter_max_conditions = 4;
    EXPECT_TRUE(scroll(filter).starts_with("Filter condition limit reached (5 > 4)"));
    limits_.filter_max_conditions = 5;
    limits_.condition_max_size = 2;
    EXPECT_TRUE(scroll(filter).starts_with("Condition size limit reached (3 > 2)"));
    const GeoPolygon polygon{std::vector<GeoPoint>(5), {std::vector<GeoPoint>(4)}};
    const auto area = filter_of({FieldCondition{path("g"), polygon}});
    limits_.condition_max_size = 9;
    EXPECT_EQ(scroll(area), "");
    limits_.condition_max_size = 8;
    EXPECT_TRUE(scroll(area).starts_with("Condition size limit reached (9 > 8)"));
}

TEST_F(StrictModeCheck, BoundsUpdates) {
    limits_.upsert_max_batchsize = 1;
    limits_.unindexed_filtering_update = false;
    UpsertPoints upsert;
    upsert.points.resize(2, Point{PointId(1), {}, {}});
    EXPECT_TRUE(update(upsert).starts_with(R"(Limit exceeded 2 > 1 for "upsert limit".)"));
    UpdateVectors vectors;
    vectors.points.resize(2, PointVectors{PointId(1), {}});
    EXPECT_TRUE(update(vectors).starts_with(R"(Limit exceeded 2 > 1 for "update limit".)"));
    upsert.points.resize(1, Point{PointId(1), {}, {}});
    upsert.update_filter = filter_of({matches("a", MatchValue{"x"})});
    EXPECT_EQ(update(upsert), "");  // An update filter needs no index.
    EXPECT_TRUE(update(DeletePoints{*upsert.update_filter}).starts_with("Index required"));
    EXPECT_EQ(update(DeletePoints{std::vector<PointId>{PointId(1)}}), "");
    EXPECT_EQ(text(check_index_count(limits_, 100)), "");
    limits_.max_payload_index_count = 2;
    EXPECT_EQ(text(check_index_count(limits_, 1)), "");
    EXPECT_TRUE(
        text(check_index_count(limits_, 2))
            .starts_with("Collection already has the maximum number of payload indices (2)"));
}

TEST_F(StrictModeCheck, BoundsSingleVectors) {
    limits_ = *parse_strict_mode(
        R"({"multivector_config":{"rows":{"max_vectors":2}},"sparse_config":{"words":{"max_length":1}}})");
    EXPECT_TRUE(has_vector_or_memory_limits(limits_));
    const auto put = [this](const std::string& name, VectorValue value) {
        return update(UpsertPoints{{Point{PointId(1), {{name, std::move(value)}}, {}}}, {}, {}});
    };
    EXPECT_EQ(put("rows", MultiVector{2, {1, 2, 3, 4}}), "");
    EXPECT_EQ(put("rows", MultiVector{2, {1, 2, 3, 4, 5, 6}}),
              "Multivector 'rows' has a limit of 2 vectors, but 3 were provided!");
    EXPECT_EQ(put("others", MultiVector{2, {1, 2, 3, 4, 5, 6}}), "");
    EXPECT_EQ(put("words", SparseVector{{7}, {1}}), "");
    EXPECT_EQ(put("words", SparseVector{{7, 8, 9}, {1, 1, 1}}),
              "Sparse vector 'words' has a limit of 1 indices, but 3 were provided!");
}

TEST_F(StrictModeCheck, BoundsMemory) {
    limits_.max_resident_memory_percent = 50;
    const UpdateOperation upsert = UpsertPoints{};
    EXPECT_TRUE(is_subject_to_size_limits(limits_, upsert));
    EXPECT_FALSE(is_subject_to_size_limits(limits_, DeletePoints{}));
    EXPECT_EQ(text(check_size_limits(limits_, upsert, {0, 0, 0, 50})), "");
    EXPECT_TRUE(text(check_size_limits(limits_, upsert, {0, 0, 0, 51}))
                    .starts_with("Resident memory usage is at 51% of total memory, exceeding the "
                                 "configured limit of 50%. Help: "));
}

TEST(MissingIndexes, AreThoseThatWouldHelpTheFilter) {
    Filter filter;
    filter.must.emplace_back(FieldCondition{path("city"), Match{MatchValue{"Rome"}}});
    filter.must.emplace_back(FieldCondition{path("price"), Range{1.0, {}, {}, {}}});
    filter.must_not.emplace_back(FieldCondition{path("city"), Match{MatchValue{"Oslo"}}});
    FieldSchemas schema;
    const auto missing = missing_indexes(schema, filter);
    ASSERT_EQ(missing.size(), 2U);
    EXPECT_EQ(missing[0].field, path("city"));
    ASSERT_EQ(missing[0].choices.size(), 1U);
    EXPECT_EQ(missing[0].choices[0].type, FieldType::kKeyword);
    ASSERT_EQ(missing[1].choices.size(), 2U);  // A float or an integer index would do.
    schema[path("city")] = FieldSchema{};
    EXPECT_EQ(missing_indexes(schema, filter).size(), 1U);
    schema[path("price")].type = FieldType::kFloat;
    EXPECT_TRUE(missing_indexes(schema, filter).empty());
}

TEST_F(StrictModeCheck, BoundsGrowth) {
    const UpdateOperation upsert = UpsertPoints{};
    const UpdateOperation payload = SetPayload{};
    const UpdateOperation removal = DeletePoints{};
    EXPECT_FALSE(is_subject_to_size_limits(limits_, upsert));
    limits_.max_points_count = 100;
    EXPECT_TRUE(is_subject_to_size_limits(limits_, upsert));
    EXPECT_FALSE(is_subject_to_size_limits(limits_, payload));
    EXPECT_EQ(text(check_size_limits(limits_, upsert, {99, 0, 0})), "");
    EXPECT_EQ(text(check_size_limits(limits_, upsert, {100, 0, 0})),
              "Max points count limit of 100 reached!");
    limits_.max_collection_vector_size_bytes = 1U << 20;
    limits_.max_collection_payload_size_bytes = 3U << 19;
    EXPECT_EQ(text(check_size_limits(limits_, upsert, {0, 1U << 20, 0})),
              "Max vector storage size limit of 1MB reached!");
    EXPECT_TRUE(is_subject_to_size_limits(limits_, payload));
    EXPECT_EQ(text(check_size_limits(limits_, payload, {500, 1U << 30, 3U << 19})),
              "Max payload storage size limit of 1.5MB reached!");
    EXPECT_FALSE(is_subject_to_size_limits(limits_, removal));
}

}  // namespace
}  // namespace qdrantd::model
