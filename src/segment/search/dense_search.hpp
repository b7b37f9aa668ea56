// SPDX-License-Identifier: Apache-2.0
// Plans and runs one nearest-neighbour search over dense vectors. Call run() once. It returns
// `limit` hits whenever that many points match, because a graph search that finds fewer falls back
// to a scan.
//
// Thread safety: not thread-safe.
// Ownership: borrows the segment, the view and the request.
// Errors: kTimeout; those of the store.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "segment/query/deadline_check.hpp"
#include "segment/query/point_filter.hpp"
#include "segment/query/query_plan.hpp"
#include "segment/search/dense_query.hpp"
#include "segment/search/pruned_scan.hpp"
#include "segment/search/top_k.hpp"

namespace qdrantd::segment {

class DenseSearch {
  public:
    DenseSearch(const Segment::Impl& segment, const ReadView& view,
                const model::QueryRequest& request, const DenseColumn& column,
                const model::DenseVector& query, Deadline deadline,
                model::ReadReport* report = nullptr);

    /// Returns at most request.limit hits that pass the score threshold, best first.
    Result<std::vector<Hit>> run();
    /// An alternative to run() that ranks by `guide` and ignores the threshold. Returns no hits if
    /// the graph cannot serve the filter, so the caller must scan. REQUIRES: the column has a
    /// graph.
    Result<std::vector<Hit>> run_guided(const index::CustomScorer& guide);
    /// The plan that run() starts with.
    [[nodiscard]] SearchPlan plan() const { return plan_; }

  private:
    [[nodiscard]] SearchPlan make_plan() const;
    /// Whether the search may return the slot, disregarding the filter.
    [[nodiscard]] bool usable(Slot slot) const noexcept {
        return slot < end_ && column_.has(slot) && view_.is_visible(segment_.columns, slot);
    }
    [[nodiscard]] bool passes_threshold(float raw) const noexcept;
    /// Scores the quantized vector if the current pass uses quantization, and else the original.
    [[nodiscard]] float raw(Slot slot) {
        ++cost_.scored;
        if (scorer_ && (is_quantized_pass_ || !rescores_) && slot < indexed_end_)
            return scorer_->raw(slot);
        ++cost_.rows;
        return query_.raw(slot);
    }
    /// Adds the accumulated cost to the report.
    void report_cost();
    /// Runs `score` on the quantized vectors, if configured, and rescores the best hits.
    Result<std::vector<Hit>> best_of(const std::function<Status(TopK&)>& score);
    /// Like best_of(), but with exactly the result of scoring the original vectors.
    Result<std::vector<Hit>> exact_best_of(const std::function<Status(TopK&)>& score);
    /// Scores a slot, or passes it to the pruned scan of exact_best_of().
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
    /// Returns up to `k` hits from the graph, restricted to `among` unless that is null. Returns no
    /// hits if scanning `among` would be cheaper or have better recall. A `guide` replaces the
    /// query.
    [[nodiscard]] Result<std::vector<Hit>> graph_search(std::size_t k,
                                                        const FilterCandidates* among,
                                                        const index::CustomScorer* guide = nullptr);

    Result<std::vector<Hit>> run_scan();
    Result<std::vector<Hit>> run_graph();
    Result<std::vector<Hit>> run_scan_candidates();
    Result<std::vector<Hit>> run_graph_candidates();
    Result<std::vector<Hit>> run_scan_then_check();
    Result<std::vector<Hit>> run_graph_then_check();
    /// Checks the payloads of `hits`, a heap with the best hit first, until `limit_` match or the
    /// threshold is reached. Sets `unfinished` if it stops because `budget` payloads were read.
    Status check_best_first(std::vector<Hit>& hits, std::size_t budget, std::vector<Hit>& matching,
                            bool& unfinished);

    const Segment::Impl& segment_;
    const ReadView& view_;
    const DenseColumn& column_;
    const DenseColumn::Tuning tuning_;
    const std::shared_ptr<VectorGraph> graph_;
    const DenseQuery query_;
    index::ScoringOptions scoring_;
    std::optional<index::QuantizedScorer> scorer_;  // set if quantized vectors are read
    std::optional<PrunedScan> pruned_scan_;         // set while exact_best_of() runs
    bool rescores_ = true;
    bool is_quantized_pass_ = false;
    const HitComparator better_;
    const bool exact_;
    const std::optional<float> threshold_;
    DeadlineCheck deadline_;
    index::SearchCost cost_;
    std::optional<PointFilter> filter_;
    Slot indexed_end_ = 0;  // lower slots are in the graph, and the rest is scanned
    Slot end_ = 0;          // slots from here on are excluded
    std::size_t limit_ = 0;
    std::size_t ef_ = 0;
    SearchPlan plan_ = SearchPlan::kScan;
    bool scanned_ = false;  // by plan, or as the fallback of a graph search
};

}  // namespace qdrantd::segment
