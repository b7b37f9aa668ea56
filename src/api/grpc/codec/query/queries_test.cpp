// SPDX-License-Identifier: Apache-2.0
// Tests the decoding and validation of query messages and of the legacy search messages.
#include <fmt/core.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "api/grpc/codec/query/decode_query.hpp"
#include "api/grpc/codec/query/decode_search.hpp"

namespace qdrantd::grpc_api {
namespace {

/// `text` is in the Protobuf text format.
template <typename Message, typename T>
Result<T> decode(Result<T> (*decoder)(const Message&), const std::string& text) {
    Message message;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
    return decoder(message);
}

/// Returns the error message, or "" on success.
template <typename Message, typename T>
std::string rejection(Result<T> (*decoder)(const Message&), const std::string& text) {
    const auto decoded = decode(decoder, text);
    return decoded.ok() ? "" : decoded.error().message;
}

std::string query_error(const std::string& query) {
    return rejection(decode_query, "query {" + query + "}");
}

std::string out_of_range(const std::string& issue) {
    return "Validation error in body: [" + issue + "]";
}

template <typename T>
T input_as(const std::string& query) {
    const auto decoded = decode(decode_query, "query {" + query + "}");
    EXPECT_TRUE(decoded.ok()) << query << ": " << decoded.error().message;
    const auto* typed =
        decoded.ok() && decoded->root.query ? std::get_if<T>(&*decoded->root.query) : nullptr;
    EXPECT_NE(typed, nullptr) << query;
    return typed == nullptr ? T{} : *typed;
}

/// Decodes `input` as the vector of a nearest query.
model::VectorValue vector_of(const std::string& input) {
    const auto nearest = input_as<model::NearestInput>("nearest {" + input + "}");
    const auto* value = std::get_if<model::VectorValue>(&nearest.vector);
    EXPECT_NE(value, nullptr) << input;
    return value == nullptr ? model::VectorValue() : *value;
}

TEST(QueryMessages, UsesSameDefaultsAsRest) {
    const auto empty = decode(decode_query, "");
    ASSERT_TRUE(empty.ok()) << empty.error().message;
    EXPECT_TRUE(empty->root.limit == 10 && empty->offset == 0 && !empty->root.query);
    EXPECT_EQ(empty->root.using_vector, "");
    EXPECT_EQ(empty->with_payload.kind, model::PayloadSelector::none().kind);
    EXPECT_EQ(empty->with_vector.kind, model::VectorSelector::Kind::kNone);
    EXPECT_FALSE(empty->root.params.exact || empty->root.score_threshold || empty->root.filter);
    const auto groups = decode(decode_query_groups, "group_by: 'a'");
    ASSERT_TRUE(groups.ok()) << groups.error().message;
    EXPECT_TRUE(groups->group_size == 3 && groups->query.root.limit == 10 && !groups->lookup);
    const auto facet = decode(decode_facet, "key: 'a'");
    EXPECT_TRUE(facet.ok() && facet->limit == 10 && !facet->exact);
    const auto matrix = decode(decode_matrix, "");
    EXPECT_TRUE(matrix.ok() && matrix->sample == 10 && matrix->limit == 3);
}

TEST(QueryMessages, DecodesEveryVectorForm) {
    EXPECT_EQ(std::get<model::DenseVector>(vector_of("dense { data: [1, 2.5] }")),
              (model::DenseVector{1, 2.5F}));
    // The query service checks the dimension.
    EXPECT_TRUE(std::get<model::DenseVector>(vector_of("dense {}")).empty());
    EXPECT_EQ(std::get<model::SparseVector>(vector_of("sparse { indices: [5, 2] values: [1, 3] }")),
              (model::SparseVector{{2, 5}, {3, 1}}));
    EXPECT_EQ(std::get<model::MultiVector>(
                  vector_of("multi_dense { vectors { data: [1, 2] } vectors { data: [3, 4] } }")),
              (model::MultiVector{2, {1, 2, 3, 4}}));
    const auto pending =
        std::get<model::PendingVector>(vector_of("document { text: 'a' model: 'm' }"));
    EXPECT_TRUE(pending->text == "a" && pending->model == "m");
    const auto stored = input_as<model::NearestInput>("nearest { id { num: 7 } }");
    EXPECT_EQ(std::get<model::PointId>(stored.vector), model::PointId(7));
    EXPECT_FALSE(stored.mmr);
}

TEST(QueryMessages, DecodesQueriesByExample) {
    const auto recommend = input_as<model::RecommendInput>(
        "recommend { positive { id { num: 1 } } positive { dense { data: 1 } } "
        "negative { id { num: 2 } } strategy: SumScores }");
    EXPECT_TRUE(recommend.positive.size() == 2 && recommend.negative.size() == 1);
    EXPECT_EQ(recommend.strategy, model::RecommendInput::Strategy::kSumScores);
    // The query service rejects a query without examples, depending on the strategy.
    EXPECT_EQ(input_as<model::RecommendInput>("recommend {}").strategy,
              model::RecommendInput::Strategy::kAverageVector);

    const auto discover = input_as<model::DiscoverInput>(
        "discover { target { id { num: 1 } } context { pairs { positive { id { num: 2 } } "
        "negative { id { num: 3 } } } } }");
    ASSERT_TRUE(discover.target && discover.pairs.size() == 1);
    EXPECT_EQ(std::get<model::PointId>(discover.pairs[0].negative), model::PointId(3));
    EXPECT_TRUE(input_as<model::DiscoverInput>("discover { target { id { num: 1 } } context {} }")
                    .pairs.empty());
    const auto context = input_as<model::DiscoverInput>(
        "context { pairs { positive { id { num: 2 } } negative { id { num: 3 } } } }");
    EXPECT_TRUE(!context.target && context.pairs.size() == 1);

    const auto feedback = input_as<model::FeedbackInput>(
        "relevance_feedback { target { id { num: 1 } } feedback { example { id { num: 2 } } "
        "score: 0.5 } strategy { naive { a: 1 b: 2 c: 3 } } }");
    ASSERT_EQ(feedback.items.size(), 1U);
    EXPECT_EQ(feedback.items[0].score, 0.5F);
    EXPECT_EQ(feedback.a + 10 * feedback.b + 100 * feedback.c, 321.0F);
}

TEST(QueryMessages, DecodesMmrOrderByFusionAndText) {
    const auto mmr = input_as<model::NearestInput>(
        "nearest_with_mmr { nearest { id { num: 1 } } mmr { diversity: 0.25 candidates_limit: 9 "
        "} }");
    ASSERT_TRUE(mmr.mmr.has_value());
    EXPECT_TRUE(mmr.mmr->diversity == 0.25F && mmr.mmr->candidates_limit == 9U);
    const auto plain_mmr =
        input_as<model::NearestInput>("nearest_with_mmr { nearest { id { num: 1 } } mmr {} }");
    EXPECT_TRUE(plain_mmr.mmr->diversity == 0.5F && !plain_mmr.mmr->candidates_limit);
    EXPECT_TRUE(input_as<model::OrderBy>("order_by { key: 'a.b' direction: Desc }").descending);
    input_as<model::SampleInput>("sample: Random");
    using Kind = model::FusionInput::Kind;
    EXPECT_EQ(input_as<model::FusionInput>("fusion: DBSF").kind, Kind::kDbsf);
    const auto plain = input_as<model::FusionInput>("fusion: RRF");
    EXPECT_TRUE(plain.kind == Kind::kRrf && plain.k == 2 && !plain.weights);
    const auto weighted = input_as<model::FusionInput>("rrf { k: 60 weights: [3, 1] }");
    EXPECT_TRUE(weighted.kind == Kind::kRrf && weighted.k == 60);
    EXPECT_EQ(weighted.weights, (std::vector<float>{3, 1}));
    EXPECT_FALSE(input_as<model::FusionInput>("rrf {}").weights.has_value());
    const auto text = input_as<model::TextScore>("text { query: 'time' }");
    EXPECT_TRUE(text.text == "time" && text.k == 1.2F && text.b == 0.75F);
    const auto tuned = input_as<model::TextScore>("text { query: 'time' bm25 { k: 0 } }");
    EXPECT_TRUE(tuned.k == 0.0F && tuned.b == 0.75F);
}

TEST(QueryMessages, ReportsMissingFields) {
    EXPECT_EQ(query_error(""), "Query variant is missing");
    EXPECT_EQ(query_error("nearest {}"), "VectorInput variant is missing");
    EXPECT_EQ(query_error("nearest_with_mmr {}"), "nearest vector is missing");
    EXPECT_EQ(query_error("nearest_with_mmr { nearest { id { num: 1 } } }"), "mmr is missing");
    EXPECT_EQ(query_error("discover {}"), "DiscoverInput target is missing");
    EXPECT_EQ(query_error("discover { target { id { num: 1 } } }"),
              "DiscoverInput context is missing");
    EXPECT_EQ(query_error("context { pairs {} }"), "ContextPair positive is missing");
    EXPECT_EQ(query_error("relevance_feedback { target { id { num: 1 } } feedback { example { "
                          "id { num: 2 } } } }"),
              "strategy is missing");
    EXPECT_EQ(query_error("formula {}"), "Formula expression is missing");
    EXPECT_EQ(query_error("formula { expression {} }"), "Expression variant is missing");
    EXPECT_EQ(query_error("formula { expression { div { left { constant: 1 } } } }"),
              "div right is missing");
}

TEST(QueryMessages, RejectsValuesOutOfRange) {
    const std::string too_small = ": value 0 invalid, must be 1 or larger";
    EXPECT_EQ(rejection(decode_query, "limit: 0"), out_of_range("limit" + too_small));
    EXPECT_EQ(rejection(decode_query, "prefetch {} prefetch { prefetch { limit: 0 } }"),
              out_of_range("prefetch[1].prefetch[0].limit" + too_small));
    EXPECT_EQ(
        rejection(decode_query_batch, "query_points {} query_points { params { hnsw_ef: 0 } }"),
        out_of_range("query_points[1].params.hnsw_ef" + too_small));
    EXPECT_EQ(rejection(decode_query, "params { quantization { oversampling: 0.5 } }"),
              out_of_range("params.quantization.oversampling: value 0.5 invalid, must be 1.0 or "
                           "larger"));
    EXPECT_EQ(rejection(decode_query, "params { acorn { max_selectivity: 2 } }"),
              out_of_range("params.acorn.max_selectivity: value 2 invalid, must be from 0.0 to "
                           "1.0"));
    EXPECT_EQ(query_error("rrf { k: 0 }"), out_of_range("query.rrf.k" + too_small));
    const std::string mmr = "nearest_with_mmr { nearest { id { num: 1 } } mmr { ";
    EXPECT_EQ(query_error(mmr + "diversity: 1.1 } }"),
              out_of_range("query.nearest_with_mmr.mmr.diversity: value 1.1 invalid, must be from "
                           "0.0 to 1.0"));
    EXPECT_NE(query_error(mmr + "diversity: nan } }"), "");
    EXPECT_EQ(rejection(decode_query, "score_threshold: nan"),
              out_of_range("score_threshold: value NaN invalid, must be a number"));
    EXPECT_EQ(query_error("rrf { weights: [1, nan] }"),
              out_of_range("query.rrf.weights: value NaN invalid, must be a number"));
    EXPECT_EQ(query_error(mmr + "candidates_limit: 16385 } }"),
              out_of_range("query.nearest_with_mmr.mmr.candidates_limit: value 16385 invalid, must "
                           "be 16384 or smaller"));
    EXPECT_EQ(query_error("text { query: 'a' bm25 { k: -1 } }"),
              out_of_range("query.text.bm25.k: value -1 invalid, must be 0.0 or larger"));
    EXPECT_EQ(query_error("relevance_feedback { target { id { num: 1 } } strategy { naive {} } }"),
              out_of_range("query.relevance_feedback.feedback: feedback elements must be "
                           "non-empty"));
    EXPECT_EQ(rejection(decode_query_groups, "group_by: 'a' group_size: 0"),
              out_of_range("group_size" + too_small));
    EXPECT_NE(rejection(decode_query_groups, ""), "");
    EXPECT_EQ(rejection(decode_matrix, "sample: 1"),
              out_of_range("sample: value 1 invalid, must be 2 or larger"));
    EXPECT_EQ(rejection(decode_matrix, "limit: 0"), out_of_range("limit" + too_small));
    // A facet request with limit 0 is valid and returns no hits.
    EXPECT_EQ(rejection(decode_facet, "key: 'a' limit: 0"), "");
}

TEST(QueryMessages, RejectsUnknownEnumValues) {
    qdrant::QueryPoints request;
    request.mutable_query()->set_fusion(static_cast<qdrant::Fusion>(7));
    EXPECT_EQ(decode_query(request).error().message, "invalid fusion value 7");
    request.mutable_query()->set_sample(static_cast<qdrant::Sample>(7));
    EXPECT_EQ(decode_query(request).error().message, "invalid sample value 7");
    request.mutable_query()->mutable_recommend()->set_strategy(
        static_cast<qdrant::RecommendStrategy>(7));
    EXPECT_EQ(decode_query(request).error().message, "invalid recommend strategy value 7");
}

TEST(QueryMessages, LimitsPrefetchDepthAndCount) {
    const auto nested = [](int depth) {
        qdrant::QueryPoints request;
        auto* stage = request.add_prefetch();
        for (int i = 1; i < depth; ++i)
            stage = stage->add_prefetch();
        return decode_query(request);
    };
    EXPECT_TRUE(nested(64).ok());
    const auto rejected = nested(65);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error(),
              (Error{ErrorCode::kBadInput,
                     "Validation failed: prefetches depth 65 exceeds max depth 64"}));

    qdrant::QueryBatchPoints batch;
    for (int search = 0; search < 2; ++search) {
        auto& query = *batch.add_query_points();
        for (int i = 0; i < 60'000; ++i)
            query.add_prefetch();
    }
    // Each query is within the limit, but the batch as a whole is not.
    EXPECT_TRUE(decode_query(batch.query_points(0)).ok());
    EXPECT_EQ(decode_query_batch(batch).error().message, "more than 100000 searches");
}

TEST(QueryMessages, DecodesAllStageOptions) {
    const auto decoded = decode(
        decode_query,
        "prefetch { query { nearest { id { num: 1 } } } using: 'a' filter { must { is_null { key: "
        "'k' } } } params { exact: true indexed_only: true hnsw_ef: 5 quantization { ignore: true "
        "rescore: false oversampling: 2 } idf { corpus {} } } score_threshold: 0.5 limit: 4 "
        "lookup_from { collection_name: 'c' vector_name: 'v' shard_key_selector { shard_keys { "
        "number: 3 } } } } query { fusion: RRF } offset: 2 with_payload { enable: true } "
        "with_vectors { include { names: 'v' } }");
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;
    EXPECT_TRUE(decoded->offset == 2 && decoded->with_vector.names.size() == 1);
    EXPECT_EQ(decoded->with_payload.kind, model::PayloadSelector::all().kind);
    ASSERT_EQ(decoded->root.prefetch.size(), 1U);
    const auto& stage = decoded->root.prefetch[0];
    EXPECT_TRUE(stage.using_vector == "a" && stage.limit == 4 && stage.score_threshold == 0.5F);
    EXPECT_TRUE(stage.filter && stage.filter->must.size() == 1);
    const auto& params = stage.params;
    EXPECT_TRUE(params.exact && params.indexed_only && params.hnsw_ef == 5U);
    EXPECT_TRUE(params.ignore_quantization && params.rescore == false && params.idf_corpus);
    EXPECT_EQ(params.oversampling, 2.0);
    ASSERT_TRUE(stage.lookup_from.has_value());
    EXPECT_TRUE(stage.lookup_from->collection == "c" && stage.lookup_from->vector == "v");
    EXPECT_EQ(stage.lookup_from->shard_key.keys, (std::vector<model::ShardKey>{3ULL}));

    const auto groups = decode(decode_query_groups,
                               "group_by: 'a.b' group_size: 2 limit: 4 with_lookup { collection: "
                               "'docs' with_vectors { enable: true } }");
    ASSERT_TRUE(groups.ok()) << groups.error().message;
    EXPECT_TRUE(groups->group_by.to_string() == "a.b" && groups->group_size == 2);
    EXPECT_EQ(groups->lookup->with_payload.kind, model::PayloadSelector::all().kind);
    EXPECT_EQ(groups->lookup->with_vector.kind, model::VectorSelector::Kind::kAll);
}

std::shared_ptr<const model::Formula> formula(const std::string& expression) {
    return input_as<std::shared_ptr<const model::Formula>>("formula { expression {" + expression +
                                                           "} }");
}

template <typename T>
T node(const std::string& expression) {
    const auto decoded = formula(expression);
    const auto* typed = decoded ? std::get_if<T>(&decoded->root.node) : nullptr;
    EXPECT_NE(typed, nullptr) << expression;
    return typed == nullptr ? T{} : *typed;
}

TEST(FormulaMessages, DecodesEveryExpression) {
    using List = model::ListExpression;
    using Unary = model::UnaryExpression;
    using Decay = model::Decay;
    EXPECT_EQ(node<double>("constant: 0.1"), 0.1);
    EXPECT_EQ(node<double>("constant: 1767225728"), 1767225728.0);
    EXPECT_EQ(node<model::ScoreVariable>("variable: '$score[2]'").prefetch, 2U);
    EXPECT_EQ(node<model::PayloadVariable>("variable: 'a[].b'").key.to_string(), "a[].b");
    const std::array lists{std::pair{"sum", List::Kind::kSum}, std::pair{"mult", List::Kind::kMult},
                           std::pair{"max", List::Kind::kMax}, std::pair{"min", List::Kind::kMin}};
    for (const auto& [name, kind] : lists) {
        const auto list = node<List>(
            fmt::format("{0} {{ {0} {{ constant: 1 }} {0} {{ variable: 'a' }} }}", name));
        EXPECT_TRUE(list.kind == kind && list.parts.size() == 2) << name;
    }
    const std::array unaries{
        std::pair{"neg", Unary::Kind::kNeg},     std::pair{"abs", Unary::Kind::kAbs},
        std::pair{"sqrt", Unary::Kind::kSqrt},   std::pair{"exp", Unary::Kind::kExp},
        std::pair{"log10", Unary::Kind::kLog10}, std::pair{"ln", Unary::Kind::kLn},
        std::pair{"acosh", Unary::Kind::kAcosh}};
    for (const auto& [name, kind] : unaries) {
        const auto unary = node<Unary>(fmt::format("{} {{ constant: 5 }}", name));
        EXPECT_TRUE(unary.kind == kind && std::get<double>(unary.of->node) == 5.0) << name;
    }
    const std::array decays{std::pair{"lin_decay", Decay::Kind::kLinear},
                            std::pair{"exp_decay", Decay::Kind::kExponential},
                            std::pair{"gauss_decay", Decay::Kind::kGauss}};
    for (const auto& [name, kind] : decays) {
        const auto decay = node<Decay>(fmt::format(
            "{} {{ x {{ variable: 'a' }} target {{ constant: 3 }} scale: 2 midpoint: 0.25 }}",
            name));
        EXPECT_TRUE(decay.kind == kind && decay.target && decay.scale == 2.0F) << name;
        EXPECT_EQ(decay.midpoint, 0.25F);
    }
    const auto decay = node<Decay>("exp_decay { x { variable: 'a' } }");
    EXPECT_TRUE(decay.target == nullptr && decay.scale == 1.0F && decay.midpoint == 0.5F);
    EXPECT_EQ(node<model::Division>(
                  "div { left { constant: 1 } right { constant: 0 } by_zero_default: 7 }")
                  .by_zero_default,
              7.0F);
    EXPECT_NE(node<model::Power>("pow { base { constant: 2 } exponent { constant: 3 } }").exponent,
              nullptr);
    EXPECT_EQ(
        node<model::GeoDistance>("geo_distance { origin { lat: 52.5 lon: 13.4 } to: 'place' }")
            .origin,
        (model::GeoPoint{13.4, 52.5}));
    EXPECT_EQ(node<model::DatetimeConstant>("datetime: '2025-01-01T00:00:00Z'").micros,
              1735689600000000);
    EXPECT_EQ(node<model::DatetimeVariable>("datetime_key: 'd'").key.to_string(), "d");
    EXPECT_EQ(node<model::ConditionValue>("condition { is_null { key: 'a' } }").filter->must.size(),
              1U);
}

TEST(FormulaMessages, NormalizesNamesOfDefaults) {
    const auto decoded = input_as<std::shared_ptr<const model::Formula>>(
        "formula { expression { constant: 1 } "
        "defaults { key: '$score[0]' value { double_value: 0.5 } } "
        "defaults { key: 'a.b' value { list_value { values { integer_value: 1 } } } } }");
    EXPECT_EQ(decoded->defaults,
              (std::map<std::string, std::string>{{"$score", "0.5"}, {"a.b", "[1]"}}));
    EXPECT_EQ(query_error("formula { expression { constant: 1 } defaults { key: '$score' value { "
                          "string_value: '1' } } }"),
              out_of_range("query.formula.defaults: the default of a score must be a number"));
}

TEST(FormulaMessages, RejectsSameInputAsRest) {
    EXPECT_EQ(query_error("formula { expression { variable: '$x' } }"),
              "Validation failed: failed to parse variable ID $x: Invalid reserved word: $x");
    EXPECT_NE(query_error("formula { expression { datetime: 'soon' } }")
                  .find("does not match accepted datetime format"),
              std::string::npos);
    const auto nested = [](int depth) {
        qdrant::QueryPoints request;
        auto* expression = request.mutable_query()->mutable_formula()->mutable_expression();
        for (int i = 1; i < depth; ++i)
            expression = expression->mutable_neg();
        expression->set_constant(1);
        return decode_query(request);
    };
    EXPECT_TRUE(nested(64).ok());
    EXPECT_EQ(nested(65).error().message, "expressions must not be nested deeper than 64 levels");
}

TEST(LegacyMessages, DecodeToQueries) {
    const auto search =
        decode(decode_search,
               "vector: [1, 2] sparse_indices { data: [5, 3] } vector_name: 'v' "
               "limit: 5 offset: 1 score_threshold: 2 with_vectors { enable: true }");
    ASSERT_TRUE(search.ok()) << search.error().message;
    EXPECT_TRUE(search->root.using_vector == "v" && search->root.limit == 5 && search->offset == 1);
    EXPECT_EQ(search->root.score_threshold, 2.0F);
    EXPECT_FALSE(search->lenient_examples);
    const auto& nearest = std::get<model::NearestInput>(*search->root.query);
    EXPECT_EQ(std::get<model::SparseVector>(std::get<model::VectorValue>(nearest.vector)),
              (model::SparseVector{{3, 5}, {2, 1}}));

    const auto recommend =
        decode(decode_recommend,
               "positive { num: 1 } positive_vectors { dense { data: 2 } } negative { num: 3 } "
               "strategy: BestScore using: 'v' lookup_from { collection_name: 'c' } limit: 2");
    ASSERT_TRUE(recommend.ok()) << recommend.error().message;
    const auto& examples = std::get<model::RecommendInput>(*recommend->root.query);
    EXPECT_TRUE(examples.positive.size() == 2 && examples.negative.size() == 1);
    EXPECT_EQ(examples.strategy, model::RecommendInput::Strategy::kBestScore);
    EXPECT_TRUE(recommend->lenient_examples && recommend->root.using_vector == "v");
    // Unlike Query, the legacy call does not default to the vector named by `using`.
    EXPECT_EQ(recommend->root.lookup_from->vector, "");

    const auto discover =
        decode(decode_discover,
               "target { single { id { num: 1 } } } context { positive { id { num: 2 } } negative "
               "{ vector { data: 3 } } } limit: 2");
    ASSERT_TRUE(discover.ok()) << discover.error().message;
    const auto& typed = std::get<model::DiscoverInput>(*discover->root.query);
    EXPECT_TRUE(typed.target && typed.pairs.size() == 1 && discover->lenient_examples);
    EXPECT_FALSE(
        std::get<model::DiscoverInput>(*decode(decode_discover, "limit: 2")->root.query).target);

    const auto groups =
        decode(decode_search_groups, "vector: 1 group_by: 'g' group_size: 2 limit: 3");
    EXPECT_TRUE(groups.ok() && groups->group_size == 2 && groups->query.root.limit == 3);
    EXPECT_EQ(rejection(decode_recommend_groups,
                        "positive { num: 1 } group_by: 'g' group_size: 2 limit: 3"),
              "");
    EXPECT_EQ(decode(decode_search_batch, "search_points { vector: 1 limit: 1 }")->size(), 1U);
    EXPECT_EQ(decode(decode_recommend_batch, "recommend_points {} recommend_points {}")->size(),
              2U);
    EXPECT_EQ(decode(decode_discover_batch, "discover_points { limit: 1 }")->size(), 1U);
}

TEST(LegacyMessages, ReportInvalidFields) {
    const std::string too_small = ": value 0 invalid, must be 1 or larger";
    EXPECT_EQ(rejection(decode_search, "vector: 1"), out_of_range("limit" + too_small));
    EXPECT_EQ(rejection(decode_search_batch, "search_points {}"),
              out_of_range("search_points[0].limit" + too_small));
    EXPECT_EQ(rejection(decode_search_groups, "vector: 1 limit: 1 group_by: 'g'"),
              out_of_range("group_size" + too_small));
    EXPECT_EQ(rejection(decode_discover, ""), out_of_range("limit" + too_small));
    EXPECT_EQ(rejection(decode_search, "vector: 1 sparse_indices { data: 1 } limit: 1"),
              "Sparse vector must have a name specified");
    EXPECT_EQ(rejection(decode_recommend,
                        "positive_vectors { multi_dense { vectors { data: 1 } } } limit: 1"),
              "MultiDense vector is not supported in search request");
    EXPECT_NE(rejection(decode_recommend,
                        "positive_vectors { document { text: 'a' model: 'm' } } limit: 1"),
              "");
    EXPECT_EQ(rejection(decode_discover, "context { positive { id { num: 2 } } } limit: 1"),
              "context negative is missing");
    // Recommend accepts a limit of 0 and returns no points, unlike the other legacy calls.
    EXPECT_EQ(rejection(decode_recommend, "positive { num: 1 }"), "");
}

}  // namespace
}  // namespace qdrantd::grpc_api
