// SPDX-License-Identifier: Apache-2.0
// Decodes the options that all query bodies share.
// Errors: as in decode_common.hpp.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

Status read_search_params(const JsonValue& value, model::SearchParams& params);
Result<model::LookupFrom> decode_lookup_from(const JsonValue& value);
/// Decodes the fields of a request that groups its results, except for those of the inner query.
Status read_grouping(const JsonValue& request, model::Presence group_size,
                     model::GroupsQuery& groups);
/// Returns the `searches` of a batch, an array of permitted size.
Result<JsonValue> searches_of(const JsonValue& batch);

}  // namespace qdrantd::rest
