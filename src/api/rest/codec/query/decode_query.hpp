// SPDX-License-Identifier: Apache-2.0
// Bodies of query, its batches and its groups (spec search.md §1.2) into model::Query.
// Thread safety: free functions. Errors: as decode_common.hpp; kBadInput for prefetches that nest
// too deep. Whether the parts of a query go together is judged behind the facade.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::Query> decode_query(const JsonValue& value);
Result<std::vector<model::Query>> decode_query_batch(const JsonValue& value);
Result<model::GroupsQuery> decode_query_groups(const JsonValue& value);

}  // namespace qdrantd::rest
