// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/status.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"
#include "cli/client/overview.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

/// These limits keep the output on one screen.
constexpr std::size_t kFindingsShown = 5;
constexpr std::size_t kCollectionsShown = 20;

struct SizedCollection {
    CollectionSummary summary;
    std::optional<std::uint64_t> disk;  // bytes of the replicas on the queried peer
};

struct Overview {
    Json health;
    std::vector<PeerSummary> peers;
    std::vector<SizedCollection> collections;  // sorted by point count, descending
};

Result<Overview> fetch_overview(RestClient& server, const StatusOptions& options, bool json) {
    Overview overview;
    QD_ASSIGN(overview.health, fetch_health(server));
    QD_ASSIGN(overview.peers, fetch_peer_summaries(server, overview.health["silent_peers"]));
    QD_ASSIGN(const auto names, collection_names(server));
    for (const auto& name : names) {
        auto fetched = fetch_collection_summary(server, name);
        if (fetched.ok()) {
            overview.collections.push_back({*std::move(fetched), {}});
        } else if (fetched.error().code != ErrorCode::kNotFound) {
            // A collection that was deleted since the listing is omitted instead.
            overview.collections.push_back({{name, "unknown", fetched.error().message}, {}});
        }
    }
    std::stable_sort(
        overview.collections.begin(), overview.collections.end(),
        [](const auto& a, const auto& b) { return a.summary.points > b.summary.points; });
    const auto sized = options.all || json
                           ? overview.collections.size()
                           : std::min(overview.collections.size(), kCollectionsShown);
    // The web UI shows the same metric. A key that is limited to some collections cannot read it.
    const auto metrics = server.send("GET", "/metrics", {});
    const auto on_disk = collection_disk_bytes(metrics.ok() ? metrics->body : "");
    for (std::size_t i = 0; i < sized; ++i) {
        auto& [summary, disk] = overview.collections[i];
        if (const auto found = on_disk.find(summary.name); found != on_disk.end()) {
            disk = found->second;
        } else if (const auto memory = server.get(collection_path(summary.name) + "/memory");
                   memory.ok()) {
            disk = (*memory)["result"]["total"]["disk_bytes"].count();
        }
    }
    return overview;
}

std::string json_of(const Overview& overview) {
    JsonWriter out;
    out.begin_object({{"health", RawJson{overview.health.dump()}}});
    out.key("peers").begin_array();
    for (const auto& peer : overview.peers)
        out.value({{"id", RawJson{peer.id}},
                   {"uri", peer.uri},
                   {"leader", peer.is_leader},
                   {"silent", peer.unresponsive}});
    out.end_array();
    out.key("collections").begin_array();
    for (const auto& [summary, disk] : overview.collections) {
        out.value({{"name", summary.name},
                   {"status", summary.state},
                   {"points", summary.points},
                   {"shards", summary.shards},
                   {"copies", summary.replicas},
                   {"active_copies", summary.active_replicas},
                   {"disk_bytes_here", disk}});
    }
    out.end_array();
    out.end_object();
    return out.take();
}

std::string findings_text(const Health& health) {
    std::string text;
    for (std::size_t i = 0; i < std::min(health.findings.size(), kFindingsShown); ++i) {
        const auto& finding = health.findings[i];
        text += fmt::format("\n{}: {}\n", finding["severity"].text(), finding["message"].text());
        if (finding["next"].given()) text += fmt::format("  next:   {}\n", finding["next"].text());
        if (finding["action"].given())
            text += fmt::format("  action: {}\n", finding["action"].text());
    }
    if (health.findings.size() > kFindingsShown)
        text += fmt::format("\n… and {} more: see GET /cluster/health\n",
                            health.findings.size() - kFindingsShown);
    return text;
}

std::string peers_text(const std::vector<PeerSummary>& peers) {
    Table table({"peer", "address", ""});
    for (const auto& peer : peers) {
        std::string role = peer.unresponsive ? "unresponsive" : peer.is_leader ? "leader" : "";
        if (peer.is_queried_peer) role += role.empty() ? "queried" : ", queried";
        table.add({peer.id, peer.uri, role});
    }
    return table.text(terminal_columns());
}

std::string collections_text(const Overview& overview, bool show_all) {
    Table table({"collection", ">points", ">shards", ">replicas", ">local disk", "status"});
    const auto shown_rows = show_all ? overview.collections.size()
                                     : std::min(overview.collections.size(), kCollectionsShown);
    for (std::size_t i = 0; i < shown_rows; ++i) {
        const auto& [summary, disk] = overview.collections[i];
        const auto replicas =
            summary.replicas == summary.active_replicas
                ? fmt::format("{}", summary.replicas)
                : fmt::format("{} of {}", summary.active_replicas, summary.replicas);
        table.add({summary.name, format_count(summary.points), format_count(summary.shards),
                   replicas, disk ? format_bytes(*disk) : "", summary.state});
    }
    auto text = table.text(terminal_columns());
    if (shown_rows < overview.collections.size())
        text +=
            fmt::format("  … and {} more: use --all\n", overview.collections.size() - shown_rows);
    return text;
}

std::string text_of(const Overview& overview, const std::string& url, bool show_all) {
    const auto health = parse_health(overview.health);
    std::string text = health.verdict.empty()
                           ? fmt::format("{} is reachable, but does not report its health\n", url)
                           : fmt::format("{}: {}\n", health.verdict, health.summary);
    text += findings_text(health);
    std::uint64_t points = 0;
    for (const auto& entry : overview.collections)
        points += entry.summary.points;
    text += fmt::format(
        "\n{}, {}, {}\n",
        overview.peers.empty() ? "1 server" : pluralize(overview.peers.size(), "peer"),
        pluralize(overview.collections.size(), "collection"), pluralize(points, "point"));
    if (!overview.peers.empty()) text += "\n" + peers_text(overview.peers);
    if (!overview.collections.empty()) text += "\n" + collections_text(overview, show_all);
    return sanitize(text, true);
}

}  // namespace

Result<int> show_status(const Context& context, const StatusOptions& options) {
    RestClient server(context.server);
    QD_ASSIGN(const auto overview, fetch_overview(server, options, context.json));
    print(context.json ? json_of(overview) + "\n"
                       : text_of(overview, server.display_url(), options.all));
    return overview.health["verdict"].text() == "unavailable" ? kFailed : kDone;
}

}  // namespace qdrantd::cli
