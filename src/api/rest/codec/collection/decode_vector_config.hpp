// SPDX-License-Identifier: Apache-2.0
// Decodes the vector configuration in requests that create or update a collection, or add a named
// vector.
// Thread safety: all functions are stateless.
// Errors: as in decode_common.hpp.
#pragma once

#include <map>
#include <optional>
#include <string>

#include <qdrantd/model/config/collection_patch.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

/// Accepts one VectorParams or a map of them. Null means no dense vectors.
Result<model::VectorsConfig> decode_vectors_config(const JsonValue* value);
Result<std::map<std::string, model::SparseVectorParams>> decode_sparse_vectors(
    const JsonValue* value);
/// Decodes a vector to add to an existing collection: `{"dense": {…}}` or `{"sparse": {…}}`.
Result<model::NewVector> decode_new_vector(const JsonValue& value);
Result<std::optional<model::QuantizationConfig>> decode_quantization(const JsonValue* value);
/// Like decode_quantization(), but also accepts `"Disabled"`.
Result<model::CollectionPatch::Quantization> decode_quantization_patch(const JsonValue* value);
Result<std::map<std::string, model::CollectionPatch::VectorPatch>> decode_vector_patches(
    const JsonValue* value);

}  // namespace qdrantd::rest
