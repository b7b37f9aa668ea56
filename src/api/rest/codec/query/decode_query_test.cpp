// SPDX-License-Identifier: Apache-2.0
// Tests the decoding and validation of query bodies and of the legacy search bodies.
#include <gtest/gtest.h>

#include "api/rest/codec/query/decode_query.hpp"
#include "api/rest/codec/query/decode_search.hpp"
#include "api/rest/testing/decode_text.hpp"

namespace qdrantd::rest {
namespace {

using Pending = model::PendingVector;

/// Decodes `{"query": …}` and returns the input of its root stage.
model::QueryInput input(const std::string& query) {
    auto decoded = decode(decode_query, R"({"query":)" + query + "}");
    EXPECT_TRUE(decoded.ok()) << query << ": " << decoded.error().message;
    if (!decoded.ok() || !decoded->root.query) return model::SampleInput{};
    return *std::move(decoded->root.query);
}

template <typename T>
T input_as(const std::string& query) {
    auto decoded = input(query);
    auto* typed = std::get_if<T>(&decoded);
    EXPECT_NE(typed, nullptr) << query << " is of another kind: " << decoded.index();
    return typed == nullptr ? T{} : std::move(*typed);
}

std::string query_error(const std::string& query) {
    return rejection(decode_query, R"({"query":)" + query + "}");
}

model::PointId id_of(const model::VectorInput& vector) {
    const auto* id = std::get_if<model::PointId>(&vector);
    EXPECT_NE(id, nullptr);
    return id == nullptr ? model::PointId() : *id;
}
model::VectorValue value_of(const model::VectorInput& vector) {
    const auto* value = std::get_if<model::VectorValue>(&vector);
    EXPECT_NE(value, nullptr);
    return value == nullptr ? model::VectorValue() : *value;
}

TEST(DecodeQuery, ReadsEveryNearestForm) {
    const auto value = [](const std::string& query) {
        return value_of(input_as<model::NearestInput>(query).vector);
    };
    const auto id = [](const std::string& query) {
        return id_of(input_as<model::NearestInput>(query).vector);
    };
    EXPECT_EQ(value("[1,2]"), model::VectorValue(model::DenseVector{1, 2}));
    EXPECT_EQ(value("[]"), model::VectorValue(model::DenseVector{}));
    EXPECT_EQ(value(R"({"nearest":[1,2]})"), model::VectorValue(model::DenseVector{1, 2}));
    EXPECT_EQ(value("[[1],[2]]"), model::VectorValue(model::MultiVector{1, {1, 2}}));
    EXPECT_EQ(value(R"({"nearest":[[1],[2]]})"), model::VectorValue(model::MultiVector{1, {1, 2}}));
    const model::VectorValue sparse(model::SparseVector{{1, 2}, {2, 1}});
    EXPECT_EQ(value(R"({"indices":[2,1],"values":[1,2]})"), sparse);
    EXPECT_EQ(value(R"({"nearest":{"indices":[2,1],"values":[1,2]}})"), sparse);
    EXPECT_EQ(id("5"), model::PointId(5));
    EXPECT_TRUE(id(R"("550e8400-e29b-41d4-a716-446655440000")").is_uuid());
    EXPECT_EQ(id(R"({"nearest":5,"mmr":null})"), model::PointId(5));
    // Fields that do not belong to a nearest query are ignored.
    EXPECT_EQ(id(R"({"nearest":5,"model":"m","values":[]})"), model::PointId(5));
    EXPECT_FALSE(decode(decode_query, R"({"query":null})")->root.query.has_value());
}

TEST(DecodeQuery, ReadsInferenceObjects) {
    const auto pending = [](const std::string& query) {
        return *std::get<Pending>(value_of(input_as<model::NearestInput>(query).vector));
    };
    using Object = model::InferenceObject;
    EXPECT_EQ(pending(R"({"text":"a b","model":"m","options":{"k": 1}})"),
              (Object{Object::Kind::kText, "m", "a b", R"("a b")", R"({"k":1})"}));
    EXPECT_EQ(pending(R"({"nearest":{"image":"http://x/y.png","model":"m"}})"),
              (Object{Object::Kind::kImage, "m", "", R"("http://x/y.png")", ""}));
    EXPECT_EQ(pending(R"({"object":{"a":[1, 2]},"model":"m","options":null})"),
              (Object{Object::Kind::kObject, "m", "", R"({"a":[1,2]})", ""}));
    EXPECT_EQ(
        query_error(R"({"text":"a","model":""})"),
        "Validation error in JSON body: [internal.query.model: value \"\" invalid, must be at "
        "least 1 characters]");
    EXPECT_NE(query_error(R"({"text":"a","model":"m","options":[]})"), "");
    EXPECT_NE(query_error(R"({"model":"m"})"), "");
}

TEST(DecodeQuery, ReadsAllFieldsOfARequest) {
    const auto full = decode(
        decode_query,
        R"({"query":[1],"using":"v","filter":{"must":[]},"params":{"hnsw_ef":64,"exact":true,"indexed_only":true,
        "quantization":{"ignore":true,"rescore":false,"oversampling":2.5},"acorn":{"enable":true,"max_selectivity":0.4},
        "idf":{"corpus":{"must":{"has_id":[1]}}}},
        "score_threshold":0.5,"limit":18446744073709551615,"offset":3,"with_payload":{"exclude":["a"]},"with_vectors":["v"],"prefetch":[],
        "lookup_from":{"collection":"other","vector":"w","shard_key":["a",1]},"unknown":{}})");
    ASSERT_TRUE(full.ok()) << full.error().message;
    const auto& root = full->root;
    EXPECT_EQ(root.using_vector, "v");
    EXPECT_TRUE(root.filter.has_value());
    EXPECT_EQ(root.params.hnsw_ef, 64U);
    EXPECT_TRUE(root.params.exact && root.params.indexed_only && root.params.ignore_quantization);
    EXPECT_EQ(root.params.rescore, false);
    EXPECT_EQ(root.params.oversampling, 2.5);
    EXPECT_EQ(root.params.idf_corpus->must.size(), 1U);
    EXPECT_EQ(root.score_threshold, 0.5F);
    EXPECT_EQ(root.limit, std::numeric_limits<std::uint64_t>::max());
    EXPECT_EQ(root.lookup_from->collection, "other");
    EXPECT_EQ(root.lookup_from->vector, "w");
    EXPECT_EQ(root.lookup_from->shard_key, (model::ShardKeySelector{{"a", std::uint64_t{1}}}));
    EXPECT_EQ(full->offset, 3U);
    EXPECT_EQ(full->with_payload.kind, model::PayloadSelector::Kind::kExclude);
    EXPECT_EQ(full->with_vector.names, std::vector<std::string>{"v"});
    EXPECT_FALSE(full->lenient_examples);
    const auto bare =
        decode(decode_query, R"({"prefetch":null,"lookup_from":null,"params":{"idf":"global"}})");
    ASSERT_TRUE(bare.ok()) << bare.error().message;
    EXPECT_EQ(bare->root.limit, 10U);
    EXPECT_FALSE(bare->root.params.idf_corpus || bare->root.lookup_from || bare->root.query);
    EXPECT_EQ(bare->with_payload.kind, model::PayloadSelector::Kind::kNone);
}

TEST(DecodeQuery, ReadsQueriesByExamples) {
    const auto recommend = input_as<model::RecommendInput>(
        R"({"recommend":{"positive":[1,[0.5],{"indices":[1],"values":[2]}],"negative":[[[1],[2]],{"text":"t","model":"m"}],"strategy":"best_score"}})");
    ASSERT_EQ(recommend.positive.size(), 3U);
    EXPECT_EQ(id_of(recommend.positive[0]), model::PointId(1));
    EXPECT_EQ(value_of(recommend.negative[0]).index(), 2U);
    EXPECT_EQ(recommend.strategy, model::RecommendInput::Strategy::kBestScore);
    EXPECT_EQ(input_as<model::RecommendInput>(R"({"recommend":{"negative":[1],"positive":null}})")
                  .strategy,
              model::RecommendInput::Strategy::kAverageVector);
    EXPECT_EQ(query_error(R"({"recommend":{}})"),
              "Validation error in JSON body: [internal.query.recommend: At least one positive or "
              "negative vector/id must be provided]");
    EXPECT_EQ(
        query_error(R"({"recommend":{"positive":[1],"strategy":"best"}})"),
        "Format error in JSON body: query.recommend.strategy: unknown variant `best`, expected "
        "one of `average_vector`, `best_score`, `sum_scores`");

    const auto discover = input_as<model::DiscoverInput>(
        R"({"discover":{"target":[1],"context":{"positive":2,"negative":3}}})");
    EXPECT_TRUE(discover.target.has_value());
    ASSERT_EQ(discover.pairs.size(), 1U);
    EXPECT_EQ(id_of(discover.pairs[0].negative), model::PointId(3));
    EXPECT_TRUE(input_as<model::DiscoverInput>(R"({"discover":{"target":1,"context":null}})")
                    .pairs.empty());
    EXPECT_EQ(query_error(R"({"discover":{"target":1}})"),
              "Format error in JSON body: query.discover: missing field `context`");
    const auto context = input_as<model::DiscoverInput>(
        R"({"context":[{"positive":2,"negative":3},{"positive":[1],"negative":[2]}]})");
    EXPECT_FALSE(context.target.has_value());
    EXPECT_EQ(context.pairs.size(), 2U);
    EXPECT_TRUE(input_as<model::DiscoverInput>(R"({"context":null})").pairs.empty());

    const auto feedback = input_as<model::FeedbackInput>(
        R"({"relevance_feedback":{"target":1,"feedback":[{"example":[1],"score":0.5},{"example":2,"score":1}],"strategy":{"naive":{"a":1,"b":2,"c":3}}}})");
    ASSERT_EQ(feedback.items.size(), 2U);
    EXPECT_EQ(feedback.items[0].score, 0.5F);
    EXPECT_EQ(feedback.a + 10 * feedback.b + 100 * feedback.c, 321.0F);
    EXPECT_EQ(
        query_error(
            R"({"relevance_feedback":{"target":1,"feedback":[],"strategy":{"naive":{"a":1,"b":-2,"c":3}}}})"),
        "Validation error in JSON body: [internal.query.relevance_feedback.feedback: feedback "
        "elements must be non-empty; internal.query.relevance_feedback.strategy.naive.b: value -2 "
        "invalid, must be 0.0 or larger]");
}

TEST(DecodeQuery, ReadsMmrOrderBySampleAndFusion) {
    const auto mmr = input_as<model::NearestInput>(
        R"({"nearest":[1],"mmr":{"diversity":0.25,"candidates_limit":100}})");
    EXPECT_EQ(mmr.mmr->diversity, 0.25F);
    EXPECT_EQ(mmr.mmr->candidates_limit, 100U);
    EXPECT_EQ(input_as<model::NearestInput>(R"({"nearest":[1],"mmr":{}})").mmr->diversity, 0.5F);
    EXPECT_EQ(
        query_error(R"({"nearest":[1],"mmr":{"diversity":1.5,"candidates_limit":16385}})"),
        "Validation error in JSON body: [internal.query.mmr.diversity: value 1.5 invalid, must "
        "be from 0.0 to 1.0; internal.query.mmr.candidates_limit: value 16385 invalid, must be "
        "16384 or smaller]");
    EXPECT_EQ(input_as<model::OrderBy>(R"({"order_by":"a.b"})").key.to_string(), "a.b");
    const auto order = input_as<model::OrderBy>(
        R"({"order_by":{"key":"a","direction":"desc","start_from":18446744073709551615}})");
    EXPECT_TRUE(order.descending);
    EXPECT_EQ(std::get<double>(*order.start_from), 18446744073709551615.0);
    input_as<model::SampleInput>(R"({"sample":"random"})");
    EXPECT_EQ(
        query_error(R"({"sample":"first"})"),
        "Format error in JSON body: query.sample: unknown variant `first`, expected `random`");
    EXPECT_EQ(input_as<model::FusionInput>(R"({"fusion":"dbsf"})").kind,
              model::FusionInput::Kind::kDbsf);
    const auto plain = input_as<model::FusionInput>(R"({"fusion":"rrf"})");
    EXPECT_TRUE(plain.kind == model::FusionInput::Kind::kRrf && plain.k == 2 && !plain.weights);
    const auto weighted = input_as<model::FusionInput>(R"({"rrf":{"k":60,"weights":[3,1]}})");
    EXPECT_EQ(weighted.k, 60U);
    EXPECT_EQ(*weighted.weights, (std::vector<float>{3, 1}));
    // An empty list differs from an absent one.
    EXPECT_TRUE(input_as<model::FusionInput>(R"({"rrf":{"weights":[]}})").weights.has_value());
    EXPECT_EQ(query_error(R"({"rrf":{"k":0}})"),
              "Validation error in JSON body: [internal.query.rrf.k: value 0 invalid, must be 1 or "
              "larger]");
}

TEST(DecodeQuery, DistinguishesTextQueriesFromDocuments) {
    const auto plain = input_as<model::TextScore>(R"({"text":"time travel"})");
    EXPECT_EQ(plain.text, "time travel");
    EXPECT_TRUE(plain.k == 1.2F && plain.b == 0.75F);
    const auto full = input_as<model::TextScore>(
        R"({"text":{"query":"time","scoring":{"bm25":{"k":1.5,"b":null}}}})");
    EXPECT_TRUE(full.text == "time" && full.k == 1.5F && full.b == 0.75F);
    EXPECT_EQ(input_as<model::TextScore>(R"({"text":{"query":"x","scoring":null}})").text, "x");
    input_as<model::NearestInput>(R"({"text":"time travel","model":"qdrant/bm25"})");
    EXPECT_EQ(
        query_error(R"({"text":{"query":"x","scoring":{"bm25":{"k":-1,"b":2}}}})"),
        "Validation error in JSON body: [internal.query.text.scoring.bm25.k: value -1 invalid, "
        "must be 0.0 or larger; internal.query.text.scoring.bm25.b: value 2 invalid, must be "
        "from 0.0 to 1.0]");
    EXPECT_NE(query_error(R"({"text":5})"), "");
}

TEST(DecodeQuery, ReadsNestedPrefetches) {
    const auto decoded = decode(
        decode_query,
        R"({"query":{"fusion":"rrf"},"prefetch":[{"query":[1],"using":"a","limit":5,"score_threshold":1},
            {"query":1,"prefetch":{"query":2,"filter":{"must":[]},"params":{"exact":true},"lookup_from":{"collection":"c"}}}]})");
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;
    const auto& prefetch = decoded->root.prefetch;
    ASSERT_EQ(prefetch.size(), 2U);
    EXPECT_TRUE(prefetch[0].using_vector == "a" && prefetch[0].limit == 5);
    EXPECT_EQ(prefetch[0].score_threshold, 1.0F);
    ASSERT_EQ(prefetch[1].prefetch.size(), 1U);
    const auto& inner = prefetch[1].prefetch[0];
    EXPECT_TRUE(inner.filter && inner.params.exact && inner.lookup_from && inner.limit == 10);
    EXPECT_EQ(
        rejection(decode_query, R"({"query":1,"prefetch":[{},{"prefetch":{"limit":0}}]})"),
        "Validation error in JSON body: [internal.prefetch[1].prefetch.limit: value 0 invalid, "
        "must be 1 or larger]");

    const auto nested = [](int depth) {
        std::string body = R"({"query":1)";
        for (int i = 0; i < depth; ++i)
            body += R"(,"prefetch":{"query":1)";
        return body + std::string(static_cast<std::size_t>(depth) + 1, '}');
    };
    EXPECT_EQ(rejection(decode_query, nested(64)), "");
    EXPECT_EQ(rejection(decode_query, nested(65)),
              "Validation failed: prefetches depth 65 exceeds max depth 64");
    EXPECT_EQ(code(decode_query, nested(65)), ErrorCode::kBadInput);
    EXPECT_NE(rejection(decode_query, nested(200)).find("recursion limit exceeded"),
              std::string::npos);
}

TEST(DecodeQuery, BoundsTheNumberOfSearches) {
    std::string searches = "{}";
    for (int i = 0; i < 60'000; ++i)
        searches += ",{}";
    const auto batch = fmt::format(R"({{"searches":[{}]}})", searches);
    EXPECT_EQ(decode(decode_query_batch, batch)->size(), 60'001U);
    const auto prefetches = fmt::format(R"({{"query":1,"prefetch":[{}]}})", searches);
    EXPECT_EQ(rejection(decode_query, prefetches), "");
    // Each query is within the limit, but the prefetches of the whole body are not.
    EXPECT_EQ(rejection(decode_query_batch, fmt::format(R"({{"searches":[{0},{0}]}})", prefetches)),
              "Format error in JSON body: searches[1].prefetch: more than 100000 searches");
}

TEST(DecodeQuery, ReadsGroups) {
    const auto full = decode(
        decode_query_groups,
        R"({"query":1,"group_by":"a.b","group_size":2,"limit":4,"with_payload":true,"with_vector":true,
            "with_lookup":{"collection":"docs","with_payload":["t"],"with_vector":true}})");
    ASSERT_TRUE(full.ok()) << full.error().message;
    EXPECT_EQ(full->group_by.to_string(), "a.b");
    EXPECT_TRUE(full->group_size == 2 && full->query.root.limit == 4);
    EXPECT_EQ(full->query.with_vector.kind, model::VectorSelector::Kind::kAll);
    EXPECT_EQ(full->lookup->with_payload.kind, model::PayloadSelector::Kind::kInclude);
    EXPECT_EQ(full->lookup->with_vector.kind, model::VectorSelector::Kind::kAll);
    const auto bare = decode(decode_query_groups, R"({"group_by":"a","with_lookup":"docs"})");
    EXPECT_TRUE(bare->group_size == 3 && bare->query.root.limit == 10);
    EXPECT_EQ(bare->lookup->collection, "docs");
    EXPECT_EQ(bare->lookup->with_payload.kind, model::PayloadSelector::Kind::kAll);
    EXPECT_EQ(rejection(decode_query_groups, "{}"),
              "Format error in JSON body: missing field `group_by`");
    EXPECT_EQ(
        rejection(decode_query_groups, R"({"group_by":"a","limit":0,"group_size":0})"),
        "Validation error in JSON body: [search_group_request.limit: value 0 invalid, must be "
        "1 or larger; search_group_request.group_size: value 0 invalid, must be 1 or larger]");
}

TEST(DecodeQuery, ReportsInvalidInput) {
    EXPECT_NE(query_error("{}").find("Expected some form of vector, id, or a type of query"),
              std::string::npos);
    for (const auto* query : {R"({"nearest":null})", R"({"recommend":null})", R"({"fusion":null})",
                              "true", R"({"indices":[1]})", R"({"nearest":{"fusion":"rrf"}})"}) {
        EXPECT_NE(query_error(query).find("Expected some form of vector"), std::string::npos)
            << query;
    }
    EXPECT_EQ(code(decode_query, R"({"query":"nope"})"), ErrorCode::kFormat);
    EXPECT_EQ(
        rejection(decode_query, R"({"limit":0})"),
        "Validation error in JSON body: [internal.limit: value 0 invalid, must be 1 or larger]");
    EXPECT_EQ(rejection(decode_query_batch, R"({"searches":[{},{"params":{"hnsw_ef":0}}]})"),
              "Validation error in JSON body: [searches[1].internal.params.hnsw_ef: value 0 "
              "invalid, must be 1 or larger]");
    EXPECT_EQ(
        rejection(
            decode_query,
            R"({"params":{"quantization":{"oversampling":0.5},"acorn":{"max_selectivity":2}}})"),
        "Validation error in JSON body: [internal.params.quantization.oversampling: value 0.5 "
        "invalid, must be 1.0 or larger; internal.params.acorn.max_selectivity: value 2 "
        "invalid, must be from 0.0 to 1.0]");
    EXPECT_EQ(code(decode_query, R"({"params":{"idf":"local"}})"), ErrorCode::kFormat);
    EXPECT_EQ(code(decode_query, R"({"params":{"idf":{}}})"), ErrorCode::kFormat);
    EXPECT_EQ(code(decode_query, R"({"lookup_from":{}})"), ErrorCode::kFormat);
    EXPECT_EQ(rejection(decode_query, R"({"with_payload":{"includ":[]}})").substr(0, 55),
              "Format error in JSON body: with_payload: unknown field ");
    EXPECT_EQ(code(decode_query, R"({"limit":-1})"), ErrorCode::kFormat);
    EXPECT_EQ(code(decode_query, R"({"limit":1.5})"), ErrorCode::kFormat);
    EXPECT_EQ(rejection(decode_query, R"({"query":[[1,2],[]]})"),
              "Validation error in JSON body: [internal.query: all vectors must be non-empty]");
    EXPECT_EQ(rejection(decode_query, R"({"query":{"indices":[1,1],"values":[1,2]}})"),
              "Validation error in JSON body: [internal.query.indices: Validation error: must be "
              "unique [{}]]");
}

std::shared_ptr<const model::Formula> formula(const std::string& expression,
                                              const std::string& defaults = "{}") {
    return input_as<std::shared_ptr<const model::Formula>>(
        fmt::format(R"({{"formula":{},"defaults":{}}})", expression, defaults));
}

template <typename T>
T node(const std::string& expression) {
    const auto decoded = formula(expression);
    const auto* typed = decoded ? std::get_if<T>(&decoded->root.node) : nullptr;
    EXPECT_NE(typed, nullptr) << expression;
    return typed == nullptr ? T{} : *typed;
}

TEST(DecodeFormula, ReadsEveryExpression) {
    using List = model::ListExpression;
    using Unary = model::UnaryExpression;
    EXPECT_EQ(node<double>("0.1"), 0.1);
    EXPECT_EQ(node<model::ScoreVariable>(R"("$score")").prefetch, 0U);
    EXPECT_EQ(node<model::ScoreVariable>(R"("$score[2]")").prefetch, 2U);
    EXPECT_EQ(node<model::PayloadVariable>(R"("a[].b")").key.to_string(), "a[].b");
    const std::array lists{std::pair{"sum", List::Kind::kSum}, std::pair{"mult", List::Kind::kMult},
                           std::pair{"max", List::Kind::kMax}, std::pair{"min", List::Kind::kMin}};
    for (const auto& [name, kind] : lists) {
        const auto list = node<List>(fmt::format(R"({{"{}":[1,"a"]}})", name));
        EXPECT_TRUE(list.kind == kind && list.parts.size() == 2) << name;
    }
    const std::array unaries{
        std::pair{"neg", Unary::Kind::kNeg},     std::pair{"abs", Unary::Kind::kAbs},
        std::pair{"sqrt", Unary::Kind::kSqrt},   std::pair{"exp", Unary::Kind::kExp},
        std::pair{"log10", Unary::Kind::kLog10}, std::pair{"ln", Unary::Kind::kLn},
        std::pair{"acosh", Unary::Kind::kAcosh}};
    for (const auto& [name, kind] : unaries) {
        const auto unary = node<Unary>(fmt::format(R"({{"{}":5}})", name));
        EXPECT_TRUE(unary.kind == kind && std::get<double>(unary.of->node) == 5.0) << name;
    }
    const std::array decays{std::pair{"lin_decay", model::Decay::Kind::kLinear},
                            std::pair{"exp_decay", model::Decay::Kind::kExponential},
                            std::pair{"gauss_decay", model::Decay::Kind::kGauss}};
    for (const auto& [name, kind] : decays) {
        const auto decay = node<model::Decay>(
            fmt::format(R"({{"{}":{{"x":"a","target":3,"scale":2,"midpoint":0.25}}}})", name));
        EXPECT_TRUE(decay.kind == kind && decay.target && decay.scale == 2.0F) << name;
        EXPECT_EQ(decay.midpoint, 0.25F);
    }
    const auto decay = node<model::Decay>(R"({"exp_decay":{"x":"a","target":null}})");
    EXPECT_TRUE(decay.target == nullptr && decay.scale == 1.0F && decay.midpoint == 0.5F);
    EXPECT_EQ(node<model::Division>(R"({"div":{"left":1,"right":0,"by_zero_default":7}})")
                  .by_zero_default,
              7.0F);
    EXPECT_NE(node<model::Power>(R"({"pow":{"base":2,"exponent":3}})").exponent, nullptr);
    const auto distance = node<model::GeoDistance>(
        R"({"geo_distance":{"origin":{"lat":52.5,"lon":13.4},"to":"place"}})");
    EXPECT_EQ(distance.origin, (model::GeoPoint{13.4, 52.5}));
    EXPECT_EQ(node<model::DatetimeConstant>(R"({"datetime":"2025-01-01T00:00:00Z"})").micros,
              1735689600000000);
    EXPECT_EQ(node<model::DatetimeVariable>(R"({"datetime_key":"d"})").key.to_string(), "d");
    for (const auto* condition :
         {R"({"key":"a","match":{"value":1}})", R"({"has_id":[1]})", R"({"is_empty":{"key":"a"}})",
          R"({"is_null":{"key":"a"}})", R"({"has_vector":"v"})", R"({"must":[{"has_id":[1]}]})",
          R"({"nested":{"key":"a","filter":{"must":{"key":"b","match":{"value":1}}}}})", "{}"}) {
        EXPECT_EQ(node<model::ConditionValue>(condition).filter->must.size(), 1U) << condition;
    }
}

TEST(DecodeFormula, NormalizesNamesOfDefaults) {
    const auto decoded =
        formula("1", R"({"$score":0.5,"$score[0]":1,"$score[1]":2,"\"a\".b":[1, 2],"d":null})");
    EXPECT_EQ(decoded->defaults,
              (std::map<std::string, std::string>{
                  {"$score", "1"}, {"$score[1]", "2"}, {"a.b", "[1,2]"}, {"d", "null"}}));
    EXPECT_EQ(code(decode_query, R"({"query":{"formula":1,"defaults":{"$score":"x"}}})"),
              ErrorCode::kValidation);
    EXPECT_EQ(code(decode_query, R"({"query":{"formula":1,"defaults":{"$other":1}}})"),
              ErrorCode::kValidation);
}

TEST(DecodeFormula, ReportsInvalidInput) {
    const auto formula_error = [](const std::string& expression) {
        return query_error(fmt::format(R"({{"formula":{}}})", expression));
    };
    EXPECT_EQ(formula_error(R"({"sum":["$x"]})"),
              "Validation failed: failed to parse variable ID $x: Invalid reserved word: $x");
    EXPECT_EQ(code(decode_query, R"({"query":{"formula":"$score[1][2]"}})"), ErrorCode::kBadInput);
    EXPECT_EQ(code(decode_query, R"({"query":{"formula":"a..b"}})"), ErrorCode::kBadInput);
    EXPECT_NE(formula_error(R"({"total":[1]})").find("Expected some form of expression"),
              std::string::npos);
    EXPECT_NE(formula_error("true").find("Expected some form of expression"), std::string::npos);
    EXPECT_EQ(formula_error(R"({"div":{"left":1}})"),
              "Format error in JSON body: query.formula.div: missing field `right`");
    EXPECT_NE(formula_error(R"({"geo_distance":{"origin":{"lat":91,"lon":0},"to":"a"}})")
                  .find("Wrong format of GeoPoint payload"),
              std::string::npos);
    EXPECT_NE(
        formula_error(R"({"datetime":"soon"})").find("does not match accepted datetime format"),
        std::string::npos);
    std::string deep = "1";
    for (int i = 0; i < 64; ++i)
        deep = fmt::format(R"({{"neg":{}}})", deep);
    EXPECT_NE(formula_error(deep).find("nested deeper than 64"), std::string::npos);
}

TEST(DecodeSearch, ReadsLegacyRequests) {
    const auto search = decode(
        decode_search,
        R"({"vector":{"name":"v","vector":{"indices":[1],"values":[2]}},"top":5,"offset":1,"score_threshold":2,"with_vectors":true})");
    ASSERT_TRUE(search.ok()) << search.error().message;
    EXPECT_TRUE(search->root.using_vector == "v" && search->root.limit == 5 && search->offset == 1);
    EXPECT_EQ(search->with_vector.kind, model::VectorSelector::Kind::kAll);
    EXPECT_FALSE(search->lenient_examples);

    const auto recommend = decode(
        decode_recommend,
        R"({"positive":[1,[2]],"negative":[{"indices":[1],"values":[2]}],"strategy":"sum_scores","using":"v","lookup_from":{"collection":"c"},"limit":2})");
    ASSERT_TRUE(recommend.ok()) << recommend.error().message;
    const auto& examples = std::get<model::RecommendInput>(*recommend->root.query);
    EXPECT_TRUE(examples.positive.size() == 2 && examples.negative.size() == 1);
    EXPECT_TRUE(recommend->lenient_examples);
    // Unlike a query, the legacy request does not default to the vector named by `using`.
    EXPECT_EQ(recommend->root.lookup_from->vector, "");

    const auto discover = decode(
        decode_discover,
        R"({"target":1,"context":[{"positive":2,"negative":[3]}],"limit":2,"with_vectors":true})");
    ASSERT_TRUE(discover.ok()) << discover.error().message;
    EXPECT_EQ(std::get<model::DiscoverInput>(*discover->root.query).pairs.size(), 1U);
    EXPECT_EQ(discover->with_vector.kind, model::VectorSelector::Kind::kNone);

    const auto groups =
        decode(decode_search_groups, R"({"vector":[1],"group_by":"g","group_size":2,"limit":3})");
    ASSERT_TRUE(groups.ok()) << groups.error().message;
    EXPECT_TRUE(groups->group_size == 2 && groups->query.root.limit == 3);
    EXPECT_TRUE(decode(decode_recommend_groups,
                       R"({"positive":[1],"group_by":"g","group_size":2,"limit":3})")
                    .ok());
    EXPECT_EQ(
        decode(decode_recommend_batch, R"({"searches":[{"positive":[1],"limit":1}]})")->size(), 1U);
    EXPECT_EQ(decode(decode_discover_batch, R"({"searches":[{"target":1,"limit":1}]})")->size(),
              1U);
}

TEST(DecodeSearch, ReportsInvalidInput) {
    EXPECT_EQ(rejection(decode_search, R"({"vector":[1]})"),
              "Format error in JSON body: missing field `limit`");
    EXPECT_EQ(rejection(decode_search, R"({"vector":[1],"top":0})"),
              "Validation error in JSON body: [search_request.limit: value 0 invalid, must be 1 or "
              "larger]");
    EXPECT_EQ(rejection(decode_recommend, R"({"positive":[1],"limit":0})"),
              "Validation error in JSON body: [recommend_request.limit: value 0 invalid, must be 1 "
              "or larger]");
    EXPECT_EQ(rejection(decode_search_groups, R"({"vector":[1],"group_by":"g","limit":3})"),
              "Format error in JSON body: missing field `group_size`");
    // The legacy requests accept neither multivectors nor inference objects.
    EXPECT_EQ(code(decode_search, R"({"vector":[[1]],"limit":1})"), ErrorCode::kFormat);
    EXPECT_EQ(code(decode_recommend, R"({"positive":[[[1]]],"limit":1})"), ErrorCode::kFormat);
    EXPECT_EQ(code(decode_recommend, R"({"positive":[{"text":"a","model":"m"}],"limit":1})"),
              ErrorCode::kFormat);
}

}  // namespace
}  // namespace qdrantd::rest
