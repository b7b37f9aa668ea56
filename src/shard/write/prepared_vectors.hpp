// SPDX-License-Identifier: Apache-2.0
// Prepares client vectors for the log: checks their kinds and dimensions, normalizes them for
// cosine distance, and replaces their names with the stored names.
// Errors: kBadInput, with Qdrant's messages.
#pragma once

#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::shard {

Error no_such_vector(std::string_view name);
/// After an error, the vectors may be partially prepared.
Status prepare_vectors(const model::CollectionParams& params, model::NamedVectors& vectors);

}  // namespace qdrantd::shard
