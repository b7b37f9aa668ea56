// SPDX-License-Identifier: Apache-2.0
// Changes of the configuration of a collection that is there (spec data.md §2.5). How to use: apply
// to the newest configuration, then check the result with validate_config(). Thread safety: pure
// functions. Errors: kBadInput for names that do not fit.
#pragma once

#include <string>
#include <variant>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::model {

/// The configuration after `patch`.
Result<CollectionConfig> apply_patch(CollectionConfig config, const CollectionPatch& patch);

/// A vector that points may have from now on.
using NewVector = std::variant<VectorParams, SparseVectorParams>;
/// False: it was there, with the same settings.
Result<bool> add_named_vector(CollectionParams& params, const std::string& name,
                              const NewVector& vector);

}  // namespace qdrantd::model
