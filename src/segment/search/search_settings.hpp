// SPDX-License-Identifier: Apache-2.0
// What the searches over dense vectors and over multivectors share: the effort that a request and a
// column's configuration call for, and the filter that a graph search applies.
#pragma once

#include "segment/columns/graph_manager.hpp"
#include "segment/columns/inner_vectors.hpp"
#include "segment/query/read_context.hpp"

namespace qdrantd::segment {

/// Returns the size of the candidate list for `limit` results from a graph of `indexed` points.
/// `calibrated` is the graph's EfCalibration::ef(), which applies unless the request has `hnsw_ef`.
/// Every search and cost estimate derives its effort from this function.
std::size_t search_ef(const model::SearchParams& params, const GraphManager::Tuning& tuning,
                      std::uint64_t limit, Slot indexed,
                      std::optional<std::size_t> calibrated = std::nullopt);

/// The settings of one search. They borrow the request's parameters.
struct SearchSettings {
    SearchSettings(const ReadContext& read, const model::QueryRequest& request,
                   const GraphManager& graphs, model::Distance metric);

    [[nodiscard]] bool passes_threshold(float raw) const noexcept;
    /// How many of the best quantized hits a scan rescores.
    [[nodiscard]] std::size_t rescored_count() const;
    /// Whether `indexed_only` skips unindexed vectors of this size. They correspond to an unindexed
    /// segment in Qdrant, which is skipped only if it is large.
    [[nodiscard]] bool skips_unindexed(std::uint64_t bytes) const {
        return params.indexed_only &&
               bytes > std::max(tuning.indexing_kib, tuning.full_scan_kib) * 1024;
    }

    const model::SearchParams& params;
    const GraphManager::Tuning tuning;
    const model::Distance distance;
    const std::optional<float> threshold;
    const std::size_t limit;
    const bool rescores;  // whether quantized hits are rescored with the original vectors
};

/// Accepts the graph nodes of visible slots below `indexed_end`, and ends the search at the
/// deadline. It borrows all constructor arguments.
class GraphFilter {
  public:
    /// `among` further restricts the slots unless it is null. `inner` maps nodes to slots, and is
    /// null if the nodes are slots.
    GraphFilter(const ReadContext& read, Slot indexed_end, const FilterCandidates* among,
                const InnerVectors* inner = nullptr);
    GraphFilter(const GraphFilter&) = delete;
    GraphFilter& operator=(const GraphFilter&) = delete;

    /// `nodes` is the size of the graph. The result borrows this object.
    [[nodiscard]] index::SlotFilter for_graph(std::size_t nodes) const;

  private:
    static bool accepts_visible(const void* context, Slot slot) noexcept;
    static bool accepts_bit(const void* context, Slot slot) noexcept;
    static bool accepts_candidate(const void* context, Slot slot) noexcept;
    static bool accepts_inner(const void* context, Slot node) noexcept;

    const ReadContext& read_;
    const Slot indexed_end_;
    const FilterCandidates* const among_;
    const InnerVectors* const inner_;
    std::uint64_t candidates_ = 0;
    double selectivity_ = 1;
    const std::uint64_t* bits_ = nullptr;  // replaces among_ where the filter is tested often
};

}  // namespace qdrantd::segment
