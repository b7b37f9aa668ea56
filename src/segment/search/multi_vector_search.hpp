// SPDX-License-Identifier: Apache-2.0
// Runs one nearest-neighbour search over multivectors. In large segments, the graph of inner
// vectors nominates the points that are nearest to each query vector. They are scored most
// promising first, where a missing similarity is imputed from the last hit (as in XTR; Lee et al.,
// 2023). The graph searches widen until no other point can be better or the result stops changing.
// Otherwise all points that match the filter are scanned. Quantization works as for single vectors.
//
// Call run() once. It returns `limit` hits whenever that many points match.
// Ownership: borrows all constructor arguments.
#pragma once

#include "segment/columns/multi_vector_column.hpp"
#include "segment/search/filtered_top_k.hpp"
#include "segment/search/search_settings.hpp"

namespace qdrantd::segment {

/// MaxSim over quantized inner vectors.
class QuantizedMaxSim {
  public:
    /// Returns nullopt if the index has no quantized vectors.
    static std::optional<QuantizedMaxSim> make(const model::MultiVector& query,
                                               const index::HnswIndex& index,
                                               const InnerVectors& inner);
    /// REQUIRES: the slot was already indexed when make() was called.
    [[nodiscard]] float of(Slot slot) const noexcept;

  private:
    explicit QuantizedMaxSim(const InnerVectors& inner) : inner_(&inner) {}
    const InnerVectors* inner_;
    std::vector<index::QuantizedScorer> query_;
};

class MultiVectorSearch {
  public:
    using Found = Result<std::vector<Hit>>;

    MultiVectorSearch(ReadContext& read, const model::QueryRequest& request,
                      const MultiVectorColumn& column, const model::MultiVector& query);

    /// Returns the raw similarities that pass the score threshold, best first.
    Found run();

  private:
    /// The combined result of the graph searches for all query vectors.
    struct GraphCandidates {
        /// Each point's advantage over a point that no search returned, in descending order.
        std::vector<Hit> points;
        /// An upper bound on the similarity of a point that no search returned.
        float bound = 0;
        /// The filter is too selective for the graph, so scanning its candidates is better.
        bool abandoned_graph = false;
    };
    [[nodiscard]] bool prefers_graph() const;
    /// Scores the quantized vectors if the current pass uses quantization, and else the originals.
    [[nodiscard]] float raw(Slot slot) const noexcept;
    /// Runs `offer` on the quantized vectors, if there are any, and rescores the best hits.
    template <typename Offer>
    Found best_of(const Offer& offer);
    Found scan();
    Found graph_search();
    /// Searches the graph for the `width` nearest inner vectors of each query vector.
    Status find_graph_candidates(std::size_t width, const index::SlotFilter& filter,
                                 GraphCandidates& nominated);
    /// Returns the scored points that the graph nominated.
    Found candidates();

    ReadContext& read_;
    const MultiVectorColumn& column_;
    const model::MultiVector& query_;
    PointFilter filter_;
    const SearchSettings settings_;
    const std::shared_ptr<VectorGraph> graph_;
    const MaxSim similarity_;
    const std::uint64_t point_bytes_;  // the average size of one multivector
    Slot indexed_end_ = 0;             // lower slots are in the graph, and the rest is scanned
    Slot end_ = 0;                     // slots from here on are excluded
    std::optional<QuantizedMaxSim> quantized_;  // valid for slots below indexed_end_
    bool is_quantized_pass_ = false;
    std::size_t ef_ = 0;
    bool uses_graph_ = false;
    bool abandoned_graph_ = false;  // a graph search gave up, so its results are incomplete
};

}  // namespace qdrantd::segment
