// SPDX-License-Identifier: Apache-2.0
// Planted bugs. The simulator must find each of them; see docs/replication-simulation.md.
// In the product mutant() is a constant false and nothing of this is compiled in; only the second
// copy of the library, built for the simulator with QD_REPLICATION_MUTANTS, has the switch. Thread
// safety: one switch per thread.
#pragma once

#include <cstdint>

namespace qdrantd::replication {

enum class Mutant : std::uint8_t {
    kNone,
    kCommitOwnLog,           // confirms what its own log alone holds
    kCommitBeforeDurable,     // counts itself before its disk has it
    kAckBeforeDurable,         // answers before its disk has it
    kAdmissionNotCounted,     // acknowledges without a copy whose admission is on the way
    kAdmissionAbandoned,        // stops counting it when no outcome comes
    kAdmitBelowEpochStart,    // admits what has not reached the first entry of this epoch
    kAdmitBelowCommitted,     // admits what has not reached the confirmed mark
    kPrimaryAfterRestart,       // a promotion made for another start is taken
    kFencingIgnored,            // a copy that lost its tail goes on
    kFencingOfMembersOnly,      // a doubting copy outside the set does not remove itself
    kFencedBecomesPrimary,             // a doubting copy takes a promotion
    kVersionIgnored,          // a change made for an older version of the set is done
    kEpochIgnored,            // a change made for an older epoch is done
    kStaleAppendTaken,        // entries of an older epoch than the known one are taken
    kEpochOfEntries,          // compares the epoch of the entries, not of the sender
    kEpochForgotten,          // the known epoch does not survive a restart
    kAckNamesLogEnd,       // an answer names the end of the log
    kCommitUnbounded,           // a confirmed mark covers what the message did not
    kAckOfOldEpoch,        // counts answers of an earlier epoch
    kAckOfOldIncarnation,         // counts answers of an earlier incarnation
    kPreviousNotChecked,      // appends without looking at the previous entry
    kConflictKept,            // keeps an entry of another epoch at the same number
    kApplyUncommitted,        // applies what is logged
    kIdsIgnored,              // a retry is written again
    kIdsForgottenAtFailover,  // a new primary does not know the ids in its log
    kDependentTooEarly,       // evaluates before everything logged is applied
    kReadWithoutWaiting,      // answers a read from what is applied
    kReadWithoutSet,          // a copy outside the set answers reads
    kReadBelowAcknowledged,       // a primary forgets what it answered before it had applied it
    kReadBelowEpochStart,     // a new primary answers reads before it knows what was confirmed
    kLeaseFromGrant,          // a lease runs from when it was granted
    kLeaseIgnoresIndex,       // a lease counts before its commit index is applied
    kNewLeaderGrants,         // a new leader grants before an entry of its own term
    kGrantWhileRemoving,      // a lease is granted to a peer whose removal is on the way
    kNewLeaderForgets,        // a new leader thinks that no lease was granted before it
    kLeaseWaitIgnored,            // confirms without waiting for the lease of a removed replica
    kLeaseWaitNotInherited,       // a new primary does not wait for the lease of the replaced one
    kLeaseWaitLostInRestart,      // the wait does not begin afresh after a restart
    kReleaseOfOldIncarnation,        // a copy that has not applied its removal ends the wait for its lease
    kErrorsCountAsHeartbeats,           // an answer with an error keeps a replica in the set
    kOldStateInstalled,       // an older state replaces what was logged since
    kStateFromEnd,            // a stream of records is taken for the state at its end
    kPromoteLongestLog,       // promotes outside the set
    kPromoteShortestLog,      // all members doubt, and the one with the shortest log is promoted
    kRemoveWithoutSurvivor,   // removes a doubting member although no other is known to be well
    kFactorIgnored,           // confirms below the write consistency factor
    kUncommittedUnbounded,    // takes writes without limit
    kMismatchIgnored,         // never goes back to where two logs agree
    kUnresponsiveStays,             // a silent replica is not removed
    kAbsentPrimaryStays,      // a primary whose shard is lost in a living process is not replaced
    // Standing in.
    kMarkerAfterWrite,        // the mark is on the disk only after the first entry
    kMarkerLostInRestart,     // a process that starts anew knows of no mark
    kMarkerNamesLogEnd,       // the mark names what was logged, not what was applied
    kMarkerKeptAfterAdoption,      // an adopted copy keeps its mark
    kDivergedAcceptsEntries,    // a copy with a mark follows another primary
    kDivergedAcceptsSnapshot,      // a copy with a mark takes a whole state
    kDivergedAcceptsPromotion,  // a copy with a mark reigns by a plain promotion
    kAdoptionKeepsOthers,   // an adoption leaves the other copies in the set
    kOutsiderAdopted,       // a copy outside the set is adopted
    kFencedBecomesDegradedPrimary,         // a doubting copy stands in
    kMergeAcknowledgedEarly,   // a merge is answered before an entry behind it is confirmed
    kMergeAtPresentTime,    // merged writes get the time of the merge
    kTimesDecrease,             // the times of a log may fall
    kTimesForgetMerged,     // what follows a merged write may have an earlier time
    // Of the rules around the copies, as the simulation has them.
    kMarkerClearedEarly,       // the mark goes before the last call of a merge is answered
    kEpochUsedTwice,      // a copy stands in under an epoch that another one may have
    kCommonKnownByTime,   // entries that both logs hold are merged by their time
    kRemovedForgotten,    // the time of a removal is forgotten at once
    kForgottenByOldSet,   // it is forgotten by an old view of the set
    kLeaseBeforeAllReported,    // a new leader that was cut off grants leases before it heard all
    kLeaseBeforeAdopted,  // it grants them before a copy that stood in is adopted
    kDegradedRightAfterReport,  // a copy stands in right after its peer told a new leader that it does not
    kCount,
};

#ifdef QD_REPLICATION_MUTANTS
extern thread_local Mutant active_mutant;
inline bool mutant(Mutant which) { return active_mutant == which; }
#else
constexpr bool mutant(Mutant /*which*/) { return false; }
#endif

}  // namespace qdrantd::replication
