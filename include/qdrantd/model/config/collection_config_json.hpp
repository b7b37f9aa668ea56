// SPDX-License-Identifier: Apache-2.0
// The JSON form of a collection's configuration: in requests, as it is stored and replicated, and
// in the collection info. One field table for each struct serves all of them. Equal configurations
// give equal texts, and a configuration that an older version can express gives the text that this
// version wrote.
// Errors: decoding returns kFormat for malformed input.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/collection_patch.hpp>

namespace qdrantd::model {

class JsonValue;

/// Decode the bodies of requests, and record out-of-range values as validation issues.
Result<CreateCollection> decode_create_collection(const JsonValue& value);
Result<CollectionPatch> decode_collection_patch(const JsonValue& value);
/// Accepts `{"dense": {…}}` or `{"sparse": {…}}`.
Result<NewVector> decode_new_vector(const JsonValue& value);
Result<FieldSchema> decode_index_schema(const JsonValue& value);

/// Returns the `config` object of GET /collections/{name}.
std::string collection_config_api_json(const CollectionConfig& config);
/// Returns the `params` of that object.
std::string collection_params_api_json(const CollectionParams& params);
/// Returns the `config` of a segment in GET /telemetry. `indexed` names the vectors that have an
/// HNSW graph.
std::string segment_config_api_json(const CollectionConfig& config,
                                    const std::set<std::string>& indexed);
/// Like collection_config_api_json(), but includes the fields that the API hides: the creation time
/// and the vector generations.
std::string encode_collection_config(const CollectionConfig& config);
Result<CollectionConfig> decode_collection_config(std::string_view json);

/// Returns a payload index as the API echoes it: a type name such as `"keyword"`, or an object.
std::string encode_field_schema(const FieldSchema& schema);
Result<FieldSchema> decode_field_schema(std::string_view json);

std::string_view distance_name(Distance distance);
std::string_view datatype_name(Datatype datatype);
std::string_view field_type_name(FieldType type);

}  // namespace qdrantd::model
