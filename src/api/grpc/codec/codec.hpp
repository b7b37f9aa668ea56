// SPDX-License-Identifier: Apache-2.0
// Codecs for the types that all messages share: ids, payloads, vectors, filters and selectors.
// Ownership: decoded values own their data; floats are copied once.
// Errors: those of decode_errors.hpp, with Qdrant's texts. Checks that REST also performs use the
// same texts as REST.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <google/protobuf/map.h>
#include <google/protobuf/repeated_ptr_field.h>
#include <google/protobuf/timestamp.pb.h>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/point/payload.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/point/vector.hpp>
#include <qdrantd/model/query/query.hpp>

#include "api/grpc/codec/vector_format.hpp"
#include "qdrant/points.pb.h"
#include "qdrant/queries.pb.h"

namespace qdrantd::grpc_api {

using PayloadMap = google::protobuf::Map<std::string, qdrant::Value>;

Result<model::PointId> decode_id(const qdrant::PointId& id);
Result<std::vector<model::PointId>> decode_ids(
    const google::protobuf::RepeatedPtrField<qdrant::PointId>& ids);
Result<model::JsonPath> decode_path(const std::string& path);
Result<std::vector<model::JsonPath>> decode_paths(
    const google::protobuf::RepeatedPtrField<std::string>& paths);
/// Returns microseconds since the Unix epoch, truncating finer precision.
Result<std::int64_t> decode_timestamp(const google::protobuf::Timestamp& time);
/// Returns minified JSON, limited to the nesting depth of a payload. Keys are sorted bytewise,
/// because Protobuf maps are unordered.
Result<std::string> to_json(const qdrant::Value& value);
Result<std::string> to_json(const PayloadMap& fields);
Result<model::Payload> decode_payload(const PayloadMap& fields);
Result<model::Filter> decode_filter(const qdrant::Filter& filter);
/// Decodes a single condition as the equivalent filter.
Result<model::Filter> decode_condition(const qdrant::Condition& condition);
Result<model::GeoPoint> decode_geo_point(const qdrant::GeoPoint& point);
Result<model::PayloadSelector> decode_payload_selector(const qdrant::WithPayloadSelector& selector);
Result<model::VectorSelector> decode_vector_selector(const qdrant::WithVectorsSelector& selector);
Result<model::OrderBy> decode_order_by(const qdrant::OrderBy& order);

/// Decodes the vectors of a point in an update.
Result<model::NamedVectors> decode_vectors(const qdrant::Vectors& vectors);
Result<model::VectorValue> decode_vector(const qdrant::Vector& vector);
Result<model::SparseVector> decode_sparse(const qdrant::SparseVector& vector);
Result<model::MultiVector> decode_multivector(const qdrant::MultiDenseVector& rows);
Result<model::PendingVector> decode_inference(const qdrant::Document& document);
Result<model::PendingVector> decode_inference(const qdrant::Image& image);
Result<model::PendingVector> decode_inference(const qdrant::InferenceObject& object);

void encode(const model::PointId& id, qdrant::PointId& out);
/// `json` must be an object that a shard wrote. Integers above INT64_MAX become doubles, because
/// qdrant::Value has no unsigned type.
Status encode_payload(const std::string& json, PayloadMap& out);
void encode(const model::NamedVectors& vectors, qdrant::VectorsOutput& out,
            VectorFormat format = VectorFormat::kCurrent);
void encode(const model::ShardKey& key, qdrant::ShardKey& out);
void encode(const model::UpdateResult& result, qdrant::UpdateResult& out);
Status encode(const model::Record& record, qdrant::RetrievedPoint& out,
              VectorFormat format = VectorFormat::kCurrent);
Status encode(const model::ScoredPoint& point, qdrant::ScoredPoint& out, VectorFormat format);

}  // namespace qdrantd::grpc_api
