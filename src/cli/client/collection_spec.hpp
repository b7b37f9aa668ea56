// SPDX-License-Identifier: Apache-2.0
// A collection spec is the JSON needed to recreate a collection: its create request, payload
// indexes and shard keys.
// Thread safety: stateless functions; a RestClient must not be shared between threads.
#pragma once

#include <string>

#include <qdrantd/base/result.hpp>

#include "cli/client/rest_client.hpp"
#include "cli/formats/json.hpp"

namespace qdrantd::cli {

inline std::string collection_path(std::string_view name) {
    return "/collections/" + url_encode(name);
}

/// Returns `{"create":{…},"indexes":{"city":"keyword",…},"shard_keys":["a",…]}`.
Result<std::string> fetch_collection_spec(RestClient& server, const std::string& name);
/// Infers a spec from a sample point, with `distance` for its dense vectors. Returns kBadInput if
/// the dimensions depend on a server-side model.
Result<std::string> infer_collection_spec(const Json& point, std::string_view distance);

/// Creates the collection, its shard keys and its payload indexes.
Status create_collection_from_spec(RestClient& server, const std::string& name, const Json& spec);
Result<bool> collection_exists(RestClient& server, const std::string& name);
/// Returns the exact number of points that match `filter`.
Result<std::uint64_t> count_points(RestClient& server, const std::string& name,
                                   std::string_view filter = {});

}  // namespace qdrantd::cli
