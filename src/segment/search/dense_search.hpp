// SPDX-License-Identifier: Apache-2.0
// One search for the nearest points, from plan to hits.
// How to use: construct, then run() once. Guarantees `limit` hits whenever that many points match:
// a walk of the graph that finds fewer is followed by a scan. Thread safety: none; one per search.
// Ownership: borrows the segment, the view and the request. Errors: kBadInput for a vector that
// does not fit, kTimeout, those of the store.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "segment/search/pruned_scan.hpp"
#include "segment/query/deadline_check.hpp"
#include "segment/query/point_filter.hpp"
#include "segment/query/query_plan.hpp"
#include "segment/search/dense_query.hpp"
#include "segment/search/top_k.hpp"

namespace qdrantd::segment {

class DenseSearch {
  public:
    DenseSearch(const Segment::Impl& segment, const ReadView& view,
                  const model::QueryRequest& request, const DenseColumn& field,
                  const model::DenseVector& query, Deadline deadline,
                  model::ReadReport* report = nullptr);

    /// Best first, at most request.limit, past the score threshold none.
    Result<std::vector<Hit>> run();
    /// In place of run(): the best points by the score of `guide`, without the threshold. Empty
    /// if the graph does not serve this filter, so that the caller must scan. REQUIRES: a graph.
    Result<std::vector<Hit>> run_guided(const index::CustomScorer& guide);
    /// What run() starts with.
    [[nodiscard]] SearchPlan plan() const { return plan_; }

  private:
    [[nodiscard]] SearchPlan make_plan() const;
    /// Is the slot one that this search may return, filter aside?
    [[nodiscard]] bool usable(Slot slot) const noexcept {
        return slot < end_ && field_.has(slot) && view_.is_visible(segment_.columns, slot);
    }
    [[nodiscard]] bool passes_threshold(float raw) const noexcept;
    /// By codes where they are to be read.
    [[nodiscard]] float raw(Slot slot) {
        ++cost_.scored;
        if (scorer_ && (is_quantized_pass_ || !rescores_) && slot < indexed_end_) return scorer_->raw(slot);
        ++cost_.rows;
        return query_.raw(slot);
    }
    /// Adds what was scored to the report.
    void report_cost();
    /// Runs `score` over many slots: by codes first, then by the rows of the best.
    Result<std::vector<Hit>> best_of(const std::function<Status(TopK&)>& score);
    /// The same with an answer as by the rows alone.
    Result<std::vector<Hit>> exact_best_of(const std::function<Status(TopK&)>& score);
    /// Scores a slot, or leaves it to the codes of exact_best_of().
    void consider(Slot slot, TopK& best) {
        if (pruned_scan_ && slot < indexed_end_) {
            pruned_scan_->add(slot);
            ++cost_.scored;
        } else {
            best.push({slot, raw(slot)});
        }
    }

    Status scan(Slot from, TopK& best);
    Status scan_candidates(Slot from, TopK& best);
    /// Up to `k` hits of the graph, of `among` unless it is null. None where scoring those one by
    /// one is cheaper, or finds more. kTimeout when the deadline ended it. A `guide` replaces the
    /// query.
    [[nodiscard]] Result<std::vector<Hit>> graph_search(std::size_t k, const FilterCandidates* among,
                                                const index::CustomScorer* guide = nullptr);

    Result<std::vector<Hit>> run_scan();
    Result<std::vector<Hit>> run_graph();
    Result<std::vector<Hit>> run_scan_candidates();
    Result<std::vector<Hit>> run_graph_candidates();
    Result<std::vector<Hit>> run_scan_then_check();
    Result<std::vector<Hit>> run_graph_then_check();
    /// Checks `hits`, a heap with the best in front, until `limit_` match, the threshold ends it,
    /// or `budget` payloads were read; then `unfinished`.
    Status check_best_first(std::vector<Hit>& hits, std::size_t budget, std::vector<Hit>& matching,
                            bool& unfinished);

    const Segment::Impl& segment_;
    const ReadView& view_;
    const DenseColumn& field_;
    const DenseColumn::Tuning tuning_;
    const std::shared_ptr<VectorGraph> graph_;
    const DenseQuery query_;
    index::ScoringOptions scoring_;
    std::optional<index::QuantizedScorer> scorer_;  // of quantized vectors
    std::optional<PrunedScan> pruned_scan_;       // while exact_best_of() runs
    bool rescores_ = true;
    bool is_quantized_pass_ = false;
    const HitComparator better_;
    const bool exact_;
    const std::optional<float> threshold_;
    DeadlineCheck deadline_;
    index::SearchCost cost_;
    std::optional<PointFilter> filter_;
    Slot indexed_end_ = 0;  // the graph is asked for slots below, the rest is scanned
    Slot end_ = 0;    // slots from here on are left out
    std::size_t limit_ = 0;
    std::size_t ef_ = 0;
    SearchPlan plan_ = SearchPlan::kScan;
    bool scanned_ = false;  // by the plan, or since a walk found too little
};

}  // namespace qdrantd::segment
