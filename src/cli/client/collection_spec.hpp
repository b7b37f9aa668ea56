// SPDX-License-Identifier: Apache-2.0
// What it takes to make a collection like another one. Thread safety: pure functions, but those
// that ask a server.
#pragma once

#include <string>

#include <qdrantd/base/result.hpp>

#include "cli/formats/json.hpp"
#include "cli/client/rest_client.hpp"

namespace qdrantd::cli {

inline std::string collection_path(std::string_view name) {
    return "/collections/" + url_encode(name);
}

/// `{"create":{…},"indexes":{"city":"keyword",…},"shard_keys":["a",…]}`.
Result<std::string> fetch_collection_spec(RestClient& server, const std::string& name);
/// For points like this one: `distance` is that of its dense vectors. kBadInput where the server
/// alone knows how long they get.
Result<std::string> infer_collection_spec(const Json& point, std::string_view distance);

/// Makes the collection, its shard keys and its payload indexes.
Status create_collection_from_spec(RestClient& server, const std::string& name, const Json& recipe);
Result<bool> collection_exists(RestClient& server, const std::string& name);
/// All points, counted.
Result<std::uint64_t> count_points(RestClient& server, const std::string& name,
                                   std::string_view filter = {});

}  // namespace qdrantd::cli
