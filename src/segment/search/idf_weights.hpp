// SPDX-License-Identifier: Apache-2.0
// How much the dimensions of a sparse query count: the rarer among the points, the more (spec
// search.md §3.3). How to use: make one for a request, from all points that have the vector or from
// those that a filter matches; then weigh() every vector of the request. Thread safety: const
// methods from any thread. Ownership: borrows the column. Errors: kTimeout, those of the store.
#pragma once

#include <optional>
#include <vector>

#include "segment/query/point_filter.hpp"
#include "segment/columns/sparse_vector_column.hpp"

namespace qdrantd::segment {

class IdfWeights {
  public:
    /// Uses the statistics of `request` if it has any, and then borrows them.
    static Result<IdfWeights> of(const Segment::Impl& segment, const ReadView& view,
                                 const SparseVectorColumn& field, const model::QueryRequest& request,
                                 DeadlineCheck& deadline);
    /// As it is where the name does not ask for weights.
    [[nodiscard]] model::SparseVector weigh(model::SparseVector query) const;
    /// What the weights of these dimensions are computed from.
    [[nodiscard]] model::TermStatistics statistics(std::vector<std::uint32_t> dimensions) const;

  private:
    explicit IdfWeights(const SparseVectorColumn& field) : field_(&field), points_(field.live()) {}

    [[nodiscard]] std::uint64_t frequency_of(std::uint32_t dimension) const;

    const SparseVectorColumn* field_;
    const model::TermStatistics* given_ = nullptr;
    std::uint64_t points_;                          // that have the vector
    std::optional<index::DimensionCounts> corpus_;  // none: all points
};

}  // namespace qdrantd::segment
