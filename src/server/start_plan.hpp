// SPDX-License-Identifier: Apache-2.0
// How a peer of a cluster starts: from its settings and what its disk holds (spec cluster.md §1).
// Thread safety: pure functions. Errors: kPreconditionFailed with the whole text for the operator;
// the process then ends with status 101.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "server/config/settings.hpp"

namespace qdrantd {

/// What the disk tells.
struct StoredPeerState {
    bool has_raft_state = false;
    std::string uri;              // as last announced; empty: never
    std::size_t collections = 0;  // that this process had alone
};

struct StartPlan {
    enum class Kind : std::uint8_t {
        kBootstrap,    // the first peer of a new cluster
        kJoin,     // ask a member to be taken in; also what --reinit with --bootstrap does
        kRestart,  // go on as the member that the disk tells of
        kReinit,   // the only voter of a cluster that knows only this peer
    };
    Kind kind = Kind::kRestart;
    std::string uri;  // of this peer; empty: derived by the member that takes it in, or unchanged
    /// The address is not the one that others know: they are told before this peer serves.
    bool announce = false;
    std::vector<std::string> bootstrap;  // for kJoin
    bool operator==(const StartPlan&) const = default;
};

Result<StartPlan> plan_start(const ClusterSettings& settings, const StoredPeerState& stored);

}  // namespace qdrantd
