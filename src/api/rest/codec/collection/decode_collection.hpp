// SPDX-License-Identifier: Apache-2.0
// Decodes the bodies of collection, alias and payload index requests.
// Errors: as in decode_common.hpp.
#pragma once

#include <vector>

#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

using model::decode_collection_patch;
using model::decode_create_collection;
using model::decode_new_vector;

Result<std::vector<cluster::AliasAction>> decode_alias_actions(const JsonValue& value);

struct FieldIndexRequest {
    model::JsonPath path;
    model::FieldSchema schema;
};
Result<FieldIndexRequest> decode_field_index(const JsonValue& value);

}  // namespace qdrantd::rest
