// SPDX-License-Identifier: Apache-2.0
#include "server/start_plan.hpp"

#include <fmt/core.h>

namespace qdrantd {

namespace {

Error without_uri() {
    return {ErrorCode::kPreconditionFailed, "First peer should specify its uri."};
}

}  // namespace

Result<StartPlan> plan_start(const ClusterSettings& settings, const StoredPeerState& stored) {
    using Kind = StartPlan::Kind;
    const auto uri = settings.uri.value_or("");
    if (stored.has_raft_state && !settings.reinit) {
        const bool moved = !uri.empty() && uri != stored.uri;
        return StartPlan{Kind::kRestart, uri, moved, {}};
    }
    if (settings.bootstrap.empty()) {
        if (uri.empty()) return without_uri();
        return StartPlan{stored.has_raft_state ? Kind::kReinit : Kind::kBootstrap, uri, false, {}};
    }
    // The names of standalone collections could collide with those of the cluster.
    if (!stored.has_raft_state && stored.collections > 0) {
        return Error{ErrorCode::kPreconditionFailed,
                     fmt::format("This storage holds {} collection{} of a standalone server, which "
                                 "cannot join a cluster. Start without --bootstrap to make it the "
                                 "first peer of a new cluster, or use an empty storage directory.",
                                 stored.collections, stored.collections == 1 ? "" : "s")};
    }
    return StartPlan{Kind::kJoin, uri, false, settings.bootstrap};
}

}  // namespace qdrantd
