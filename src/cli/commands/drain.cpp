// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/drain.hpp"

#include <thread>

#include <fmt/format.h>

#include "cli/client/overview.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::chrono::milliseconds kDrainPollInterval{500};
/// An obstacle may be transient, for example a restarting peer.
constexpr std::chrono::seconds kObstacleTimeout{30};

Result<std::string> find_peer(RestClient& server, const std::string& requested) {
    QD_ASSIGN(const auto peers, fetch_peer_summaries(server, {}));
    std::vector<std::string> matches;
    for (const auto& peer : peers) {
        if (peer.id == requested) return requested;
        if (peer.uri.find(requested) != std::string::npos) matches.push_back(peer.id);
    }
    if (matches.size() == 1) return matches.front();
    return Error{ErrorCode::kNotFound,
                 fmt::format("{} matches {}; `qdrantd status` lists the peers", requested,
                             matches.empty() ? "no peer" : "several peers")};
}

Status drain_blocked(const Json& progress) {
    std::string text = "some replicas have no eligible target peer:";
    for (const auto& obstacle : progress["obstacles"].items()) {
        text += fmt::format("\n  shard {} of {}: {}", obstacle["shard_id"].integer(),
                            obstacle["collection"].text(), obstacle["why"].text());
    }
    return Error{ErrorCode::kBadRequest,
                 text + "\nAdd a peer, or lower the replication_factor; the drain then continues."};
}

Status wait_for_drain(RestClient& server, const std::string& path) {
    Progress bar("replicas moved");
    auto last_progress = std::chrono::steady_clock::now();
    for (std::int64_t before = -1;;) {
        QD_ASSIGN(const auto response, server.get(path));
        const auto progress = response["result"];
        if (progress["status"].text() == "empty") return {};
        if (progress["status"].text() != "draining")
            return Error{ErrorCode::kCancelled, "the drain was cancelled"};
        const auto total = progress["replicas_at_start"].integer();
        const auto left = progress["replicas_left"].integer();
        const auto now = std::chrono::steady_clock::now();
        if (std::exchange(before, left) != left) last_progress = now;
        if (progress["plan"].items().empty() && !progress["obstacles"].items().empty() &&
            now - last_progress > kObstacleTimeout)
            return drain_blocked(progress);
        bar.show(static_cast<std::uint64_t>(std::max<std::int64_t>(total - left, 0)),
                 static_cast<std::uint64_t>(total));
        std::this_thread::sleep_for(kDrainPollInterval);
    }
}

}  // namespace

Result<int> drain_peer(const Context& context, const DrainOptions& options) {
    RestClient server(context.server);
    QD_ASSIGN(const auto peer, find_peer(server, options.peer));
    const auto path = fmt::format("/cluster/peer/{}", peer);
    std::string text;
    if (options.stop) {
        QD_TRY(server.remove(path + "/drain"));
        text =
            fmt::format("peer {} is not drained any more; what has moved stays where it is", peer);
    } else {
        QD_TRY(server.post(path + "/drain"));
        text = fmt::format("peer {} is being emptied", peer);
        if (!options.no_wait || options.remove) {
            QD_TRY(wait_for_drain(server, path + "/drain"));
            text = fmt::format("peer {} is empty", peer);
        }
        if (options.remove) {
            QD_TRY(server.remove(path));
            text += " and no member any more; stop its process";
        }
    }
    print(context.json ? json_line({{"peer_id", RawJson{peer}}, {"done", text}}) : text + "\n");
    return kDone;
}

}  // namespace qdrantd::cli
