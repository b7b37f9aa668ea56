// SPDX-License-Identifier: Apache-2.0
// Bodies of the older calls: search, recommend, discover, their batches and groups (spec search.md
// §1.2, §2.2, §2.3) into model::Query. Thread safety: free functions. Errors: as decode_common.hpp.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::Query> decode_search(const JsonValue& value);
Result<std::vector<model::Query>> decode_search_batch(const JsonValue& value);
Result<model::GroupsQuery> decode_search_groups(const JsonValue& value);

Result<model::Query> decode_recommend(const JsonValue& value);
Result<std::vector<model::Query>> decode_recommend_batch(const JsonValue& value);
Result<model::GroupsQuery> decode_recommend_groups(const JsonValue& value);

Result<model::Query> decode_discover(const JsonValue& value);
Result<std::vector<model::Query>> decode_discover_batch(const JsonValue& value);

}  // namespace qdrantd::rest
