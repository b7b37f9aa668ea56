// SPDX-License-Identifier: Apache-2.0
// What a peer's consensus status looks like to others: the words of GET /cluster, and the report
// that peers give each other. Thread safety: pure functions.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::consensus {

std::string_view role_name(raft::Role role);
std::string_view thread_state_name(ConsensusStatus::ThreadState lane);

PeerReport make_report(const ConsensusStatus& status, std::string version);

}  // namespace qdrantd::consensus
