// SPDX-License-Identifier: Apache-2.0
// Checks client vectors against a collection's parameters, and converts them to the form in which
// they are logged and stored.
// Errors: kBadInput, with Qdrant's messages.
#pragma once

#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::shard {

Error no_such_vector(std::string_view name);
/// Checks the names, kinds and dimensions, and that sparse indices are unique.
Status check_client_vectors(const model::CollectionParams& params,
                            const model::NamedVectors& vectors);
/// Returns the value normalized for cosine distance, sorted by index or turned into a multivector.
/// That is `vector.value` itself if nothing has to change, and otherwise `scratch`.
/// REQUIRES: check_client_vectors() has accepted the vector.
const model::VectorValue& prepare_vector(const model::CollectionParams& params,
                                         const model::NamedVector& vector,
                                         model::VectorValue& scratch);

}  // namespace qdrantd::shard
