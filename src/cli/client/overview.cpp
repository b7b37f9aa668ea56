// SPDX-License-Identifier: Apache-2.0
#include "cli/client/overview.hpp"

#include <algorithm>
#include <charconv>
#include <set>

#include "cli/client/collection_spec.hpp"

namespace qdrantd::cli {

Result<std::vector<std::string>> collection_names(RestClient& server) {
    QD_ASSIGN(const auto response, server.get("/collections"));
    std::vector<std::string> names;
    for (const auto& entry : response["result"]["collections"].items())
        names.push_back(entry["name"].text());
    std::sort(names.begin(), names.end());
    return names;
}

Result<CollectionSummary> fetch_collection_summary(RestClient& server, const std::string& name) {
    CollectionSummary summary;
    summary.name = name;
    QD_ASSIGN(const auto info, server.get(collection_path(name)));
    const auto result = info["result"];
    summary.state = result["status"].text();
    summary.points = result["points_count"].count();
    summary.reason = result["optimizer_status"]["error"].text();
    QD_ASSIGN(const auto cluster_info, server.get(collection_path(name) + "/cluster"));
    summary.shards = cluster_info["result"]["shard_count"].count();
    for (const auto* location : {"local_shards", "remote_shards"}) {
        for (const auto& replica : cluster_info["result"][location].items()) {
            ++summary.replicas;
            const auto state = replica["state"].text();
            summary.active_replicas += state == "Active" || state == "Listener" ? 1U : 0U;
        }
    }
    // Replicas that were never created count as missing too.
    const auto replication_factor = result["config"]["params"]["replication_factor"].integer();
    summary.replicas =
        std::max(summary.replicas, summary.shards * static_cast<std::uint64_t>(replication_factor));
    return summary;
}

Result<std::vector<PeerSummary>> fetch_peer_summaries(RestClient& server,
                                                      const Json& unresponsive_peers) {
    QD_ASSIGN(const auto response, server.get("/cluster"));
    const auto cluster = response["result"];
    std::set<std::string> unresponsive;
    for (const auto& peer : unresponsive_peers.items())
        unresponsive.insert(peer.dump());
    std::vector<PeerSummary> peers;
    for (const auto& [id, peer] : cluster["peers"].members()) {
        peers.push_back({id, peer["uri"].text(), cluster["raft_info"]["leader"].dump() == id,
                         cluster["peer_id"].dump() == id, unresponsive.contains(id)});
    }
    return peers;
}

std::map<std::string, std::uint64_t> collection_disk_bytes(std::string_view metrics) {
    // The name may have a prefix. Collection names contain neither quotes nor backslashes, so a
    // line feed is their only escape.
    constexpr std::string_view kBeforeName = R"(qdrantd_collection_disk_bytes{id=")";
    constexpr std::string_view kAfterName = R"("} )";
    std::map<std::string, std::uint64_t> sizes;
    for (auto at = metrics.find(kBeforeName); at != metrics.npos; at = metrics.find(kBeforeName)) {
        metrics.remove_prefix(at + kBeforeName.size());
        const auto end = metrics.find(kAfterName);
        if (end == metrics.npos) break;
        std::string name(metrics.substr(0, end));
        for (auto escape = name.find("\\n"); escape != name.npos; escape = name.find("\\n"))
            name.replace(escape, 2, "\n");
        metrics.remove_prefix(end + kAfterName.size());
        std::from_chars(metrics.data(), metrics.data() + metrics.size(), sizes[name]);
    }
    return sizes;
}

Result<Json> fetch_health(RestClient& server) {
    auto response = server.get("/cluster/health");
    if (response.ok()) return (*response)["result"];
    if (response.error().code == ErrorCode::kNotFound) return Json();
    return response;
}

Health parse_health(const Json& response) {
    return {response["verdict"].text(), response["summary"].text(), response["findings"].items()};
}

}  // namespace qdrantd::cli
