// SPDX-License-Identifier: Apache-2.0
// Vectors of a collection as create, patch and vector calls name them (spec data.md §2.3-2.5).
// Thread safety: free functions. Errors: as decode_common.hpp.
#pragma once

#include <map>
#include <optional>
#include <string>

#include <qdrantd/model/config/collection_patch.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

/// One VectorParams or a map of them; null: none.
Result<model::VectorsConfig> decode_vectors_config(const JsonValue* value);
Result<std::map<std::string, model::SparseVectorParams>> decode_sparse_vectors(
    const JsonValue* value);
/// `{"dense": {…}}` or `{"sparse": {…}}`: a vector for a collection that is there.
Result<model::NewVector> decode_new_vector(const JsonValue& value);
Result<std::optional<model::QuantizationConfig>> decode_quantization(const JsonValue* value);
/// As above, or `"Disabled"`.
Result<model::CollectionPatch::Quantization> decode_quantization_patch(const JsonValue* value);
Result<std::map<std::string, model::CollectionPatch::VectorPatch>> decode_vector_patches(
    const JsonValue* value);

}  // namespace qdrantd::rest
