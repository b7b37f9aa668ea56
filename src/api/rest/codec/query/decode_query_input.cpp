// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_query_input.hpp"

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/point/decode_read.hpp"
#include "api/rest/codec/query/decode_formula.hpp"

namespace qdrantd::rest {

namespace {

constexpr std::string_view kExpectedQuery = "Expected some form of vector, id, or a type of query";

Result<model::NearestInput> decode_nearest(const JsonValue& value) {
    QD_ASSIGN(auto vector, decode_vector_input(value));
    return model::NearestInput{std::move(vector), std::nullopt};
}

Result<model::NearestInput::Mmr> decode_mmr(const JsonValue& value) {
    model::NearestInput::Mmr mmr;
    QD_TRY(
        read_object(value, "struct Mmr",
                    {{"diversity", mmr.diversity, model::bounds::kMmrDiversity},
                     {"candidates_limit", mmr.candidates_limit, model::bounds::kMmrCandidates}}));
    return mmr;
}

Result<std::vector<model::VectorInput>> decode_examples(const JsonValue& value) {
    return decode_list(value, "a list of vectors or ids", decode_vector_input);
}

Result<model::RecommendInput> decode_recommend_input(const JsonValue& value) {
    model::RecommendInput recommend;
    QD_TRY(read_object(value, "struct RecommendInput",
                       {{"positive", recommend.positive, decode_examples},
                        {"negative", recommend.negative, decode_examples},
                        {"strategy", recommend.strategy, kRecommendStrategyNames}}));
    if (recommend.positive.empty() && recommend.negative.empty())
        value.issue("At least one positive or negative vector/id must be provided");
    return recommend;
}

Result<model::PairInput> decode_pair(const JsonValue& value) {
    model::PairInput pair;
    QD_TRY(read_object(value, "struct ContextPair",
                       {{"positive", pair.positive, decode_vector_input, kRequired},
                        {"negative", pair.negative, decode_vector_input, kRequired}}));
    return pair;
}

/// Accepts a list of pairs, a single pair or null.
Result<std::vector<model::PairInput>> decode_pairs(const JsonValue& value) {
    if (value.is(JsonKind::kArray)) return decode_list(value, "a list of pairs", decode_pair);
    std::vector<model::PairInput> pairs;
    if (value.is_null()) return pairs;
    QD_ASSIGN(pairs.emplace_back(), decode_pair(value));
    return pairs;
}

Result<model::DiscoverInput> decode_discover_input(const JsonValue& value) {
    model::DiscoverInput discover;
    QD_TRY(read_object(value, "struct DiscoverInput",
                       {{"target", discover.target, decode_vector_input, kRequired},
                        {"context", discover.pairs, decode_pairs, kRequiredKey}}));
    return discover;
}

Result<model::DiscoverInput> decode_context(const JsonValue& value) {
    QD_ASSIGN(auto pairs, decode_pairs(value));
    return model::DiscoverInput{std::nullopt, std::move(pairs)};
}

Result<model::FusionInput> decode_fusion(const JsonValue& value) {
    using Kind = model::FusionInput::Kind;
    static constexpr EnumName kNames[]{{"rrf", Kind::kRrf}, {"dbsf", Kind::kDbsf}};
    QD_ASSIGN(const auto kind, decode_enum(value, kNames));
    return model::FusionInput{.kind = static_cast<Kind>(kind)};
}

Result<model::FusionInput> decode_rrf(const JsonValue& value) {
    model::FusionInput fusion;
    std::optional<JsonValue> weights;
    QD_TRY(read_object(value, "struct Rrf",
                       {{"k", fusion.k, model::bounds::kRrfK}, {"weights", weights}}));
    if (weights) QD_TRY(weights->append_floats(fusion.weights.emplace()));
    return fusion;
}

Result<model::SampleInput> decode_sample(const JsonValue& value) {
    static constexpr EnumName kNames[]{{"random", true}};
    QD_TRY(decode_enum(value, kNames));
    return model::SampleInput{};
}

Result<model::FeedbackInput::Item> decode_feedback_item(const JsonValue& value) {
    model::FeedbackInput::Item item;
    QD_TRY(read_object(value, "struct FeedbackItem",
                       {{"example", item.example, decode_vector_input, kRequired},
                        {"score", item.score, kRequired}}));
    return item;
}

Result<model::FeedbackInput> decode_feedback(const JsonValue& value) {
    model::FeedbackInput feedback;
    JsonValue items, strategy, naive;
    QD_TRY(read_object(value, "struct RelevanceFeedbackInput",
                       {{"target", feedback.target, decode_vector_input, kRequired},
                        {"feedback", items, kRequired},
                        {"strategy", strategy, kRequired}}));
    QD_ASSIGN(feedback.items, decode_list(items, "a list of examples", decode_feedback_item));
    if (const auto issue = model::validation_issue(feedback.items)) items.issue(*issue);
    QD_TRY(read_object(strategy, "a feedback strategy", {{"naive", naive, kRequired}}));
    QD_TRY(read_object(naive, "struct NaiveFeedbackStrategyParams",
                       {{"a", feedback.a, kRequired},
                        {"b", feedback.b, model::bounds::kFeedbackB, kRequired},
                        {"c", feedback.c, kRequired}}));
    return feedback;
}

Status read_text_scoring(const JsonValue& value, model::TextScore& text) {
    JsonValue bm25;
    QD_TRY(read_object(value, "a text scoring object", {{"bm25", bm25, kRequired}}));
    return read_object(
        bm25, "struct Bm25Params",
        {{"k", text.k, model::bounds::kBm25K}, {"b", text.b, model::bounds::kBm25B}});
}

/// Accepts a bare string, or an object with the text and its scoring parameters.
Result<model::TextScore> decode_text_score(const JsonValue& value) {
    model::TextScore text;
    QD_TRY(value.is(JsonKind::kString) ? read_value(value, text.text)
                                       : read_object(value, "a text, or struct TextQueryInput",
                                                     {{"query", text.text, kRequired},
                                                      {"scoring", text, read_text_scoring}}));
    return text;
}

/// Returns the sparse vector or inference object that an object is, or nullopt if it is neither.
Result<std::optional<model::VectorValue>> decode_vector_object(const JsonValue& value) {
    std::optional<JsonValue> indices, values;
    QD_TRY(read_object(value, "vector", {{"indices", indices}, {"values", values}}));
    std::optional<model::VectorValue> vector;
    if (indices && values) {
        QD_ASSIGN(vector, decode_sparse(value));
        return vector;
    }
    QD_ASSIGN(auto pending, decode_inference(value));
    if (pending) vector = *std::move(pending);
    return vector;
}

/// Decodes an object that names its kind of query.
Result<model::QueryInput> decode_named_query(const JsonValue& value) {
    model::QueryInput input;
    std::optional<JsonValue> formula, mmr, defaults;
    QD_TRY(read_object(value, "query", {{"mmr", mmr}, {"defaults", defaults}}));
    QD_ASSIGN(const bool found, read_variant(value, "query",
                                             {{"nearest", input, decode_nearest},
                                              {"recommend", input, decode_recommend_input},
                                              {"discover", input, decode_discover_input},
                                              {"context", input, decode_context, kOptionalKey},
                                              {"order_by", input, decode_order_by},
                                              {"fusion", input, decode_fusion},
                                              {"rrf", input, decode_rrf},
                                              {"formula", formula},
                                              {"sample", input, decode_sample},
                                              {"relevance_feedback", input, decode_feedback},
                                              {"text", input, decode_text_score}}));
    if (!found) return value.fail(kExpectedQuery);
    if (formula) {
        QD_ASSIGN(input, decode_formula(*formula, defaults));
    } else if (auto* nearest = std::get_if<model::NearestInput>(&input);
               nearest != nullptr && mmr) {
        QD_ASSIGN(nearest->mmr, decode_mmr(*mmr));
    }
    return input;
}

}  // namespace

Result<model::VectorInput> decode_vector_input(const JsonValue& value) {
    if (value.is(JsonKind::kArray)) {
        QD_ASSIGN(auto vector, decode_dense_or_multivector(value));
        return model::VectorInput(std::move(vector));
    }
    if (value.is(JsonKind::kInteger) || value.is(JsonKind::kString)) {
        QD_ASSIGN(const auto id, decode_point_id(value));
        return model::VectorInput(id);
    }
    if (!value.is(JsonKind::kObject)) return value.fail(kExpectedQuery);
    QD_ASSIGN(auto vector, decode_vector_object(value));
    if (!vector) return value.fail(kExpectedQuery);
    return model::VectorInput(*std::move(vector));
}

Result<model::QueryInput> decode_query_input(const JsonValue& value) {
    if (!value.is(JsonKind::kObject)) {
        QD_ASSIGN(auto nearest, decode_nearest(value));
        return model::QueryInput(std::move(nearest));
    }
    // An object that can be read as a vector is a vector, not another kind of query.
    QD_ASSIGN(auto vector, decode_vector_object(value));
    if (!vector) return decode_named_query(value);
    return model::QueryInput(model::NearestInput{*std::move(vector), std::nullopt});
}

}  // namespace qdrantd::rest
