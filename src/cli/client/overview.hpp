// SPDX-License-Identifier: Apache-2.0
// What a server says of its cluster and its collections, for commands that show or judge it. Thread
// safety: free functions; a Server has one user. Servers that have no `/cluster/health` are asked
// for what they have.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "cli/formats/json.hpp"
#include "cli/client/rest_client.hpp"

namespace qdrantd::cli {

struct CollectionSummary {
    std::string name;
    std::string state;  // green, yellow, grey, red
    std::string why;    // of a state other than green; may be empty
    std::uint64_t points = 0;
    std::uint64_t shards = 0;
    std::uint64_t replicas = 0, active_replicas = 0;
};

struct PeerSummary {
    std::string id, uri;
    bool is_leader = false, is_queried_peer = false, unresponsive = false;
};

struct Health {
    std::string verdict;  // empty: the server has none
    std::string summary;
    std::vector<Json> findings;
};

Result<std::vector<std::string>> collection_names(RestClient& server);
Result<CollectionSummary> fetch_collection_summary(RestClient& server, const std::string& name);
/// None of a process that stands alone.
Result<std::vector<PeerSummary>> fetch_peer_summaries(RestClient& server, const Json& silent_peers);
Result<Json> fetch_health(RestClient& server);
Health parse_health(const Json& answer);

}  // namespace qdrantd::cli
