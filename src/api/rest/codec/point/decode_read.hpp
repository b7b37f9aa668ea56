// SPDX-License-Identifier: Apache-2.0
// Bodies of retrieve, scroll, count, facet and distance matrices (spec data.md §3.4-3.6, search.md
// §6.2). Thread safety: free functions. Errors: as decode_common.hpp.
#pragma once

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::RetrieveRequest> decode_retrieve(const JsonValue& value);
Result<model::ScrollRequest> decode_scroll(const JsonValue& value);
Result<model::CountRequest> decode_count(const JsonValue& value);
Result<model::FacetRequest> decode_facet(const JsonValue& value);
Result<model::MatrixRequest> decode_matrix(const JsonValue& value);

/// A path, or an object that says more.
Result<model::OrderBy> decode_order_by(const JsonValue& value);

}  // namespace qdrantd::rest
