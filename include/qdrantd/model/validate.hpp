// SPDX-License-Identifier: Apache-2.0
// Checks of meaning that need the collection's configuration, called once, by the cluster floor.
// Syntax and ranges are the doors' work. Thread safety: free functions. Errors: the class and text
// of spec data.md §1.3 and §3.2.
#pragma once

#include <span>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::model {

/// Names: 1-255 characters, none of the forbidden ones (data.md §1.8). kValidation.
Status validate_collection_name(std::string_view name);
Status validate_config(const CollectionConfig& config);
/// The definition of a payload index on `field` as it is kept: `nested` ends with [] there
/// (new-in-1.20.md §4).
Result<FieldSchema> validate_field_index(const JsonPath& field, FieldSchema schema);
/// Name, kind, dimension, finite numbers. One dense vector also passes as a multivector of one row.
Status validate_vector(const CollectionParams& params, std::string_view name,
                       const VectorValue& value);
/// The same of each; no vectors at all are fine.
Status validate_vectors(const CollectionParams& params, const NamedVectors& vectors);
Status validate_update(const CollectionParams& params, const UpdateOperation& operation);
Status validate_query(const CollectionParams& params, const QueryRequest& request);
/// Unknown names in a selector: `Not existing vector name error: x`.
Status validate_vector_selector(const CollectionParams& params, const VectorSelector& selector);

/// Scales a finite vector of any length to unit length. Zero and unit vectors stay unchanged.
void normalize(std::span<float> vector);

}  // namespace qdrantd::model
