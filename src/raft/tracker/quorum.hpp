// SPDX-License-Identifier: Apache-2.0
// Pure functions that compute majorities over a set of voters.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace qdrantd::raft {

enum class VoteResult : std::uint8_t { kPending, kWon, kLost };

/// Returns the smallest number of voters that is more than half.
std::size_t majority(std::size_t voters);

/// Given one value per voter, returns the highest that a majority has reached; 0 without voters.
std::uint64_t quorum_value(std::vector<std::uint64_t> values);

/// Returns the state of an election. An election without voters is lost.
VoteResult tally(std::size_t voters, std::size_t granted, std::size_t rejected);

}  // namespace qdrantd::raft
