// SPDX-License-Identifier: Apache-2.0
// Decodes the bodies of retrieve, scroll, count, facet and distance matrix requests.
// Errors: as in decode_common.hpp.
#pragma once

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

Result<model::RetrieveRequest> decode_retrieve(const JsonValue& value);
Result<model::ScrollRequest> decode_scroll(const JsonValue& value);
Result<model::CountRequest> decode_count(const JsonValue& value);
Result<model::FacetRequest> decode_facet(const JsonValue& value);
Result<model::MatrixRequest> decode_matrix(const JsonValue& value);

/// Accepts a path, or an object with `key`, `direction` and `start_from`.
Result<model::OrderBy> decode_order_by(const JsonValue& value);

}  // namespace qdrantd::rest
