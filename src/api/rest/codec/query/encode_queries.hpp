// SPDX-License-Identifier: Apache-2.0
// Encodes groups, distance matrices and facets as JSON.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

/// Frees each group after encoding it, like append_scored_points().
void append_groups(JsonWriter& out, std::vector<model::PointGroup> groups);
/// Appends each distance with the ids of its two points.
void append_matrix_pairs(JsonWriter& out, const model::DistanceMatrix& matrix);
/// Appends the distances as a sparse matrix in coordinate format.
void append_matrix_offsets(JsonWriter& out, const model::DistanceMatrix& matrix);
void append_facet_hits(JsonWriter& out, const std::vector<model::FacetHit>& hits);

}  // namespace qdrantd::rest
