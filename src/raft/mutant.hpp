// SPDX-License-Identifier: Apache-2.0
// Mutants are deliberate bugs, each of which the simulator (tests/sim) must detect. In the product,
// mutant() is constant false and the mutants compile away. Only the simulator's build of the
// library, with QD_RAFT_MUTANTS, can enable one.
// Thread safety: the active mutant is thread-local.
#pragma once

#include <cstdint>

namespace qdrantd::raft {

enum class Mutant : std::uint8_t {
    kNone,
    kVoteBeforeSync,
    kAckBeforeSync,
    kSelfAckBeforeSync,
    kVoteNotPersisted,
    kTermNotPersisted,
    kVoteTwice,
    kVoteIgnoresLog,
    kVoteComparesIndexFirst,
    kVoteQuorumOffByOne,
    kCommitQuorumOffByOne,
    kVoteOfNonVoterCounted,
    kLearnerCountsForCommit,
    kCommitOldTerm,
    kMatchKeptOverTerms,
    kTruncateOnAnyAppend,
    kAppendSkipsPreviousCheck,
    kHeartbeatCommitUnbounded,
    kConfigBeforeNoop,
    kTwoUncommittedConfigs,
    kConfigKeptAfterTruncation,
    kConfigNotFromSnapshot,
    kLogKeptAfterSnapshot,
    kOldSnapshotInstalled,
    kReadBeforeOwnTerm,
    kReadRoundReused,
    kReadNonceReused,
    kReadQuorumOfLearners,
    kReadWithoutRound,
    kNoPreVote,
    kNoCheckQuorum,
    kRemovedLeaderStays,
    kPromoteEmptyLearner,
    kJoiningPeerVotes,
    kInflightsUnbounded,
    kUncommittedUnbounded,
    kRejectIgnored,
    kCount,
};

#ifdef QD_RAFT_MUTANTS
extern thread_local Mutant active_mutant;
inline bool mutant(Mutant which) { return active_mutant == which; }
#else
constexpr bool mutant(Mutant /*which*/) { return false; }
#endif

}  // namespace qdrantd::raft
