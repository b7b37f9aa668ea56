// SPDX-License-Identifier: Apache-2.0
// What a stage of a query looks for (spec search.md §1.2, §2; new-in-1.20.md §3.2): a vector in any
// form, an id, or a query with its own key. Thread safety: free functions. Errors: as
// decode_common.hpp.
#pragma once

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::QueryInput> decode_query_input(const JsonValue& value);
/// Vector, id of a stored point, or what a model makes a vector from.
Result<model::VectorInput> decode_vector_input(const JsonValue& value);
/// The default where it is not given.
Result<model::RecommendInput::Strategy> decode_strategy(const JsonValue* value);

}  // namespace qdrantd::rest
