// SPDX-License-Identifier: Apache-2.0
// Decoders for the types that all request bodies share: ids, paths, selectors and vectors.
// Errors: kFormat as in json_value.hpp, and kUnsupported for a feature that this build lacks.
// Out-of-range values are recorded in the document's ValidationIssues instead.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/model/point/payload.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/point/vector.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/query/query_rules.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

Result<model::PointId> decode_point_id(const JsonValue& value);
Result<std::vector<model::PointId>> decode_point_ids(const JsonValue& value);
Result<std::vector<model::JsonPath>> decode_paths(const JsonValue& value);
Result<model::Payload> decode_payload(const JsonValue& value);
Result<model::PayloadSelector> decode_payload_selector(const JsonValue& value);
Result<model::VectorSelector> decode_vector_selector(const JsonValue& value);
/// Decodes an RFC 3339 date and time, or one of its shorter forms, to microseconds since the epoch.
Result<std::int64_t> decode_datetime(const JsonValue& value);
/// Decodes `{"lon", "lat"}` in degrees, and checks the ranges.
Result<model::GeoPoint> decode_geo_point(const JsonValue& value);

Error unsupported(std::string_view feature);
Result<model::ShardKey> decode_shard_key(const JsonValue& value);
/// Accepts a key, a list of keys or `{"target", "fallback"}`.
Result<model::ShardKeySelector> decode_shard_keys(const JsonValue& value);
/// Returns the `explain` flag of a request, which is a qdrantd extension.
Result<bool> is_explain_requested(const JsonValue& root);

/// Return the `shard_key` of a single request, of each of its `searches`, or of each of its
/// `operations`. REQUIRES: the body has already been decoded successfully as that kind of request.
Result<std::vector<model::ShardKeySelector>> shard_keys_of_request(const JsonValue& root);
Result<std::vector<model::ShardKeySelector>> shard_keys_of_searches(const JsonValue& root);
Result<std::vector<model::ShardKeySelector>> shard_keys_of_operations(const JsonValue& root);

/// Decodes the `vector` of a point in an update: dense, multivector, named or inference object.
Result<model::NamedVectors> decode_point_vectors(const JsonValue& value);
/// Adds or replaces a named vector. As usual in JSON, the last occurrence of a name wins.
void put_vector(model::NamedVectors& vectors, std::string_view name, model::VectorValue vector);
/// Decodes one vector: dense, sparse, multivector or inference object.
Result<model::VectorValue> decode_vector(const JsonValue& value);
/// Decodes `{"indices", "values"}` and sorts it by index.
Result<model::SparseVector> decode_sparse(const JsonValue& value);
/// REQUIRES: `value` is an array.
Result<model::VectorValue> decode_dense_or_multivector(const JsonValue& value);
/// Decodes `{"text"|"image"|"object", "model", "options"?}`. Returns nullopt for any other value.
Result<std::optional<model::PendingVector>> decode_inference(const JsonValue& value);

}  // namespace qdrantd::rest
