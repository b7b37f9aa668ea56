// SPDX-License-Identifier: Apache-2.0
#include "segment/search/sparse_search.hpp"

#include <algorithm>
#include <limits>

#include <qdrantd/base/prefetch.hpp>
#include <qdrantd/vector/distance.hpp>

namespace qdrantd::segment {
namespace {

/// Scoring one point directly costs as much as this many postings.
constexpr std::size_t kEntriesPerPoint = 500;
/// Postings per DeadlineCheck step.
constexpr std::size_t kEntriesPerStep = 1024;
/// Pruning by bounds is abandoned once it costs this many times as much as reading all postings.
constexpr std::size_t kPruningCostFactorMax = 2;

/// Offers the points of the inverted index to a top-k, one slot range at a time.
class ListSearch {
  public:
    using Best = FilteredTopK<>;
    using QueryLists = index::SparsePostings::QueryLists;
    ListSearch(const SparseVectorColumn& column, const index::SparseQuery& query,
               std::optional<float> threshold, Best& best)
        : column_(column), query_(query), threshold_(threshold), best_(best) {}

    /// Returns how many points were scored.
    std::size_t search(const index::SparsePostings& lists, const QueryLists& query_lists) {
        // With this many postings, scanning all sums is cheaper than tracking the touched slots.
        constexpr std::size_t kSlotsPerEntry = 8;
        const bool is_dense = query_lists.entries * kSlotsPerEntry > lists.end() - lists.begin();
        if (!is_dense || !best_.bounded()) return offer_all(lists, query_lists);
        const auto hits = offer_above_zero(lists, query_lists);
        // If too few points score above zero, those that share a dimension qualify even with a zero
        // or negative product.
        if (threshold_.value_or(-1) >= 0 || best_.least().value_or(0) > 0) return hits;
        return offer_all(lists, query_lists, [](float product) { return !(product > 0); });
    }

  private:
    std::size_t offer_above_zero(const index::SparsePostings& lists,
                                 const QueryLists& query_lists) {
        // This range should hold its proportional share of the best points, and a few times as many
        // points have similar bounds.
        constexpr std::size_t kScoredPerBest = 4;
        const std::size_t slots = lists.end() - lists.begin();
        const std::size_t expected = kScoredPerBest * best_.limit() * slots / lists.end();
        const std::size_t scored_max = query_lists.in_columns / kEntriesPerPoint;
        const bool is_bounded =
            expected < scored_max && lists.bound(query_lists, score_floor(), bounds_);
        std::size_t scored = 0;
        if (is_bounded && offer_by_bounds(kPruningCostFactorMax * scored_max, scored))
            return scored;
        return lists.each_hit_above(positive_floor(), query_lists, scores_,
                                    [&](Slot slot, float product) {
                                        if (!is_bounded || !bounds_.was_taken(slot))
                                            offer(slot, product);
                                        return positive_floor();
                                    });
    }
    /// Returns false if more than `scored_max` points need scoring, as when many scores are equal.
    bool offer_by_bounds(std::size_t scored_max, std::size_t& scored) {
        while (bounds_.take(positive_floor(), slots_)) {
            std::erase_if(slots_, [&](Slot slot) { return !best_.is_eligible(slot); });
            scored += slots_.size();
            if (scored > scored_max) {
                bounds_.undo_take();
                return false;
            }
            for (std::size_t i = 0; i < slots_.size(); ++i) {
                if (i + 1 < slots_.size()) prefetch_data(column_.row(slots_[i + 1]));
                float product = 0;
                if (query_.dot(column_.row(slots_[i]), product) && product > 0)
                    offer(slots_[i], product);
            }
        }
        return true;
    }
    static void prefetch_data(const index::SparseVectorView& row) {
        constexpr std::size_t kPrefetchBytesMax = 512;
        prefetch(row.dimensions.data(), std::min(row.dimensions.size_bytes(), kPrefetchBytesMax));
        prefetch(row.weights.data(), std::min(row.weights.size_bytes(), kPrefetchBytesMax));
    }
    static bool any(float /*product*/) { return true; }
    template <typename Counts = bool (*)(float)>
    std::size_t offer_all(const index::SparsePostings& lists, const QueryLists& query_lists,
                          const Counts& counts = any) {
        std::size_t hits = 0;
        lists.each_hit(query_lists, scores_, [&](Slot slot, float product) {
            ++hits;
            if (counts(product)) offer(slot, product);
        });
        return hits;
    }
    void offer(Slot slot, float product) {
        product = vec::clamp_similarity(product);
        if (!threshold_ || product > *threshold_) best_.offer(slot, product);
    }
    /// Products below the result cannot qualify. It is 0 if every positive product can.
    [[nodiscard]] float score_floor() const {
        return std::max({threshold_.value_or(0), best_.least().value_or(0), 0.0F});
    }
    /// Like score_floor(), but strictly positive.
    [[nodiscard]] float positive_floor() const {
        return std::max(score_floor(), std::numeric_limits<float>::denorm_min());
    }

    const SparseVectorColumn& column_;
    const index::SparseQuery& query_;
    const std::optional<float> threshold_;
    Best& best_;
    index::SparsePostings::Scores scores_;
    index::SparseBounds bounds_;
    std::vector<Slot> slots_;
};

}  // namespace

Result<std::vector<Hit>> search_sparse(ReadContext& read, const model::QueryRequest& request,
                                       const SparseVectorColumn& column,
                                       const model::SparseVector& query) {
    PointFilter filter(read, request.filter);
    FilteredTopK<> best(read, filter, read.clamp_limit(request.limit));
    if (query.indices.empty() || best.limit() == 0) return best.finish();
    const auto threshold = request.score_threshold;
    const index::SparseVectorView row{query.indices, query.values};
    const index::SparseQuery sparse_query(row);
    auto& report = read.report();
    const auto encoded_bytes = (sizeof(std::uint32_t) + sizeof(float)) * query.indices.size();
    const auto count_scored = [&](std::size_t points) {
        report.points_scored += points;
        report.compared_bytes += points * encoded_bytes;
    };
    const auto product_of = [&](Slot slot) -> std::optional<float> {
        float product = 0;
        count_scored(1);
        if (!column.has(slot) || !sparse_query.dot(column.row(slot), product)) return std::nullopt;
        product = vec::clamp_similarity(product);
        return threshold && !(product > *threshold) ? std::nullopt : std::optional(product);
    };
    const auto lists = column.lists();
    std::vector<index::SparsePostings::QueryLists> range_queries;
    std::size_t entries = 0;
    for (const auto& postings : *lists) {
        range_queries.push_back(postings->query_lists(row));
        entries += range_queries.back().entries;
        QD_TRY(read.step(query.indices.size()));
    }
    const bool scans_candidates =
        filter.candidates() && filter.candidate_count() * kEntriesPerPoint < entries;
    report.strategy =
        scans_candidates ? model::ReadStrategy::kFilteredScan : model::ReadStrategy::kInvertedIndex;
    if (scans_candidates) {
        QD_TRY(best.scan(product_of, 1));
        return best.finish();
    }
    ListSearch search(column, sparse_query, threshold, best);
    for (std::size_t i = 0; i < range_queries.size(); ++i) {
        count_scored(search.search(*(*lists)[i], range_queries[i]));
        QD_TRY(read.step(1 + range_queries[i].entries / kEntriesPerStep));
    }
    for (auto slot = lists->empty() ? Slot{0} : lists->back()->end(); slot < read.view().slots();
         ++slot) {
        if (const auto product = product_of(slot)) best.offer(slot, *product);
        QD_TRY(read.step());
    }
    return best.finish();
}

}  // namespace qdrantd::segment
