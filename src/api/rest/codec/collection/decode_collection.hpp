// SPDX-License-Identifier: Apache-2.0
// Decodes the bodies of collection, alias and payload index requests.
// Thread safety: all functions are stateless.
// Errors: as in decode_common.hpp.
#pragma once

#include <vector>

#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/model/config/collection_config.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::CreateCollection> decode_create_collection(const JsonValue& value);
Result<model::CollectionPatch> decode_collection_patch(const JsonValue& value);
Result<std::vector<cluster::AliasAction>> decode_alias_actions(const JsonValue& value);

struct FieldIndexRequest {
    model::JsonPath path;
    model::FieldSchema schema;
};
Result<FieldIndexRequest> decode_field_index(const JsonValue& value);

}  // namespace qdrantd::rest
