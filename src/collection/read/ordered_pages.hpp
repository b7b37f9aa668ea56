// SPDX-License-Identifier: Apache-2.0
// One page of a scroll by the values of a field from those of many shards (spec data.md §3.5).
// Thread safety: pure function.
#pragma once

#include <cstdint>
#include <vector>

#include <qdrantd/model/query/query.hpp>

namespace qdrantd::collection {

/// The first `limit` by value, then by id; backwards where `descending`. A point comes as often as
/// it has values. There is no next page: who goes on begins at the last value.
model::ScrollPage merge_ordered_pages(std::vector<model::ScrollPage> pages, bool descending,
                                      std::uint64_t limit);

}  // namespace qdrantd::collection
