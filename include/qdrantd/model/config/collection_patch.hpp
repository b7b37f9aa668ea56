// SPDX-License-Identifier: Apache-2.0
// Changes to the configuration of an existing collection.
// How to use: apply a change to the newest configuration, then check it with validate_config().
// Errors: kBadInput for unknown or conflicting vector names.
#pragma once

#include <string>
#include <variant>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::model {

/// Returns the configuration with `patch` applied.
Result<CollectionConfig> apply_patch(CollectionConfig config, const CollectionPatch& patch);

/// The parameters of a named vector that is being added.
using NewVector = std::variant<VectorParams, SparseVectorParams>;
/// Returns false if the vector already exists with the same settings.
Result<bool> add_named_vector(CollectionParams& params, const std::string& name,
                              const NewVector& vector);

}  // namespace qdrantd::model
