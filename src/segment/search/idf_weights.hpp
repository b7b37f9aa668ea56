// SPDX-License-Identifier: Apache-2.0
// Weights the dimensions of a sparse query by inverse document frequency. Create one object per
// request, over all points that have the vector or over those that match the IDF corpus filter,
// then call weigh() for every query vector.
// Ownership: borrows the column.
#pragma once

#include <optional>
#include <vector>

#include "segment/columns/sparse_vector_column.hpp"
#include "segment/query/point_filter.hpp"

namespace qdrantd::segment {

class IdfWeights {
  public:
    /// Uses the statistics of `request` if it has any, and then borrows them.
    static Result<IdfWeights> of(ReadContext& read, const SparseVectorColumn& column,
                                 const model::QueryRequest& request);
    /// Returns the query unchanged if the vector has no `idf` modifier.
    [[nodiscard]] model::SparseVector weigh(model::SparseVector query) const;
    /// Returns the statistics from which the weights of these dimensions are computed.
    [[nodiscard]] model::TermStatistics statistics(std::vector<std::uint32_t> dimensions) const;

  private:
    explicit IdfWeights(const SparseVectorColumn& column)
        : column_(&column), points_(column.live()) {}

    [[nodiscard]] std::uint64_t frequency_of(std::uint32_t dimension) const;

    const SparseVectorColumn* column_;
    const model::TermStatistics* request_statistics_ = nullptr;
    std::uint64_t points_;                          // the number of points that have the vector
    std::optional<index::DimensionCounts> corpus_;  // unset if the corpus is all points
};

}  // namespace qdrantd::segment
