// SPDX-License-Identifier: Apache-2.0
// Converts the sections of a collection's configuration between Protobuf and the model. Fields that
// the client did not set are omitted from responses.
// Errors: kFormat with Qdrant's texts. Ranges are checked by validate_decoded.hpp.
#pragma once

#include <optional>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/collection_patch.hpp>

#include "qdrant/collections.pb.h"
#include "qdrant/points.pb.h"

namespace qdrantd::grpc_api {

Result<model::Memory> decode_memory(qdrant::Memory memory);
qdrant::Memory encode_memory(model::Memory memory);
/// Accepts any message with an optional `memory` field.
template <typename Message>
Status decode_memory_field(const Message& from, std::optional<model::Memory>& to) {
    if (!from.has_memory()) return {};
    QD_ASSIGN(to, decode_memory(from.memory()));
    return {};
}
template <typename Message>
void encode_memory_field(const std::optional<model::Memory>& from, Message& to) {
    if (from) to.set_memory(encode_memory(*from));
}

/// Returns the double with the same shortest decimal form as the float, so 0.99 stays 0.99.
double widen_float(float value);

Result<model::HnswConfigDiff> decode_hnsw(const qdrant::HnswConfigDiff& hnsw);
void encode(const model::HnswConfigDiff& hnsw, qdrant::HnswConfigDiff& out);

Result<model::OptimizersConfigDiff> decode_optimizers(const qdrant::OptimizersConfigDiff& config);
void encode(const model::OptimizersConfig& config, qdrant::OptimizersConfigDiff& out);

Result<model::QuantizationConfig> decode_quantization(const qdrant::QuantizationConfig& config);
Result<model::CollectionPatch::Quantization> decode_quantization_patch(
    const qdrant::QuantizationConfigDiff& config);
void encode(const model::QuantizationConfig& config, qdrant::QuantizationConfig& out);

/// Returns JSON, which is how the model stores the strict mode configuration.
Result<std::string> decode_strict_mode(const qdrant::StrictModeConfig& config);
Status encode_strict_mode(const std::string& json, qdrant::StrictModeConfig& out);

Result<model::VectorsConfig> decode_vectors_config(const qdrant::VectorsConfig& config);
Result<std::map<std::string, model::CollectionPatch::VectorPatch>> decode_vector_patches(
    const qdrant::VectorsConfigDiff& config);
void encode(const model::VectorsConfig& vectors, qdrant::VectorsConfig& out);

Result<std::map<std::string, model::SparseVectorParams>> decode_sparse_vectors(
    const qdrant::SparseVectorConfig& config);
void encode(const std::map<std::string, model::SparseVectorParams>& vectors,
            qdrant::SparseVectorConfig& out);

Result<model::NewVector> decode_new_vector(const qdrant::CreateVectorNameRequest& request);

/// Decodes the schema of a payload index. Fails with kBadRequest if the request names no type.
Result<model::FieldSchema> decode_field_schema(const qdrant::CreateFieldIndexCollection& request);
void encode(const model::FieldSchema& schema, qdrant::PayloadSchemaInfo& out);

}  // namespace qdrantd::grpc_api
