// SPDX-License-Identifier: Apache-2.0
// One search for the multivectors nearest to a given one. In large segments the graph of the inner
// rows says which points to compare: those that have the rows nearest to each given row, most
// promising first, where a point without a row among them counts as if it had the last (after XTR:
// Lee and others, 2023). Walks grow wider until no other point can be better, or the answer stays
// the same. Elsewhere all points that the filter leaves are compared. Codes, where they are asked
// for, stand for the rows as they do for single vectors.
// How to use: construct, then run() once. Guarantees `limit` hits whenever that many points match.
// Thread safety: none; one per search. Ownership: borrows all it is given. Errors: kTimeout, those
// of the store.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "segment/search/filtered_top_k.hpp"
#include "segment/columns/multi_vector_column.hpp"

namespace qdrantd::segment {

/// As MaxSim, by the codes of the stored rows.
class QuantizedMaxSim {
  public:
    /// Nothing where rows have no codes.
    static std::optional<QuantizedMaxSim> make(const model::MultiVector& given,
                                           const index::HnswIndex& index, const InnerVectors& inner);
    /// REQUIRES: the slot lies below a floor that was read before make().
    [[nodiscard]] float of(Slot slot) const noexcept;

  private:
    explicit QuantizedMaxSim(const InnerVectors& inner) : inner_(&inner) {}
    const InnerVectors* inner_;
    std::vector<index::QuantizedScorer> given_;
};

class MultiVectorSearch {
  public:
    using Best = FilteredTopK<float>;
    using Found = Result<std::vector<Best::Entry>>;

    /// `filter` may be null.
    MultiVectorSearch(const Segment::Impl& segment, const ReadView& view,
                const model::QueryRequest& request, const MultiVectorColumn& field,
                const model::MultiVector& given, PointFilter* filter, std::size_t limit,
                DeadlineCheck& deadline);

    /// Raw similarities, best first; past the score threshold none.
    Found run();

  private:
    /// What walks for all given rows came by.
    struct GraphCandidates {
        /// How much closer points are than one of which no row was met; the most first.
        std::vector<Best::Entry> points;
        /// The most that such a one can have.
        float bound = 0;
        /// The filter rejects what lies near, or leaves little: better compare all that it leaves.
        bool abandoned_graph = false;
    };
    [[nodiscard]] bool prefers_graph() const;
    [[nodiscard]] bool passes_threshold(float raw) const noexcept;
    [[nodiscard]] Best best(PointFilter* filter, std::size_t limit) const;
    /// By codes where they are to be read.
    [[nodiscard]] float raw(Slot slot) const noexcept;
    /// Runs `offer` over many points: by codes first, then by the rows of the best.
    template <typename Offer>
    Found best_of(const Offer& offer);
    Found scan();
    Found graph_search();
    /// Walks that keep `width` rows for each given one.
    Status find_graph_candidates(std::size_t width, const index::SlotFilter& filter, GraphCandidates& near);
    /// The points of the graph that were worth comparing.
    Found candidates();

    const Segment::Impl& segment_;
    const ReadView& view_;
    const MultiVectorColumn& field_;
    const model::MultiVector& given_;
    PointFilter* const filter_;
    const std::size_t limit_;
    DeadlineCheck& deadline_;
    const GraphManager::Tuning tuning_;
    const std::shared_ptr<VectorGraph> graph_;
    const std::optional<float> threshold_;
    const bool exact_;
    const bool ignore_quantization_;
    const std::optional<double> oversampling_;
    const MaxSim similarity_;
    const std::uint64_t point_bytes_;   // of one, on average
    Slot indexed_end_ = 0;                    // the graph has the points below, the rest is scanned
    Slot end_ = 0;                      // points from here on are left out
    std::optional<QuantizedMaxSim> codes_;  // of points below the floor
    bool rescores_ = true;
    bool is_quantized_pass_ = false;
    std::size_t ef_ = 0;
    bool uses_graph_ = false;
    bool abandoned_graph_ = false;  // a walk, whatever it had found
};

}  // namespace qdrantd::segment
