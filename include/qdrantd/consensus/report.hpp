// SPDX-License-Identifier: Apache-2.0
// Converts a peer's consensus status to the strings of GET /cluster and to the report that peers
// exchange.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::consensus {

std::string_view role_name(raft::Role role);
std::string_view thread_state_name(ConsensusStatus::ThreadState state);

PeerReport make_report(const ConsensusStatus& status, std::string version);

}  // namespace qdrantd::consensus
