// SPDX-License-Identifier: Apache-2.0
// Exact dot product search over the sparse vectors that share a dimension with the query. It uses
// the inverted index, or scans the candidates if a filter leaves only a few.
#pragma once

#include "segment/columns/sparse_vector_column.hpp"
#include "segment/search/filtered_top_k.hpp"
#include "segment/search/raw_similarity.hpp"

namespace qdrantd::segment {

/// The dot product of a query and the vectors of a column. It is 0 without a shared dimension.
class SparseSimilarity final : public RawSimilarity {
  public:
    SparseSimilarity(model::SparseVector input, const SparseVectorColumn& column)
        : input_(std::move(input)), query_({input_.indices, input_.values}), column_(column) {}
    [[nodiscard]] float of(Slot slot) const noexcept override {
        float product = 0;
        query_.dot(column_.row(slot), product);
        return vec::clamp_similarity(product);
    }

  private:
    const model::SparseVector input_;
    const index::SparseQuery query_;
    const SparseVectorColumn& column_;
};

/// Returns the points that score above the request's threshold, best first. `query` must already
/// have its IDF weights.
Result<std::vector<Hit>> search_sparse(ReadContext& read, const model::QueryRequest& request,
                                       const SparseVectorColumn& column,
                                       const model::SparseVector& query);

}  // namespace qdrantd::segment
