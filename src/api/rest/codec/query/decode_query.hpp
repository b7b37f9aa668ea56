// SPDX-License-Identifier: Apache-2.0
// Decodes the bodies of query, batch and group requests into model::Query. The query service checks
// whether the parts of a query are compatible.
// Errors: as in decode_common.hpp; kBadInput if prefetches are nested too deeply.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

Result<model::Query> decode_query(const JsonValue& value);
Result<std::vector<model::Query>> decode_query_batch(const JsonValue& value);
Result<model::GroupsQuery> decode_query_groups(const JsonValue& value);

}  // namespace qdrantd::rest
