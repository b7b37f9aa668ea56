// SPDX-License-Identifier: Apache-2.0
// Results of groups, distance matrices and facets as JSON text, appended to one string (spec
// search.md §1.1). Thread safety: free functions.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::rest {

/// Frees the groups one by one, as append_scored_points() does.
void append_groups(std::string& out, std::vector<model::PointGroup> groups);
/// Each distance with the ids of both points.
void append_matrix_pairs(std::string& out, const model::DistanceMatrix& matrix);
/// The distances as a sparse matrix by coordinates.
void append_matrix_offsets(std::string& out, const model::DistanceMatrix& matrix);
void append_facet_hits(std::string& out, const std::vector<model::FacetHit>& hits);

}  // namespace qdrantd::rest
