// SPDX-License-Identifier: Apache-2.0
// Fetches summaries of a cluster and its collections, for `status`, `doctor` and other commands.
// Servers without `/cluster/health` are supported too.
// Thread safety: stateless functions; a RestClient must not be shared between threads.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "cli/client/rest_client.hpp"
#include "cli/formats/json.hpp"

namespace qdrantd::cli {

struct CollectionSummary {
    std::string name;
    std::string state;   // green, yellow, grey, red
    std::string reason;  // explains a state other than green; may be empty
    std::uint64_t points = 0;
    std::uint64_t shards = 0;
    std::uint64_t replicas = 0, active_replicas = 0;
};

struct PeerSummary {
    std::string id, uri;
    bool is_leader = false, is_queried_peer = false, unresponsive = false;
};

struct Health {
    std::string verdict;  // empty if the server does not report health
    std::string summary;
    std::vector<Json> findings;
};

Result<std::vector<std::string>> collection_names(RestClient& server);
Result<CollectionSummary> fetch_collection_summary(RestClient& server, const std::string& name);
/// Returns an empty list for a standalone server.
Result<std::vector<PeerSummary>> fetch_peer_summaries(RestClient& server,
                                                      const Json& unresponsive_peers);
/// Returns the size of each collection's directory, from the output of GET /metrics.
std::map<std::string, std::uint64_t> collection_disk_bytes(std::string_view metrics);
Result<Json> fetch_health(RestClient& server);
Health parse_health(const Json& response);

}  // namespace qdrantd::cli
