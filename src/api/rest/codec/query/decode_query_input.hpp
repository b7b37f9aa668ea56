// SPDX-License-Identifier: Apache-2.0
// Decodes the `query` field of a query stage: a vector in any form, a point id, or an object that
// names the kind of query.
// Thread safety: all functions are stateless.
// Errors: as in decode_common.hpp.
#pragma once

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::QueryInput> decode_query_input(const JsonValue& value);
/// Accepts a vector, the id of a stored point, or an inference object.
Result<model::VectorInput> decode_vector_input(const JsonValue& value);
/// Returns the default strategy if `value` is null.
Result<model::RecommendInput::Strategy> decode_strategy(const JsonValue* value);

}  // namespace qdrantd::rest
