// SPDX-License-Identifier: Apache-2.0
// Exact dot product search over the sparse vectors that share a dimension with the query. It uses
// the inverted index, or scans the candidates if a filter leaves only a few.
// Thread safety: free function.
// Errors: kTimeout; those of the store.
#pragma once

#include <optional>
#include <vector>

#include "segment/columns/sparse_vector_column.hpp"
#include "segment/search/filtered_top_k.hpp"

namespace qdrantd::segment {

/// Returns the points that score above `threshold`, best first. `query` must already have its IDF
/// weights. `filter` may be null.
Result<std::vector<FilteredTopK<float>::Entry>> search_sparse(
    const Segment::Impl& segment, const ReadView& view, const SparseVectorColumn& column,
    const model::SparseVector& query, PointFilter* filter, std::size_t limit,
    std::optional<float> threshold, DeadlineCheck& deadline);

}  // namespace qdrantd::segment
