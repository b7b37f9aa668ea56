// SPDX-License-Identifier: Apache-2.0
// Runs one query stage: ranks the points, then fetches the requested payloads and vectors.
#include <utility>

#include "segment/query/payload_ranking.hpp"
#include "segment/query/reads.hpp"
#include "segment/search/dense_search.hpp"
#include "segment/search/example_search.hpp"
#include "segment/search/idf_weights.hpp"
#include "segment/search/multi_vector_search.hpp"
#include "segment/search/query_vector.hpp"
#include "segment/search/sparse_search.hpp"

namespace qdrantd::segment {
namespace {

/// Executes one query with any kind of ranking.
class RankedQuery {
  public:
    RankedQuery(ReadContext& read, const model::QueryRequest& request)
        : read_(read), request_(request), limit_(read.clamp_limit(request.limit)) {}

    Result<std::vector<RankedSlot>> run() {
        QD_TRY(read_.check_now());
        if (request_.nearest) return nearest();
        return std::visit([this](const auto& ranking) { return rank(ranking); }, request_.ranking);
    }

  private:
    using Ranked = Result<std::vector<RankedSlot>>;

    /// Converts raw similarities to the scores that clients see.
    static Ranked scored(Result<std::vector<Hit>> hits,
                         model::Distance distance = model::Distance::kDot) {
        if (!hits.ok()) return std::move(hits).error();
        std::vector<RankedSlot> out;
        out.reserve(hits->size());
        for (const auto& hit : *hits)
            out.push_back({hit.slot, vec::score_from_raw(distance, hit.raw)});
        return out;
    }
    static std::vector<RankedSlot> unscored(const std::vector<Slot>& slots) {
        std::vector<RankedSlot> out;
        out.reserve(slots.size());
        for (const auto slot : slots)
            out.push_back({slot});
        return out;
    }
    /// Scans for the matching points with the largest keys. See FilteredTopK::scan().
    template <typename Entry, typename KeyOf>
    Result<std::vector<Entry>> scan(const KeyOf& key_of, std::size_t cost) {
        PointFilter filter(read_, request_.filter);
        read_.report().strategy = filter.strategy(true);
        FilteredTopK<Entry> best(read_, filter, limit_);
        QD_TRY(best.scan(key_of, cost));
        return best.finish();
    }

    // --- rankings without a vector ---
    Ranked rank(const std::monostate& /*by id*/) {
        PointFilter filter(read_, request_.filter);
        QD_ASSIGN(const auto slots, slots_in_id_order(read_, filter, std::nullopt, limit_));
        return unscored(slots);
    }
    Ranked rank(const model::OrderBy& order) {
        return rank_by_value(read_, order, request_.filter, request_.limit);
    }
    Ranked rank(const model::TextScore& text) { return rank_by_text(read_, request_, text); }
    Ranked rank(const model::SampleOrder& sample) {
        struct Sampled {
            Slot slot;
            std::uint64_t raw;
        };
        const auto key_of = [&](Slot slot) {
            return std::optional(~model::sample_hash(sample.seed, read_.columns().id[slot]));
        };
        QD_ASSIGN(const auto sampled, scan<Sampled>(key_of, 1));
        return unscored(slots_of(sampled));
    }

    // --- rankings by several example vectors ---
    Result<std::unique_ptr<RankingScore>> make_score(const VectorColumn& column) {
        const auto* dense = dynamic_cast<const DenseColumn*>(&column);
        const auto* multi = dynamic_cast<const MultiVectorColumn*>(&column);
        const auto* sparse = dynamic_cast<const SparseVectorColumn*>(&column);
        std::optional<IdfWeights> weights;
        if (sparse != nullptr) {
            QD_ASSIGN(weights, IdfWeights::of(read_, *sparse, request_));
        }
        using Similarity = Result<std::unique_ptr<RawSimilarity>>;
        return RankingScore::make(
            request_.ranking, [&](const model::VectorValue& example) -> Similarity {
                if (dense != nullptr) {
                    QD_ASSIGN(const auto query, to_dense_query(example, dense->dimension()));
                    return Similarity(std::make_unique<DenseSimilarity>(query, *dense));
                }
                if (multi != nullptr) {
                    QD_ASSIGN(const auto query,
                              to_multi_query(example, multi->codec().dimension()));
                    return Similarity(std::make_unique<MaxSim>(query, *multi));
                }
                QD_ASSIGN(auto query, to_sparse_query(example));
                return Similarity(
                    std::make_unique<SparseSimilarity>(weights->weigh(std::move(query)), *sparse));
            });
    }
    Ranked rank(const auto& /*examples*/) { return rank_by_examples(); }
    Ranked rank_by_examples() {
        const auto* column = read_.vectors().find(request_.using_vector);
        if (column == nullptr) return unknown_vector(request_.using_vector);
        QD_ASSIGN(const auto score, make_score(*column));
        if (const auto* dense = dynamic_cast<const DenseColumn*>(column)) {
            QD_ASSIGN(auto hits, search_by_examples(read_, request_, *dense, *score));
            if (hits) return scored(*std::move(hits));
        }
        // These scores are not distances, so the threshold is a strict lower bound for every
        // metric.
        const auto threshold = request_.score_threshold;
        const auto key_of = [&](Slot slot) -> std::optional<float> {
            if (!column->has(slot)) return std::nullopt;
            ++read_.report().points_scored;
            const float point_score = score->of(slot);
            return threshold && !(point_score > *threshold) ? std::nullopt
                                                            : std::optional(point_score);
        };
        return scored(scan<Hit>(key_of, 1 + score->cost()));
    }

    // --- nearest-neighbour search ---
    Ranked nearest() {
        const auto* column = read_.vectors().find(request_.using_vector);
        if (column == nullptr) return unknown_vector(request_.using_vector);
        const auto* value = std::get_if<model::VectorValue>(&request_.nearest->target);
        if (value == nullptr)
            return Error{ErrorCode::kInternal, "a query by id reached the segment unresolved"};
        if (const auto* dense = dynamic_cast<const DenseColumn*>(column)) {
            QD_ASSIGN(const auto query, to_dense_query(*value, dense->dimension()));
            return scored(DenseSearch(read_, request_, *dense, query).run(), dense->distance());
        }
        if (const auto* multi = dynamic_cast<const MultiVectorColumn*>(column)) {
            QD_ASSIGN(const auto query, to_multi_query(*value, multi->codec().dimension()));
            return scored(MultiVectorSearch(read_, request_, *multi, query).run(),
                          multi->codec().distance());
        }
        const auto& sparse = dynamic_cast<const SparseVectorColumn&>(*column);
        QD_ASSIGN(auto query, to_sparse_query(*value));
        QD_ASSIGN(const auto weights, IdfWeights::of(read_, sparse, request_));
        return scored(search_sparse(read_, request_, sparse, weights.weigh(std::move(query))));
    }

    ReadContext& read_;
    const model::QueryRequest& request_;
    const std::size_t limit_;
};

/// As in Qdrant, only scored points report their version; the others report 0.
bool is_scored(const model::QueryRequest& request) {
    const auto& ranking = request.ranking;
    return request.nearest || !(std::holds_alternative<std::monostate>(ranking) ||
                                std::holds_alternative<model::OrderBy>(ranking) ||
                                std::holds_alternative<model::SampleOrder>(ranking));
}

}  // namespace

Result<std::vector<model::ScoredPoint>> run_query(ReadContext& read,
                                                  const model::QueryRequest& request) {
    QD_ASSIGN(const auto ranked, RankedQuery(read, request).run());
    QD_ASSIGN(auto records,
              fetch_records(read, slots_of(ranked), request.with_payload, request.with_vector));
    const bool has_version = is_scored(request);
    std::vector<model::ScoredPoint> out(records.size());
    for (std::size_t i = 0; i < out.size(); ++i) {
        out[i].id = records[i].id;
        if (has_version) out[i].version = read.columns().version.load(ranked[i].slot);
        out[i].score = ranked[i].score;
        out[i].order_value = ranked[i].order_value;
        out[i].payload_json = std::move(records[i].payload_json);
        out[i].vectors = std::move(records[i].vectors);
    }
    return out;
}

Result<model::TermStatistics> run_term_statistics(ReadContext& read,
                                                  const model::QueryRequest& request) {
    if (const auto* text = std::get_if<model::TextScore>(&request.ranking))
        return text_statistics(read, request, *text);
    const auto* field =
        dynamic_cast<const SparseVectorColumn*>(read.vectors().find(request.using_vector));
    if (field == nullptr) return unknown_vector(request.using_vector);
    const auto* terms =
        request.nearest ? std::get_if<model::VectorValue>(&request.nearest->target) : nullptr;
    if (terms == nullptr)
        return Error{ErrorCode::kInternal, "a request for term statistics names no terms"};
    QD_ASSIGN(auto query_vector, to_sparse_query(*terms));
    QD_ASSIGN(const auto weights, IdfWeights::of(read, *field, request));
    return weights.statistics(std::move(query_vector.indices));
}

}  // namespace qdrantd::segment
