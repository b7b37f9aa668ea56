// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_query_input.hpp"

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/point/decode_read.hpp"
#include "api/rest/codec/query/decode_formula.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

constexpr std::string_view kExpectedQuery = "Expected some form of vector, id, or a type of query";

Result<float> required_float(const JsonValue& object, const JsonValue* value,
                             std::string_view name) {
    if (value == nullptr) return missing_field(object, name);
    QD_ASSIGN(const auto number, value->number());
    return static_cast<float>(number);
}

/// An absent or null field is an empty list.
Result<std::vector<model::VectorInput>> decode_examples(const JsonValue* value) {
    std::vector<model::VectorInput> examples;
    if (value == nullptr) return examples;
    if (!value->is(Kind::kArray)) return value->wrong_type("a list of vectors or ids");
    examples.reserve(value->size());
    JsonValue element;
    for (JsonArray array(*value); array.next(element);) {
        QD_ASSIGN(auto example, decode_vector_input(element));
        examples.push_back(std::move(example));
    }
    return examples;
}

Result<model::QueryInput> nearest_input(const JsonValue& value, const JsonValue* mmr) {
    model::NearestInput nearest;
    QD_ASSIGN(nearest.vector, decode_vector_input(value));
    if (mmr == nullptr) return model::QueryInput(std::move(nearest));
    constexpr std::array<Field, 2> kFields{{{"diversity"}, {"candidates_limit"}}};
    QD_ASSIGN(const auto fields, read_fields(*mmr, kFields, "struct Mmr"));
    auto& params = *(nearest.mmr = model::NearestInput::Mmr{});
    QD_ASSIGN(const auto diversity, optional_within(fields[0], model::bounds::kMmrDiversity));
    if (diversity) params.diversity = static_cast<float>(*diversity);
    QD_ASSIGN(params.candidates_limit, optional_within(fields[1], model::bounds::kMmrCandidates));
    return model::QueryInput(std::move(nearest));
}

Result<model::QueryInput> recommend_input(const JsonValue& value) {
    constexpr std::array<Field, 3> kFields{{{"positive"}, {"negative"}, {"strategy"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct RecommendInput"));
    model::RecommendInput recommend;
    QD_ASSIGN(recommend.positive, decode_examples(fields[0]));
    QD_ASSIGN(recommend.negative, decode_examples(fields[1]));
    QD_ASSIGN(recommend.strategy, decode_strategy(fields[2]));
    if (recommend.positive.empty() && recommend.negative.empty()) {
        value.issue("At least one positive or negative vector/id must be provided");
    }
    return model::QueryInput(std::move(recommend));
}

Result<model::PairInput> decode_pair(const JsonValue& value) {
    constexpr std::array<Field, 2> kFields{{{"positive"}, {"negative"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct ContextPair"));
    if (fields[0] == nullptr) return missing_field(value, "positive");
    if (fields[1] == nullptr) return missing_field(value, "negative");
    model::PairInput pair;
    QD_ASSIGN(pair.positive, decode_vector_input(*fields[0]));
    QD_ASSIGN(pair.negative, decode_vector_input(*fields[1]));
    return pair;
}

/// Accepts a list of pairs, a single pair or null.
Result<std::vector<model::PairInput>> decode_pairs(const JsonValue& value) {
    std::vector<model::PairInput> pairs;
    if (value.is_null()) return pairs;
    if (!value.is(Kind::kArray)) {
        QD_ASSIGN(auto pair, decode_pair(value));
        pairs.push_back(std::move(pair));
        return pairs;
    }
    JsonValue element;
    for (JsonArray array(value); array.next(element);) {
        QD_ASSIGN(auto pair, decode_pair(element));
        pairs.push_back(std::move(pair));
    }
    return pairs;
}

Result<model::QueryInput> discover_input(const JsonValue& value) {
    constexpr std::array<Field, 2> kFields{{{"target"}, {"context"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct DiscoverInput"));
    if (fields[0] == nullptr) return missing_field(value, "target");
    if (fields.given(1) == nullptr) return missing_field(value, "context");
    model::DiscoverInput discover;
    QD_ASSIGN(discover.target, decode_vector_input(*fields[0]));
    QD_ASSIGN(discover.pairs, decode_pairs(*fields.given(1)));
    return model::QueryInput(std::move(discover));
}

Result<model::QueryInput> fusion_input(const JsonValue& value) {
    using enum model::FusionInput::Kind;
    constexpr std::array<std::string_view, 2> kWords{"rrf", "dbsf"};
    QD_ASSIGN(const auto at, decode_enum(value, kWords));
    model::FusionInput fusion;
    fusion.kind = std::array{kRrf, kDbsf}[at];
    return model::QueryInput(std::move(fusion));
}

Result<model::QueryInput> rrf_input(const JsonValue& value) {
    QD_ASSIGN(const auto fields,
              read_fields(value, std::array<Field, 2>{{{"k"}, {"weights"}}}, "struct Rrf"));
    model::FusionInput fusion;
    QD_ASSIGN(const auto k, optional_within(fields[0], model::bounds::kRrfK));
    fusion.k = k.value_or(fusion.k);
    if (fields[1] != nullptr) QD_TRY(fields[1]->append_floats(fusion.weights.emplace()));
    return model::QueryInput(std::move(fusion));
}

Result<model::QueryInput> feedback_input(const JsonValue& value) {
    constexpr std::array<Field, 3> kFields{{{"target"}, {"feedback"}, {"strategy"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct RelevanceFeedbackInput"));
    for (std::size_t i = 0; i < kFields.size(); ++i) {
        if (fields[i] == nullptr) return missing_field(value, kFields[i].name);
    }
    model::FeedbackInput feedback;
    QD_ASSIGN(feedback.target, decode_vector_input(*fields[0]));
    if (!fields[1]->is(Kind::kArray)) return fields[1]->wrong_type("a list of examples");
    JsonValue element;
    for (JsonArray array(*fields[1]); array.next(element);) {
        QD_ASSIGN(const auto item,
                  read_fields(element, std::array<Field, 2>{{{"example"}, {"score"}}},
                              "struct FeedbackItem"));
        if (item[0] == nullptr) return missing_field(element, "example");
        auto& added = feedback.items.emplace_back();
        QD_ASSIGN(added.example, decode_vector_input(*item[0]));
        QD_ASSIGN(added.score, required_float(element, item[1], "score"));
    }
    if (const auto issue = model::validation_issue(feedback.items)) fields[1]->issue(*issue);
    QD_ASSIGN(const auto strategy,
              read_fields(*fields[2], std::array<Field, 1>{{{"naive"}}}, "a feedback strategy"));
    if (strategy[0] == nullptr) return missing_field(*fields[2], "naive");
    QD_ASSIGN(const auto factors,
              read_fields(*strategy[0], std::array<Field, 3>{{{"a"}, {"b"}, {"c"}}},
                          "struct NaiveFeedbackStrategyParams"));
    QD_ASSIGN(feedback.a, required_float(*strategy[0], factors[0], "a"));
    QD_ASSIGN(feedback.b, required_float(*strategy[0], factors[1], "b"));
    QD_ASSIGN(feedback.c, required_float(*strategy[0], factors[2], "c"));
    QD_TRY(optional_within(factors[1], model::bounds::kFeedbackB));
    return model::QueryInput(std::move(feedback));
}

/// Accepts a bare string, or an object with the text and its scoring parameters.
Result<model::QueryInput> text_input(const JsonValue& value) {
    model::TextScore text;
    if (value.is(Kind::kString)) {
        QD_ASSIGN(text.text, decode_string(value));
        return model::QueryInput(std::move(text));
    }
    QD_ASSIGN(const auto fields, read_fields(value, std::array<Field, 2>{{{"query"}, {"scoring"}}},
                                             "a text, or struct TextQueryInput"));
    if (fields[0] == nullptr) return missing_field(value, "query");
    QD_ASSIGN(text.text, decode_string(*fields[0]));
    if (fields[1] == nullptr) return model::QueryInput(std::move(text));
    QD_ASSIGN(const auto scoring,
              read_fields(*fields[1], std::array<Field, 1>{{{"bm25"}}}, "a text scoring object"));
    if (scoring[0] == nullptr) return missing_field(*fields[1], "bm25");
    QD_ASSIGN(const auto factors,
              read_fields(*scoring[0], std::array<Field, 2>{{{"k"}, {"b"}}}, "struct Bm25Params"));
    QD_ASSIGN(const auto k, optional_within(factors[0], model::bounds::kBm25K));
    QD_ASSIGN(const auto b, optional_within(factors[1], model::bounds::kBm25B));
    if (k) text.k = static_cast<float>(*k);
    if (b) text.b = static_cast<float>(*b);
    return model::QueryInput(std::move(text));
}

Result<model::QueryInput> sample_input(const JsonValue& value) {
    constexpr std::array<std::string_view, 1> kWords{"random"};
    QD_TRY(decode_enum(value, kWords));
    return model::QueryInput(model::SampleInput{});
}

}  // namespace

Result<model::RecommendInput::Strategy> decode_strategy(const JsonValue* value) {
    using enum model::RecommendInput::Strategy;
    if (value == nullptr) return kAverageVector;
    constexpr std::array<std::string_view, 3> kWords{"average_vector", "best_score", "sum_scores"};
    QD_ASSIGN(const auto at, decode_enum(*value, kWords));
    return std::array{kAverageVector, kBestScore, kSumScores}[at];
}

Result<model::VectorInput> decode_vector_input(const JsonValue& value) {
    if (value.is(Kind::kArray)) {
        QD_ASSIGN(auto vector, decode_dense_or_multivector(value));
        return model::VectorInput(std::move(vector));
    }
    if (value.is(Kind::kInteger) || value.is(Kind::kString)) {
        QD_ASSIGN(const auto id, decode_point_id(value));
        return model::VectorInput(id);
    }
    if (!value.is(Kind::kObject)) return value.fail(kExpectedQuery);
    QD_ASSIGN(const auto fields,
              read_fields(value, std::array<Field, 2>{{{"indices"}, {"values"}}}, "vector"));
    if (fields[0] != nullptr && fields[1] != nullptr) {
        QD_ASSIGN(auto sparse, decode_sparse(value));
        return model::VectorInput(model::VectorValue(std::move(sparse)));
    }
    QD_ASSIGN(auto pending, decode_inference(value));
    if (!pending) return value.fail(kExpectedQuery);
    return model::VectorInput(model::VectorValue(*std::move(pending)));
}

Result<model::QueryInput> decode_query_input(const JsonValue& value) {
    if (!value.is(Kind::kObject)) return nearest_input(value, nullptr);
    enum Form : std::size_t {
        kNearest,
        kRecommend,
        kDiscover,
        kContext,
        kOrderBy,
        kFusion,
        kRrf,
        kFormula,
        kSample,
        kFeedback,
        kText,
        kMmr,
        kDefaults,
        kIndices,
        kValues
    };
    constexpr std::array<Field, 15> kForms{{{"nearest"},
                                            {"recommend"},
                                            {"discover"},
                                            {"context"},
                                            {"order_by"},
                                            {"fusion"},
                                            {"rrf"},
                                            {"formula"},
                                            {"sample"},
                                            {"relevance_feedback"},
                                            {"text"},
                                            {"mmr"},
                                            {"defaults"},
                                            {"indices"},
                                            {"values"}}};
    QD_ASSIGN(const auto forms, read_fields(value, kForms, "query"));
    // An object that can be read as a vector is a vector, not another kind of query.
    if (forms[kIndices] != nullptr && forms[kValues] != nullptr) {
        return nearest_input(value, nullptr);
    }
    QD_ASSIGN(auto pending, decode_inference(value));
    if (pending) {
        return model::QueryInput(model::NearestInput{model::VectorValue(*std::move(pending)), {}});
    }
    if (forms[kNearest] != nullptr) return nearest_input(*forms[kNearest], forms[kMmr]);
    if (forms[kRecommend] != nullptr) return recommend_input(*forms[kRecommend]);
    if (forms[kDiscover] != nullptr) return discover_input(*forms[kDiscover]);
    if (const auto* context = forms.given(kContext); context != nullptr) {
        QD_ASSIGN(auto pairs, decode_pairs(*context));
        return model::QueryInput(model::DiscoverInput{std::nullopt, std::move(pairs)});
    }
    if (forms[kOrderBy] != nullptr) {
        QD_ASSIGN(auto order, decode_order_by(*forms[kOrderBy]));
        return model::QueryInput(std::move(order));
    }
    if (forms[kFusion] != nullptr) return fusion_input(*forms[kFusion]);
    if (forms[kRrf] != nullptr) return rrf_input(*forms[kRrf]);
    if (forms[kFormula] != nullptr) {
        QD_ASSIGN(auto formula, decode_formula(*forms[kFormula], forms[kDefaults]));
        return model::QueryInput(std::move(formula));
    }
    if (forms[kSample] != nullptr) return sample_input(*forms[kSample]);
    if (forms[kFeedback] != nullptr) return feedback_input(*forms[kFeedback]);
    if (forms[kText] != nullptr) return text_input(*forms[kText]);
    return value.fail(kExpectedQuery);
}

}  // namespace qdrantd::rest
