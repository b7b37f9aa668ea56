// SPDX-License-Identifier: Apache-2.0
// Semantic checks that need the collection's configuration. The cluster layer calls them once per
// request, after the API front ends have checked syntax and ranges.
// Errors: the codes and texts match Qdrant's where it has them.
#pragma once

#include <span>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/query/query.hpp>

namespace qdrantd::model {

/// A name has 1 to 255 characters, none of which is forbidden in file names. Errors: kValidation.
Status validate_collection_name(std::string_view name);
Status validate_config(const CollectionConfig& config);
/// Returns the definition of a payload index on `field` in its stored form, in which `nested` ends
/// with [].
Result<FieldSchema> validate_field_index(const JsonPath& field, FieldSchema schema);
/// Checks the name, kind and dimension, and that all values are finite. A dense vector is also
/// accepted as a multivector with one row.
Status validate_vector(const CollectionParams& params, std::string_view name,
                       const VectorValue& value);
/// Applies validate_vector() to each vector. An empty list is valid.
Status validate_vectors(const CollectionParams& params, const NamedVectors& vectors);
Status validate_update(const CollectionParams& params, const UpdateOperation& operation);
Status validate_query(const CollectionParams& params, const QueryRequest& request);
/// Rejects unknown names in a selector with `Not existing vector name error: x`.
Status validate_vector_selector(const CollectionParams& params, const VectorSelector& selector);

/// Scales a finite vector of any length to unit length. Zero and unit vectors stay unchanged.
void normalize(std::span<float> vector);

}  // namespace qdrantd::model
