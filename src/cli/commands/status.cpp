// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/status.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"
#include "cli/client/overview.hpp"
#include "cli/io/text_format.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

/// More of them do not fit on a screen.
constexpr std::size_t kFindingsShown = 5;
constexpr std::size_t kCollectionsShown = 20;

struct SizedCollection {
    CollectionSummary look;
    std::optional<std::uint64_t> disk;  // of the copies on the peer that was asked
};

struct Overview {
    Json health;
    std::vector<PeerSummary> peers;
    std::vector<SizedCollection> collections;  // those with most points first
};

Result<Overview> look(RestClient& server, const StatusOptions& options, bool json) {
    Overview all;
    QD_ASSIGN(all.health, fetch_health(server));
    QD_ASSIGN(all.peers, fetch_peer_summaries(server, all.health["silent_peers"]));
    QD_ASSIGN(const auto names, collection_names(server));
    for (const auto& name : names) {
        auto one = fetch_collection_summary(server, name);
        if (one.ok()) {
            all.collections.push_back({*std::move(one), {}});
        } else if (one.error().code != ErrorCode::kNotFound) {  // deleted meanwhile
            all.collections.push_back({{name, "unknown", one.error().message}, {}});
        }
    }
    std::stable_sort(all.collections.begin(), all.collections.end(),
                     [](const auto& a, const auto& b) { return a.look.points > b.look.points; });
    const auto sized = options.all || json ? all.collections.size()
                                           : std::min(all.collections.size(), kCollectionsShown);
    for (std::size_t i = 0; i < sized; ++i) {
        const auto memory = server.get(collection_path(all.collections[i].look.name) + "/memory");
        if (!memory.ok()) continue;  // older servers have none
        const auto disk = (*memory)["result"]["total"]["disk_bytes"];
        all.collections[i].disk = static_cast<std::uint64_t>(disk.integer());
    }
    return all;
}

std::string json_of(const Overview& all) {
    std::vector<std::string> peers;
    for (const auto& peer : all.peers) {
        peers.push_back(JsonObjectBuilder()
                            .add_json("id", peer.id)
                            .add("uri", peer.uri)
                            .add("leader", peer.is_leader)
                            .add("silent", peer.unresponsive)
                            .done());
    }
    std::vector<std::string> collections;
    for (const auto& [look, disk] : all.collections) {
        JsonObjectBuilder one;
        one.add("name", look.name).add("status", look.state).add("points", look.points);
        one.add("shards", look.shards).add("copies", look.replicas);
        one.add("active_copies", look.active_replicas);
        if (disk) one.add("disk_bytes_here", *disk);
        collections.push_back(one.done());
    }
    return JsonObjectBuilder()
        .add_json("health", all.health.dump())
        .add_json("peers", json_array(peers))
        .add_json("collections", json_array(collections))
        .done();
}

std::string findings_text(const Health& health) {
    std::string text;
    for (std::size_t i = 0; i < std::min(health.findings.size(), kFindingsShown); ++i) {
        const auto& finding = health.findings[i];
        text += fmt::format("\n{}: {}\n", finding["severity"].text(), finding["message"].text());
        if (finding["next"].given()) text += fmt::format("  next:   {}\n", finding["next"].text());
        if (finding["action"].given())
            text += fmt::format("  to do:  {}\n", finding["action"].text());
    }
    if (health.findings.size() > kFindingsShown)
        text += fmt::format("\n… and {} more: GET /cluster/health has all\n",
                            health.findings.size() - kFindingsShown);
    return text;
}

std::string peers_text(const std::vector<PeerSummary>& peers) {
    Table table({"peer", "address", ""});
    for (const auto& peer : peers) {
        std::string note = peer.unresponsive ? "does not answer" : peer.is_leader ? "leads" : "";
        if (peer.is_queried_peer) note += note.empty() ? "asked" : ", asked";
        table.add({peer.id, peer.uri, note});
    }
    return table.text(terminal_columns());
}

std::string collections_text(const Overview& all, bool whole) {
    Table table({"collection", ">points", ">shards", ">copies", ">disk here", "status"});
    const auto shown_rows =
        whole ? all.collections.size() : std::min(all.collections.size(), kCollectionsShown);
    for (std::size_t i = 0; i < shown_rows; ++i) {
        const auto& [look, disk] = all.collections[i];
        const auto replicas = look.replicas == look.active_replicas
                                ? fmt::format("{}", look.replicas)
                                : fmt::format("{} of {}", look.active_replicas, look.replicas);
        table.add({look.name, format_count(look.points), format_count(look.shards), replicas,
                   disk ? format_bytes(*disk) : "", look.state});
    }
    auto text = table.text(terminal_columns());
    if (shown_rows < all.collections.size())
        text += fmt::format("  … and {} more: --all\n", all.collections.size() - shown_rows);
    return text;
}

std::string text_of(const Overview& all, const std::string& url, bool whole) {
    const auto health = parse_health(all.health);
    std::string text = health.verdict.empty()
                           ? fmt::format("{} answers; it tells nothing of its health\n", url)
                           : fmt::format("{}: {}\n", health.verdict, health.summary);
    text += findings_text(health);
    std::uint64_t points = 0;
    for (const auto& one : all.collections)
        points += one.look.points;
    text += fmt::format("\n{}, {}, {}\n",
                        all.peers.empty() ? "1 server" : pluralize(all.peers.size(), "peer"),
                        pluralize(all.collections.size(), "collection"), pluralize(points, "point"));
    if (!all.peers.empty()) text += "\n" + peers_text(all.peers);
    if (!all.collections.empty()) text += "\n" + collections_text(all, whole);
    return sanitize(text, true);
}

}  // namespace

Result<int> show_status(const Context& context, const StatusOptions& options) {
    RestClient server(context.server);
    QD_ASSIGN(const auto all, look(server, options, context.json));
    print(context.json ? json_of(all) + "\n" : text_of(all, server.display_url(), options.all));
    return all.health["verdict"].text() == "unavailable" ? kFailed : kDone;
}

}  // namespace qdrantd::cli
