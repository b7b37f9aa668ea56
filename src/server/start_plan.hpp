// SPDX-License-Identifier: Apache-2.0
// Decides how a peer starts, from its settings and its persisted state.
// Errors: kPreconditionFailed with a complete message for the operator. The process then exits with
// status 101.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "server/config/settings.hpp"

namespace qdrantd {

/// The persisted state that affects how a peer starts.
struct StoredPeerState {
    bool has_raft_state = false;
    std::string uri;              // the last announced URI; empty if there is none
    std::size_t collections = 0;  // the number of collections in the storage directory
};

struct StartPlan {
    enum class Kind : std::uint8_t {
        kBootstrap,  // the first peer of a new cluster
        kJoin,       // join through a member; also used for --reinit with --bootstrap
        kRestart,    // resume as the member that the persisted state describes
        kReinit,     // become the only voter of a single-peer cluster
    };
    Kind kind = Kind::kRestart;
    /// This peer's URI; if empty, it is unchanged or the member that admits this peer infers it.
    std::string uri;
    /// The URI has changed, and must be announced to the other peers before this peer serves.
    bool announce = false;
    std::vector<std::string> bootstrap;  // for kJoin
    bool operator==(const StartPlan&) const = default;
};

Result<StartPlan> plan_start(const ClusterSettings& settings, const StoredPeerState& stored);

}  // namespace qdrantd
