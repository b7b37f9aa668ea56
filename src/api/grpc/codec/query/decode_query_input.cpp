// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/query/decode_query_input.hpp"

#include "api/grpc/codec/query/decode_formula.hpp"
#include "api/grpc/codec/query/decode_query_options.hpp"

namespace qdrantd::grpc_api {

namespace {

using Inputs = google::protobuf::RepeatedPtrField<qdrant::VectorInput>;

Error missing(std::string_view name) { return malformed(fmt::format("{} is missing", name)); }

Error unknown_value(std::string_view name, int value) {
    return malformed(fmt::format("invalid {} value {}", name, value));
}

template <typename Vector>
Result<model::VectorInput> as_input(Result<Vector> vector) {
    if (!vector.ok()) return std::move(vector).error();
    return model::VectorInput(model::VectorValue(*std::move(vector)));
}

/// `name` identifies the input in the error if it is missing.
Result<model::VectorInput> decode_input(bool given, const qdrant::VectorInput& input,
                                        std::string_view name) {
    if (!given) return missing(name);
    switch (input.variant_case()) {
        case qdrant::VectorInput::kId: {
            QD_ASSIGN(const auto id, decode_id(input.id()));
            return model::VectorInput(id);
        }
        case qdrant::VectorInput::kDense: {
            const auto& data = input.dense().data();
            return as_input(Result(model::DenseVector(data.begin(), data.end())));
        }
        case qdrant::VectorInput::kSparse:
            return as_input(decode_sparse(input.sparse()));
        case qdrant::VectorInput::kMultiDense:
            return as_input(decode_multivector(input.multi_dense()));
        case qdrant::VectorInput::kDocument:
            return as_input(decode_inference(input.document()));
        case qdrant::VectorInput::kImage:
            return as_input(decode_inference(input.image()));
        case qdrant::VectorInput::kObject:
            return as_input(decode_inference(input.object()));
        case qdrant::VectorInput::VARIANT_NOT_SET:
            break;
    }
    return missing("VectorInput variant");
}

Result<std::vector<model::VectorInput>> decode_inputs(std::string_view name, const Inputs& inputs) {
    std::vector<model::VectorInput> decoded;
    decoded.reserve(static_cast<std::size_t>(inputs.size()));
    for (int i = 0; i < inputs.size(); ++i) {
        QD_ASSIGN(auto input, in_field(name, i, decode_input(true, inputs[i], name)));
        decoded.push_back(std::move(input));
    }
    return decoded;
}

Result<model::QueryInput> decode_nearest(const qdrant::VectorInput& input) {
    model::NearestInput nearest;
    QD_ASSIGN(nearest.vector, decode_input(true, input, "nearest vector"));
    return model::QueryInput(std::move(nearest));
}

Result<model::QueryInput> decode_mmr(const qdrant::NearestInputWithMmr& input) {
    model::NearestInput nearest;
    QD_ASSIGN(nearest.vector, decode_input(input.has_nearest(), input.nearest(), "nearest vector"));
    if (!input.has_mmr()) return missing("mmr");
    nearest.mmr = model::NearestInput::Mmr{};
    auto& params = *nearest.mmr;
    const auto& mmr = input.mmr();
    if (mmr.has_diversity()) {
        QD_TRY(check_bounds("mmr.diversity", mmr.diversity(), model::bounds::kMmrDiversity));
        params.diversity = mmr.diversity();
    }
    if (mmr.has_candidates_limit()) {
        QD_ASSIGN(params.candidates_limit,
                  check_bounds("mmr.candidates_limit", mmr.candidates_limit(),
                               model::bounds::kMmrCandidates));
    }
    return model::QueryInput(std::move(nearest));
}

Result<model::QueryInput> decode_recommendation(const qdrant::RecommendInput& input) {
    model::RecommendInput recommend;
    QD_ASSIGN(recommend.positive, decode_inputs("positive", input.positive()));
    QD_ASSIGN(recommend.negative, decode_inputs("negative", input.negative()));
    QD_ASSIGN(recommend.strategy, decode_strategy(input.strategy()));
    return model::QueryInput(std::move(recommend));
}

Result<std::vector<model::PairInput>> decode_pairs(const qdrant::ContextInput& context) {
    std::vector<model::PairInput> pairs;
    pairs.reserve(static_cast<std::size_t>(context.pairs_size()));
    for (const auto& pair : context.pairs()) {
        auto& added = pairs.emplace_back();
        QD_ASSIGN(added.positive,
                  decode_input(pair.has_positive(), pair.positive(), "ContextPair positive"));
        QD_ASSIGN(added.negative,
                  decode_input(pair.has_negative(), pair.negative(), "ContextPair negative"));
    }
    return pairs;
}

Result<model::QueryInput> decode_discovery(const qdrant::DiscoverInput& input) {
    model::DiscoverInput discover;
    QD_ASSIGN(discover.target,
              decode_input(input.has_target(), input.target(), "DiscoverInput target"));
    // The context must be present, but may be empty.
    if (!input.has_context()) return missing("DiscoverInput context");
    QD_ASSIGN(discover.pairs, decode_pairs(input.context()));
    return model::QueryInput(std::move(discover));
}

Result<model::QueryInput> decode_fusion(qdrant::Fusion kind) {
    if (!qdrant::Fusion_IsValid(kind)) return unknown_value("fusion", kind);
    model::FusionInput fusion;
    using enum model::FusionInput::Kind;
    fusion.kind = kind == qdrant::DBSF ? kDbsf : kRrf;
    return model::QueryInput(std::move(fusion));
}

Result<model::QueryInput> decode_rrf(const qdrant::Rrf& rrf) {
    model::FusionInput fusion;
    if (rrf.has_k()) {
        QD_ASSIGN(fusion.k, check_bounds("k", rrf.k(), model::bounds::kRrfK));
    }
    for (const float weight : rrf.weights())
        QD_TRY(number("weights", weight));
    // Protobuf cannot distinguish an empty list from an absent one.
    if (!rrf.weights().empty()) fusion.weights.emplace(rrf.weights().begin(), rrf.weights().end());
    return model::QueryInput(std::move(fusion));
}

Result<model::QueryInput> decode_feedback(const qdrant::RelevanceFeedbackInput& input) {
    model::FeedbackInput feedback;
    QD_ASSIGN(feedback.target, decode_input(input.has_target(), input.target(), "target"));
    feedback.items.reserve(static_cast<std::size_t>(input.feedback_size()));
    for (const auto& item : input.feedback()) {
        auto& added = feedback.items.emplace_back();
        QD_ASSIGN(added.example,
                  decode_input(item.has_example(), item.example(), "feedback example"));
        QD_ASSIGN(added.score, number("feedback.score", item.score()));
    }
    if (const auto issue = model::validation_issue(feedback.items))
        return invalid("feedback", *issue);
    if (!input.strategy().has_naive()) return missing("strategy");
    const auto& factors = input.strategy().naive();
    QD_TRY(check_bounds("strategy.naive.b", factors.b(), model::bounds::kFeedbackB));
    QD_ASSIGN(feedback.a, number("strategy.naive.a", factors.a()));
    feedback.b = factors.b();
    QD_ASSIGN(feedback.c, number("strategy.naive.c", factors.c()));
    return model::QueryInput(std::move(feedback));
}

Result<model::QueryInput> decode_text(const qdrant::TextQuery& query) {
    model::TextScore text;
    text.text = query.query();
    const auto& factors = query.bm25();
    if (factors.has_k()) {
        QD_TRY(check_bounds("bm25.k", factors.k(), model::bounds::kBm25K));
        text.k = factors.k();
    }
    if (factors.has_b()) {
        QD_TRY(check_bounds("bm25.b", factors.b(), model::bounds::kBm25B));
        text.b = factors.b();
    }
    return model::QueryInput(std::move(text));
}

Result<model::QueryInput> decode_sample(qdrant::Sample sample) {
    if (!qdrant::Sample_IsValid(sample)) return unknown_value("sample", sample);
    return model::QueryInput(model::SampleInput{});
}

}  // namespace

Result<model::RecommendInput::Strategy> decode_strategy(qdrant::RecommendStrategy strategy) {
    using enum model::RecommendInput::Strategy;
    if (strategy == qdrant::AverageVector) return kAverageVector;
    if (strategy == qdrant::BestScore) return kBestScore;
    if (strategy == qdrant::SumScores) return kSumScores;
    return unknown_value("recommend strategy", strategy);
}

Result<model::QueryInput> decode_query_input(const qdrant::Query& query) {
    switch (query.variant_case()) {
        case qdrant::Query::kNearest:
            return in_field("nearest", decode_nearest(query.nearest()));
        case qdrant::Query::kRecommend:
            return in_field("recommend", decode_recommendation(query.recommend()));
        case qdrant::Query::kDiscover:
            return in_field("discover", decode_discovery(query.discover()));
        case qdrant::Query::kContext: {
            QD_ASSIGN(auto pairs, in_field("context", decode_pairs(query.context())));
            return model::QueryInput(model::DiscoverInput{std::nullopt, std::move(pairs)});
        }
        case qdrant::Query::kOrderBy: {
            QD_ASSIGN(auto order, in_field("order_by", decode_order_by(query.order_by())));
            return model::QueryInput(std::move(order));
        }
        case qdrant::Query::kFusion:
            return decode_fusion(query.fusion());
        case qdrant::Query::kSample:
            return decode_sample(query.sample());
        case qdrant::Query::kFormula: {
            QD_ASSIGN(auto formula, in_field("formula", decode_formula(query.formula())));
            return model::QueryInput(std::move(formula));
        }
        case qdrant::Query::kNearestWithMmr:
            return in_field("nearest_with_mmr", decode_mmr(query.nearest_with_mmr()));
        case qdrant::Query::kRrf:
            return in_field("rrf", decode_rrf(query.rrf()));
        case qdrant::Query::kRelevanceFeedback:
            return in_field("relevance_feedback", decode_feedback(query.relevance_feedback()));
        case qdrant::Query::kText:
            return in_field("text", decode_text(query.text()));
        case qdrant::Query::VARIANT_NOT_SET:
            break;
    }
    return missing("Query variant");
}

}  // namespace qdrantd::grpc_api
