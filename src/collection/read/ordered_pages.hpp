// SPDX-License-Identifier: Apache-2.0
// Merges the pages that several shards return for a scroll with `order_by`.
// Thread safety: pure function.
#pragma once

#include <cstdint>
#include <vector>

#include <qdrantd/model/query/query.hpp>

namespace qdrantd::collection {

/// Returns the first `limit` points by value and then by id, in reverse if `descending` is set. A
/// point occurs once for each of its values. There is no next offset: a client continues from the
/// last value.
model::ScrollPage merge_ordered_pages(std::vector<model::ScrollPage> pages, bool descending,
                                      std::uint64_t limit);

}  // namespace qdrantd::collection
