// SPDX-License-Identifier: Apache-2.0
// Merges the facets of several shards.
// Thread safety: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <qdrantd/model/query/query.hpp>

namespace qdrantd::collection {

/// Returns the request to send to each of `shards` shards. A value that is rare in one shard may be
/// frequent overall, so the limit is raised, and an exact facet requests all values.
model::FacetRequest shard_facet_request(model::FacetRequest request, std::size_t shards);

/// Returns the `limit` values with the highest total counts, ordered by count and then by value.
std::vector<model::FacetHit> merge_facets(std::vector<std::vector<model::FacetHit>> parts,
                                          std::uint64_t limit);

}  // namespace qdrantd::collection
