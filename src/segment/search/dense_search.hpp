// SPDX-License-Identifier: Apache-2.0
// Plans and runs one nearest-neighbour search over dense vectors. Call run() once. It returns
// `limit` hits whenever that many points match, because a graph search that finds fewer falls back
// to a scan. If the column has a disk-resident index, that index takes the place of the graph.
// The search borrows all constructor arguments.
#pragma once

#include <qdrantd/vector/disk_prefetcher.hpp>

#include "segment/columns/dense_column.hpp"
#include "segment/query/query_plan.hpp"
#include "segment/search/filtered_top_k.hpp"
#include "segment/search/pruned_scan.hpp"
#include "segment/search/search_settings.hpp"
#include "segment/tenants/tenant_search.hpp"

namespace qdrantd::segment {

class DenseSearch {
  public:
    DenseSearch(ReadContext& read, const model::QueryRequest& request, const DenseColumn& column,
                const model::DenseVector& query);

    /// Returns at most request.limit hits that pass the score threshold, best first.
    Result<std::vector<Hit>> run();
    /// An alternative to run() that ranks by `guide` and ignores the threshold. Returns no hits if
    /// the graph cannot serve the filter, so the caller must scan. REQUIRES: the column has a
    /// graph.
    Result<std::vector<Hit>> run_guided(const index::CustomScorer& guide);
    /// The plan that run() starts with.
    [[nodiscard]] SearchPlan plan() const { return plan_; }

  private:
    /// Sets `ef_` and `plan_` for a graph that covers `indexed` slots or nodes, of which `live` are
    /// live and `candidates` may match the filter.
    void make_plan(const VectorGraph* graph, const EfCalibration& calibration, Slot indexed,
                   std::uint64_t live, std::uint64_t candidates);
    /// The same for the disk-resident index.
    void make_disk_plan(std::uint64_t live);
    [[nodiscard]] PlanInputs plan_inputs(std::uint64_t live, std::uint64_t candidates) const;
    /// Sets `indexed_end_`, and keeps either `graph_` or `disk_`, whichever covers more slots.
    void choose_index();
    /// Returns false unless the filter requires a tenant whose graph is cheaper than a scan.
    bool plan_tenant_search(const model::QueryRequest& request);
    [[nodiscard]] TopK top(std::size_t k) const {
        return TopK(k, HitComparator(read_.columns(), settings_.distance));
    }
    /// Whether the search may return the slot, disregarding the filter.
    [[nodiscard]] bool usable(Slot slot) const noexcept {
        return slot < end_ && column_.has(slot) && read_.is_visible(slot);
    }
    /// Scores the quantized vector if the current pass uses quantization, and else the original.
    [[nodiscard]] float raw(Slot slot) {
        ++cost_.scored;
        if (scorer_ && (is_quantized_pass_ || !settings_.rescores) && slot < indexed_end_)
            return scorer_->raw(slot);
        ++cost_.rows;
        return similarity_.of(slot);
    }
    /// Scores a slot, or passes it to the pruned scan of run_exact_scan().
    void consider(Slot slot, TopK& best) {
        if (pruned_scan_ && slot < indexed_end_) {
            pruned_scan_->add(slot);
            ++cost_.scored;
        } else {
            best.insert({slot, raw(slot)});
        }
    }
    /// Considers the filter's candidates from slot `from` on, or all slots if it has none.
    Status scan(Slot from, TopK& best) {
        const auto* among = filter_.candidates();
        return among != nullptr ? scan_slots(among->slots, from, best) : scan_all(from, best);
    }
    /// Considers the slots that graph_search() cannot return.
    Status scan_unindexed(TopK& best) {
        return tenant_ ? scan_slots(tenant_->unindexed(), 0, best) : scan(indexed_end_, best);
    }
    Status scan_all(Slot from, TopK& best);
    Status scan_slots(const Roaring& slots, Slot from, TopK& best);
    /// Returns up to `k` hits from the graph, restricted to `among` unless that is null. Returns no
    /// hits if scanning `among` would be cheaper or have better recall. A `guide` replaces the
    /// query. A tenant's graph is always restricted to the filter's candidates.
    [[nodiscard]] Result<std::vector<Hit>> graph_search(std::size_t k,
                                                        const FilterCandidates* among,
                                                        const index::CustomScorer* guide = nullptr);

    /// After a read error, returns no hits and leaves all slots to scan_unindexed().
    std::vector<Hit> disk_search(std::size_t k, const FilterCandidates* among);
    /// Starts to read the vectors of a batch of candidates from disk in parallel.
    void prefetch(const vec::DiskPrefetcher& prefetcher, std::span<const Slot> slots) const;

    /// Scans the quantized vectors, if configured, and rescores the best hits.
    Result<std::vector<Hit>> run_scan();
    /// Has exactly the result of scoring the original vectors.
    Result<std::vector<Hit>> run_exact_scan();
    Result<std::vector<Hit>> run_graph();
    Result<std::vector<Hit>> run_scan_then_check();
    Result<std::vector<Hit>> run_graph_then_check();
    void drop_below_threshold(std::vector<Hit>& hits) const;
    /// Adds the accumulated cost to the report.
    void report_cost();

    ReadContext& read_;
    const DenseColumn& column_;
    const SearchSettings settings_;
    std::shared_ptr<VectorGraph> graph_;
    std::optional<index::IvfReader> disk_;
    const model::DenseVector& query_;
    const DenseSimilarity similarity_;
    PointFilter filter_;
    index::ScoringOptions scoring_;
    std::optional<index::QuantizedScorer> scorer_;  // set if quantized vectors are read
    std::optional<PrunedScan> pruned_scan_;         // set while run_exact_scan() runs
    std::optional<TenantSearch> tenant_;            // set if the plan searches a tenant's graph
    bool is_quantized_pass_ = false;
    index::IvfSearchCost cost_;
    Slot indexed_end_ = 0;  // lower slots are in the graph, and the rest is scanned
    Slot end_ = 0;          // slots from here on are excluded
    std::size_t ef_ = 0;
    SearchPlan plan_ = SearchPlan::kScan;
    bool scanned_ = false;  // by plan, or as the fallback of a graph search
};

}  // namespace qdrantd::segment
