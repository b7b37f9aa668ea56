// SPDX-License-Identifier: Apache-2.0
// One facet from those of many shards (spec data.md §3.6). Thread safety: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <qdrantd/model/query/query.hpp>

namespace qdrantd::collection {

/// What each of `shards` shards is asked for. A value that is rare in one may be frequent in all:
/// for an exact answer they name all of theirs.
model::FacetRequest shard_facet_request(model::FacetRequest request, std::size_t shards);

/// The `limit` values with the largest sums: by sum, then by value.
std::vector<model::FacetHit> merge_facets(std::vector<std::vector<model::FacetHit>> parts,
                                          std::uint64_t limit);

}  // namespace qdrantd::collection
