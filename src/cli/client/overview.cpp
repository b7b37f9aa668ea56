// SPDX-License-Identifier: Apache-2.0
#include "cli/client/overview.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"

namespace qdrantd::cli {

Result<std::vector<std::string>> collection_names(RestClient& server) {
    QD_ASSIGN(const auto answer, server.get("/collections"));
    std::vector<std::string> names;
    for (const auto& one : answer["result"]["collections"].items())
        names.push_back(one["name"].text());
    std::sort(names.begin(), names.end());
    return names;
}

Result<CollectionSummary> fetch_collection_summary(RestClient& server, const std::string& name) {
    CollectionSummary look;
    look.name = name;
    QD_ASSIGN(const auto info, server.get(collection_path(name)));
    const auto result = info["result"];
    look.state = result["status"].text();
    look.points = static_cast<std::uint64_t>(result["points_count"].integer());
    look.why = result["optimizer_status"]["error"].text();
    QD_ASSIGN(const auto spread, server.get(collection_path(name) + "/cluster"));
    look.shards = static_cast<std::uint64_t>(spread["result"]["shard_count"].integer());
    for (const auto* side : {"local_shards", "remote_shards"}) {
        for (const auto& copy : spread["result"][side].items()) {
            ++look.replicas;
            const auto state = copy["state"].text();
            look.active_replicas += state == "Active" || state == "Listener" ? 1U : 0U;
        }
    }
    // Those that were never made are missing, too.
    const auto wanted = result["config"]["params"]["replication_factor"].integer();
    look.replicas = std::max(look.replicas, look.shards * static_cast<std::uint64_t>(wanted));
    return look;
}

Result<std::vector<PeerSummary>> fetch_peer_summaries(RestClient& server, const Json& silent_peers) {
    QD_ASSIGN(const auto answer, server.get("/cluster"));
    const auto cluster = answer["result"];
    std::set<std::string> unresponsive;
    for (const auto& peer : silent_peers.items())
        unresponsive.insert(peer.dump());
    std::vector<PeerSummary> peers;
    for (const auto& [id, peer] : cluster["peers"].members()) {
        peers.push_back({id, peer["uri"].text(), cluster["raft_info"]["leader"].dump() == id,
                         cluster["peer_id"].dump() == id, unresponsive.contains(id)});
    }
    return peers;
}

Result<Json> fetch_health(RestClient& server) {
    auto answer = server.get("/cluster/health");
    if (answer.ok()) return (*answer)["result"];
    if (answer.error().code == ErrorCode::kNotFound) return Json();
    return answer;
}

Health parse_health(const Json& answer) {
    return {answer["verdict"].text(), answer["summary"].text(), answer["findings"].items()};
}

}  // namespace qdrantd::cli
