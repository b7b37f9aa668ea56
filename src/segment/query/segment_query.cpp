// SPDX-License-Identifier: Apache-2.0
// Runs one query stage: ranks the points, then fetches the requested payloads and vectors.
#include <algorithm>
#include <utility>

#include "segment/query/payload_ranking.hpp"
#include "segment/query/segment_read.hpp"
#include "segment/search/dense_search.hpp"
#include "segment/search/example_search.hpp"
#include "segment/search/filtered_top_k.hpp"
#include "segment/search/multi_vector_search.hpp"
#include "segment/search/query_vector.hpp"
#include "segment/search/ranking_score.hpp"
#include "segment/search/sparse_search.hpp"

namespace qdrantd::segment {
namespace {

Result<std::vector<model::ScoredPoint>> to_scored_points(const Segment::Impl& segment,
                                                         const model::QueryRequest& request,
                                                         const std::vector<RankedSlot>& ranked,
                                                         ResponseReservation* reservation,
                                                         DeadlineCheck& deadline) {
    std::vector<Slot> slots;
    slots.reserve(ranked.size());
    for (const auto& entry : ranked)
        slots.push_back(entry.slot);
    QD_ASSIGN(auto records, segment.records(std::move(slots), request.with_payload,
                                            request.with_vector, reservation, deadline));
    std::vector<model::ScoredPoint> out(records.size());
    for (std::size_t i = 0; i < out.size(); ++i) {
        out[i].id = records[i].id;
        out[i].score = ranked[i].score;
        out[i].order_value = ranked[i].order_value;
        out[i].payload_json = std::move(records[i].payload_json);
        out[i].vectors = std::move(records[i].vectors);
    }
    return out;
}

/// Executes one query with any kind of ranking.
class RankedQuery {
  public:
    RankedQuery(const Segment::Impl& segment, const ReadView& view,
                const model::QueryRequest& request, DeadlineCheck& deadline)
        : segment_(segment),
          view_(view),
          request_(request),
          vectors_(segment.vectors()),
          deadline_(deadline),
          limit_(static_cast<std::size_t>(std::min<std::uint64_t>(request.limit, view.live()))) {}

    Result<std::vector<RankedSlot>> run() {
        QD_TRY(deadline_.check_now());
        if (request_.nearest) return nearest();
        return std::visit([this](const auto& ranking) { return rank(ranking); }, request_.ranking);
    }

  private:
    using Ranked = Result<std::vector<RankedSlot>>;

    PointFilter* filter() {
        if (!request_.filter || request_.filter->empty()) return nullptr;
        if (!filter_) filter_.emplace(segment_, view_, *request_.filter, deadline_);
        return &*filter_;
    }
    template <typename Entries, typename ScoreOf>
    static std::vector<RankedSlot> ranked(const Entries& entries, const ScoreOf& score_of) {
        std::vector<RankedSlot> out;
        out.reserve(entries.size());
        for (const auto& entry : entries)
            out.push_back({entry.slot, score_of(entry)});
        return out;
    }

    void report_scan_strategy() {
        auto* active_filter = filter();
        deadline_.report().strategy = active_filter != nullptr && active_filter->candidates()
                                          ? model::ReadStrategy::kFilteredScan
                                          : model::ReadStrategy::kScan;
    }

    // --- rankings without a vector ---
    Ranked rank(const std::monostate& /*by id*/) {
        QD_ASSIGN(const auto slots,
                  slots_in_id_order(segment_, view_, filter(), std::nullopt, limit_, deadline_));
        std::vector<RankedSlot> out;
        out.reserve(slots.size());
        for (const auto slot : slots)
            out.push_back({slot});
        return out;
    }
    Ranked rank(const model::OrderBy& order) {
        // A point appears once for each of its values, so there may be more results than points.
        const auto limit = std::min<std::uint64_t>(request_.limit, UINT32_MAX);
        return rank_by_value(segment_, view_, order, request_.filter,
                             static_cast<std::size_t>(limit), deadline_);
    }
    Ranked rank(const model::TextScore& text) {
        return rank_by_text(segment_, view_, request_, text, limit_, deadline_);
    }
    Ranked rank(const model::SampleOrder& sample) {
        FilteredTopK<std::uint64_t> lowest(segment_, view_, filter(), limit_, deadline_);
        report_scan_strategy();
        const auto key_of = [&](Slot slot) {
            return std::optional(~model::sample_hash(sample.seed, segment_.columns.id[slot]));
        };
        QD_TRY(lowest.scan(key_of, 1));
        QD_ASSIGN(const auto found, lowest.take());
        return ranked(found, [](const auto&) { return 1.0F; });
    }

    // --- rankings by several example vectors ---
    Result<RankingScore::Compare> similarity_factory(const VectorColumn& column) {
        using SimilarityResult = Result<std::unique_ptr<RawSimilarity>>;
        if (const auto* field = dynamic_cast<const DenseColumn*>(&column)) {
            return RankingScore::Compare(
                [field](const model::VectorValue& example) -> SimilarityResult {
                    QD_ASSIGN(const auto query_vector, to_dense_query(example, field->dimension()));
                    return dense_similarity(query_vector, *field);
                });
        }
        if (const auto* field = dynamic_cast<const MultiVectorColumn*>(&column)) {
            return RankingScore::Compare(
                [field](const model::VectorValue& example) -> SimilarityResult {
                    QD_ASSIGN(const auto query_vector,
                              to_multi_query(example, field->codec().dimension()));
                    return std::unique_ptr<RawSimilarity>(
                        std::make_unique<MaxSim>(query_vector, *field));
                });
        }
        const auto& field = dynamic_cast<const SparseVectorColumn&>(column);
        QD_ASSIGN(const auto weights, IdfWeights::of(segment_, view_, field, request_, deadline_));
        return RankingScore::Compare(
            [&field, weights](const model::VectorValue& example) -> SimilarityResult {
                QD_ASSIGN(auto query_vector, to_sparse_query(example));
                return sparse_similarity(weights.weigh(std::move(query_vector)), field);
            });
    }
    Ranked rank(const auto& /*examples*/) {
        const auto* column = vectors_->find(request_.using_vector);
        if (column == nullptr) return unknown_vector(request_.using_vector);
        QD_ASSIGN(const auto compare, similarity_factory(*column));
        QD_ASSIGN(const auto score, RankingScore::make(request_.ranking, compare));
        if (const auto* field = dynamic_cast<const DenseColumn*>(column)) {
            QD_ASSIGN(auto hits, search_by_examples(segment_, view_, request_, *field, *score,
                                                    limit_, deadline_));
            if (hits) return *std::move(hits);
        }
        // These scores are not distances, so the threshold is a strict lower bound for every
        // metric.
        const auto threshold = request_.score_threshold;
        report_scan_strategy();
        auto& report = deadline_.report();
        const auto key_of = [&](Slot slot) -> std::optional<float> {
            if (!column->has(slot)) return std::nullopt;
            ++report.points_scored;
            const float point_score = score->of(slot);
            return threshold && !(point_score > *threshold) ? std::nullopt
                                                            : std::optional(point_score);
        };
        FilteredTopK<float> best(segment_, view_, filter(), limit_, deadline_);
        QD_TRY(best.scan(key_of, 1 + score->cost()));
        QD_ASSIGN(const auto found, best.take());
        return ranked(found, [](const auto& entry) { return entry.key; });
    }

    // --- nearest-neighbour search ---
    Ranked nearest() {
        const auto* column = vectors_->find(request_.using_vector);
        if (column == nullptr) return unknown_vector(request_.using_vector);
        const auto* query_vector = std::get_if<model::VectorValue>(&request_.nearest->target);
        if (query_vector == nullptr) {
            return Error{ErrorCode::kInternal, "a query by id reached the segment unresolved"};
        }
        if (const auto* field = dynamic_cast<const DenseColumn*>(column))
            return nearest(*field, *query_vector);
        if (const auto* field = dynamic_cast<const MultiVectorColumn*>(column))
            return nearest(*field, *query_vector);
        return nearest(dynamic_cast<const SparseVectorColumn&>(*column), *query_vector);
    }
    Ranked nearest(const DenseColumn& field, const model::VectorValue& value) {
        QD_ASSIGN(const auto query_vector, to_dense_query(value, field.dimension()));
        DenseSearch search(segment_, view_, request_, field, query_vector, deadline_.deadline(),
                           &deadline_.report());
        QD_ASSIGN(const auto hits, search.run());
        return ranked(
            hits, [&](const auto& hit) { return vec::score_from_raw(field.distance(), hit.raw); });
    }
    Ranked nearest(const MultiVectorColumn& field, const model::VectorValue& value) {
        QD_ASSIGN(const auto query_vector, to_multi_query(value, field.codec().dimension()));
        MultiVectorSearch search(segment_, view_, request_, field, query_vector, filter(), limit_,
                                 deadline_);
        QD_ASSIGN(const auto found, search.run());
        return ranked(found, [&](const auto& entry) {
            return vec::score_from_raw(field.codec().distance(), entry.key);
        });
    }
    Ranked nearest(const SparseVectorColumn& field, const model::VectorValue& value) {
        QD_ASSIGN(auto query_vector, to_sparse_query(value));
        QD_ASSIGN(const auto weights, IdfWeights::of(segment_, view_, field, request_, deadline_));
        QD_ASSIGN(const auto found,
                  search_sparse(segment_, view_, field, weights.weigh(std::move(query_vector)),
                                filter(), limit_, request_.score_threshold, deadline_));
        return ranked(found, [](const auto& entry) { return entry.key; });
    }

    const Segment::Impl& segment_;
    const ReadView& view_;
    const model::QueryRequest& request_;
    const std::shared_ptr<const VectorColumnSet> vectors_;
    DeadlineCheck& deadline_;
    const std::size_t limit_;
    std::optional<PointFilter> filter_;
};

/// As in Qdrant, only scored points report their version; the others report 0.
bool is_scored(const model::QueryRequest& request) {
    const auto& ranking = request.ranking;
    return request.nearest || !(std::holds_alternative<std::monostate>(ranking) ||
                                std::holds_alternative<model::OrderBy>(ranking) ||
                                std::holds_alternative<model::SampleOrder>(ranking));
}

}  // namespace

Result<std::vector<model::ScoredPoint>> Segment::query(const model::QueryRequest& request,
                                                       Deadline deadline,
                                                       ResponseReservation* reservation,
                                                       model::ReadReport* report) const {
    const auto& impl = *impl_;
    const auto view = impl.views.take();
    DeadlineCheck check(std::move(deadline), request.nearest ? "Search" : "Query", report);
    check.report().points = view.live();
    QD_ASSIGN(const auto ranked, RankedQuery(impl, view, request, check).run());
    QD_ASSIGN(auto points, to_scored_points(impl, request, ranked, reservation, check));
    if (!is_scored(request)) return points;
    for (std::size_t i = 0; i < points.size(); ++i)
        points[i].version = impl.columns.version.load(ranked[i].slot);
    return points;
}

Result<model::TermStatistics> Segment::term_statistics(const model::QueryRequest& request,
                                                       Deadline deadline) const {
    const auto& impl = *impl_;
    const auto view = impl.views.take();
    DeadlineCheck check(std::move(deadline), "Query");
    if (const auto* text = std::get_if<model::TextScore>(&request.ranking))
        return text_statistics(impl, view, request, *text, check);
    const auto vectors = impl.vectors();
    const auto* field =
        dynamic_cast<const SparseVectorColumn*>(vectors->find(request.using_vector));
    if (field == nullptr) return unknown_vector(request.using_vector);
    const auto* terms =
        request.nearest ? std::get_if<model::VectorValue>(&request.nearest->target) : nullptr;
    if (terms == nullptr)
        return Error{ErrorCode::kInternal, "a request for term statistics names no terms"};
    QD_ASSIGN(auto query_vector, to_sparse_query(*terms));
    QD_ASSIGN(const auto weights, IdfWeights::of(impl, view, *field, request, check));
    return weights.statistics(std::move(query_vector.indices));
}

}  // namespace qdrantd::segment
