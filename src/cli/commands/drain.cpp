// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/drain.hpp"

#include <thread>

#include <fmt/format.h>

#include "cli/client/overview.hpp"
#include "cli/io/text_format.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::chrono::milliseconds kBetweenDrainLooks{500};
/// An obstacle may go by itself, such as a peer that restarts.
constexpr std::chrono::seconds kObstaclePatience{30};

Result<std::string> find_peer(RestClient& server, const std::string& asked) {
    QD_ASSIGN(const auto peers, fetch_peer_summaries(server, {}));
    std::vector<std::string> found;
    for (const auto& peer : peers) {
        if (peer.id == asked) return asked;
        if (peer.uri.find(asked) != std::string::npos) found.push_back(peer.id);
    }
    if (found.size() == 1) return found.front();
    return Error{ErrorCode::kNotFound,
                 fmt::format("{} names {}; `qdrantd status` lists the peers", asked,
                             found.empty() ? "no peer" : "several peers")};
}

Status stuck(const Json& progress) {
    std::string text = "some copies cannot go anywhere:";
    for (const auto& obstacle : progress["obstacles"].items()) {
        text += fmt::format("\n  shard {} of {}: {}", obstacle["shard_id"].integer(),
                            obstacle["collection"].text(), obstacle["why"].text());
    }
    return Error{ErrorCode::kBadRequest,
                 text + "\nAdd a peer, or lower their replication_factor; the drain goes on then."};
}

Status follow_drain(RestClient& server, const std::string& path) {
    Progress bar("copies moved");
    auto moved = std::chrono::steady_clock::now();
    for (std::int64_t before = -1;;) {
        QD_ASSIGN(const auto answer, server.get(path));
        const auto progress = answer["result"];
        if (progress["status"].text() == "empty") return {};
        if (progress["status"].text() != "draining")
            return Error{ErrorCode::kCancelled, "somebody ended the drain"};
        const auto all = progress["replicas_at_start"].integer();
        const auto left = progress["replicas_left"].integer();
        const auto now = std::chrono::steady_clock::now();
        if (std::exchange(before, left) != left) moved = now;
        if (progress["plan"].items().empty() && !progress["obstacles"].items().empty() &&
            now - moved > kObstaclePatience)
            return stuck(progress);
        bar.show(static_cast<std::uint64_t>(std::max<std::int64_t>(all - left, 0)),
                 static_cast<std::uint64_t>(all));
        std::this_thread::sleep_for(kBetweenDrainLooks);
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
            QD_TRY(follow_drain(server, path + "/drain"));
            text = fmt::format("peer {} is empty", peer);
        }
        if (options.remove) {
            QD_TRY(server.remove(path));
            text += " and no member any more; stop its process";
        }
    }
    print(context.json ? JsonObjectBuilder().add_json("peer_id", peer).add("done", text).done() + "\n"
                       : text + "\n");
    return kDone;
}

}  // namespace qdrantd::cli
