// SPDX-License-Identifier: Apache-2.0
// Decodes the legacy search, recommend and discover bodies, with their batch and group forms, into
// model::Query.
// Errors: as in decode_common.hpp.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/codec/json.hpp"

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
