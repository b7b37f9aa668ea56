// SPDX-License-Identifier: Apache-2.0
// The points whose sparse vectors have the greatest products with a given one, among those that
// share a dimension with it; always exact. Walks inverted lists, or, where a filter leaves few
// points, compares these one by one. Thread safety: free function. Errors: kTimeout, those of the
// store.
#pragma once

#include <optional>
#include <vector>

#include "segment/search/filtered_top_k.hpp"
#include "segment/columns/sparse_vector_column.hpp"

namespace qdrantd::segment {

/// Best first. `query` is weighted already; `filter` may be null; scores pass when they are larger
/// than `threshold`.
Result<std::vector<FilteredTopK<float>::Entry>> search_sparse(
    const Segment::Impl& segment, const ReadView& view, const SparseVectorColumn& field,
    const model::SparseVector& query, PointFilter* filter, std::size_t limit,
    std::optional<float> threshold, DeadlineCheck& deadline);

}  // namespace qdrantd::segment
