// SPDX-License-Identifier: Apache-2.0
// Vectors as clients send them, made ready to be logged: kinds and dimensions as the configuration
// has them, rows normalised where the distance asks for it, names as they are stored. Thread
// safety: free functions. Errors: kBadInput with the text of spec data.md §3.2.
#pragma once

#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::shard {

Error no_such_vector(std::string_view name);
/// After an error some may be ready and others not.
Status prepare_vectors(const model::CollectionParams& params, model::NamedVectors& vectors);

}  // namespace qdrantd::shard
