// SPDX-License-Identifier: Apache-2.0
#include "segment/search/example_search.hpp"

#include <algorithm>
#include <cfloat>
#include <unordered_map>

#include "segment/search/dense_search.hpp"
#include "segment/search/query_vector.hpp"

namespace qdrantd::segment {
namespace {

// The minimum number of points to fetch per anchor and in the guided search.
constexpr std::size_t kNeighboursMin = 64;
constexpr std::size_t kGuidedPointsMin = 256;
// A scan is cheaper than finding and scoring more than this fraction of all points.
constexpr std::size_t kPointsPerNeighbour = 8;

std::vector<const model::VectorValue*> anchors_of(const model::Ranking& ranking) {
    std::vector<const model::VectorValue*> anchors;
    const auto* examples = std::get_if<model::ExampleScore>(&ranking);
    if (examples != nullptr && !examples->sum) {
        for (const auto& example : examples->positive)
            anchors.push_back(&example);
    }
    const auto* context = std::get_if<model::ContextScore>(&ranking);
    if (context != nullptr && context->target) anchors.push_back(&*context->target);
    return anchors;
}

class ExampleSearch {
  public:
    using Found = Result<std::optional<std::vector<Hit>>>;

    ExampleSearch(ReadContext& read, const model::QueryRequest& request, const DenseColumn& column,
                  const RankingScore& score)
        : read_(read),
          column_(column),
          score_(score),
          limit_(read.clamp_limit(request.limit)),
          threshold_(request.score_threshold) {
        nearest_.filter = request.filter;
        nearest_.params = request.params;
        // The bound on farther points needs exact similarities.
        nearest_.params.rescore = true;
    }

    Found run(const std::vector<model::DenseVector>& anchors) {
        const std::size_t width = std::max(2 * limit_, kNeighboursMin);
        if (width * anchors.size() * kPointsPerNeighbour > column_.live()) return scan_instead();
        QD_ASSIGN(const auto bound, add_neighbours(anchors, width));
        if (!bound) return scan_instead();
        QD_ASSIGN(auto from_neighbours, best_above(*bound));
        if (from_neighbours) return from_neighbours;

        auto guide = make_guide(score_, read_);
        for (const auto& entry : scores_)
            guide.seeds.push_back(entry.first);
        nearest_.limit = std::max(4 * limit_, kGuidedPointsMin);
        QD_ASSIGN(const auto hits, search_near(anchors.front()).run_guided(guide));
        QD_TRY(read_.check_now());
        if (hits.empty()) return scan_instead();
        QD_TRY(add_points(hits));
        return best_above(score_.upper_bound(hits.back().raw));
    }

  private:
    static Found scan_instead() { return std::optional<std::vector<Hit>>(); }

    DenseSearch search_near(const model::DenseVector& anchor) const {
        return {read_, nearest_, column_, anchor};
    }

    /// Returns an upper bound on the score of all other points, or nullopt if the graph is
    /// unusable.
    Result<std::optional<float>> add_neighbours(const std::vector<model::DenseVector>& anchors,
                                                std::size_t width) {
        nearest_.limit = width;
        float bound = -FLT_MAX;
        for (const auto& anchor : anchors) {
            auto search = search_near(anchor);
            const auto plan = search.plan();
            if (plan != SearchPlan::kGraph && plan != SearchPlan::kGraphCandidates &&
                plan != SearchPlan::kGraphThenCheck)
                return std::optional<float>();
            QD_ASSIGN(const auto hits, search.run());
            // A filter that made one search scan would do so for each anchor.
            const auto strategy = read_.report().strategy;
            if (hits.size() < width || strategy == model::ReadStrategy::kScan ||
                strategy == model::ReadStrategy::kFilteredScan)
                return std::optional<float>();
            QD_TRY(add_points(hits));
            bound = std::max(bound, score_.upper_bound(hits.back().raw));
        }
        return std::optional(bound);
    }

    Status add_points(const std::vector<Hit>& hits) {
        for (const auto& hit : hits) {
            const auto [entry, is_new] = scores_.try_emplace(hit.slot);
            if (!is_new) continue;
            entry->second = score_.of(hit.slot);
            ++read_.report().points_scored;
            QD_TRY(read_.step(score_.cost()));
        }
        return {};
    }

    /// The best points so far, or nothing if a point that scores `bound` would be among them.
    Found best_above(float bound) const {
        TopK best(limit_, HitComparator(read_.columns()));
        for (const auto& [slot, point_score] : scores_) {
            if (!threshold_ || point_score > *threshold_) best.insert({slot, point_score});
        }
        const bool is_full = best.full() && best.worst().raw >= bound;
        if (!is_full && !(threshold_ && *threshold_ >= bound)) return scan_instead();
        return std::optional(best.release());
    }

    ReadContext& read_;
    const DenseColumn& column_;
    const RankingScore& score_;
    const std::size_t limit_;
    const std::optional<float> threshold_;
    model::QueryRequest nearest_;
    std::unordered_map<Slot, float> scores_;
};

}  // namespace

index::CustomScorer make_guide(const RankingScore& score, DeadlineCheck& deadline) {
    const std::size_t cost = score.cost();
    const auto score_slot = [&score, &deadline, cost, timed_out = false](Slot slot) mutable {
        timed_out = timed_out || !deadline.step(cost).ok();
        return timed_out ? -FLT_MAX : score.guide(slot);
    };
    return {score_slot, {}, cost};
}

Result<std::optional<std::vector<Hit>>> search_by_examples(ReadContext& read,
                                                           const model::QueryRequest& request,
                                                           const DenseColumn& column,
                                                           const RankingScore& score) {
    const auto anchor_values = anchors_of(request.ranking);
    if (anchor_values.empty() || read.clamp_limit(request.limit) == 0 || request.params.exact)
        return std::optional<std::vector<Hit>>();
    std::vector<model::DenseVector> anchors;
    for (const auto* value : anchor_values) {
        QD_ASSIGN(auto anchor, to_dense_query(*value, column.dimension()));
        anchors.push_back(std::move(anchor));
    }
    return ExampleSearch(read, request, column, score).run(anchors);
}

}  // namespace qdrantd::segment
