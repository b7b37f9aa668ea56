// SPDX-License-Identifier: Apache-2.0
// The JSON form of a collection's configuration: as it is stored and agreed on, and as the
// collection info shows it. Equal configurations give equal texts, and what older builds could
// express gives the text that they wrote. Thread safety: free functions. Errors: decode gives
// kFormat for anything that no build wrote.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::model {

/// The `config` object of GET /collections/{c}: params, hnsw_config, optimizer_config, wal_config,
/// quantization_config, ….
std::string collection_config_api_json(const CollectionConfig& config);
/// The `config` of a segment in GET /telemetry. `indexed`: vectors that have a graph.
std::string segment_config_api_json(const CollectionConfig& config,
                                const std::set<std::string>& indexed);
/// The same as collection_config_api_json() with what is not shown there: when the collection was
/// created, which names of vectors came and went.
std::string encode_collection_config(const CollectionConfig& config);
Result<CollectionConfig> decode_collection_config(std::string_view json);

/// The echo of a payload index: `"keyword"` or its object form.
std::string encode_field_schema(const FieldSchema& schema);
Result<FieldSchema> decode_field_schema(std::string_view json);

std::string_view distance_name(Distance distance);
std::string_view datatype_name(Datatype datatype);
std::string_view field_type_name(FieldType type);

}  // namespace qdrantd::model
