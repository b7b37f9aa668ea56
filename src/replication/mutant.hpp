// SPDX-License-Identifier: Apache-2.0
// Mutants are deliberate bugs, each of which the simulators (tests/sim) must detect. In the
// product, mutant() is constant false and the mutants compile away. Only the simulators' build of
// the library, with QD_REPLICATION_MUTANTS, can enable one.
// Thread safety: the active mutant is thread-local.
#pragma once

#include <cstdint>

namespace qdrantd::replication {

enum class Mutant : std::uint8_t {
    kNone,
    kCommitOwnLog,             // Commits entries that only the primary has.
    kCommitBeforeDurable,      // The primary counts its entries before they are durable.
    kAckBeforeDurable,         // Acknowledges entries before they are durable.
    kAdmissionNotCounted,      // Commits without a replica whose admission is pending.
    kAdmissionAbandoned,       // Stops counting that replica if no outcome arrives.
    kAdmitBelowEpochStart,     // Admits a replica that lacks the epoch's first entry.
    kAdmitBelowCommitted,      // Admits a replica that lacks committed entries.
    kPrimaryAfterRestart,      // Accepts a promotion made for another process start.
    kFencingIgnored,           // A replica that lost entries is not fenced.
    kFencingOfMembersOnly,     // A fenced out-of-sync replica does not remove itself.
    kFencedBecomesPrimary,     // A fenced replica accepts a promotion.
    kVersionIgnored,           // Applies a change made for an older set version.
    kEpochIgnored,             // Applies a change made for an older epoch.
    kStaleAppendTaken,         // Accepts appends from an older epoch.
    kEpochOfEntries,           // Checks the entries' epoch instead of the sender's.
    kEpochForgotten,           // The known epoch does not survive a restart.
    kAckNamesLogEnd,           // Acknowledges the whole log instead of the append.
    kCommitUnbounded,          // Commits entries beyond the end of the append.
    kAckOfOldEpoch,            // Counts acknowledgements from an earlier epoch.
    kAckOfOldIncarnation,      // Counts acknowledgements from an earlier incarnation.
    kPreviousNotChecked,       // Appends without checking the previous entry.
    kConflictKept,             // Keeps a conflicting entry of another epoch.
    kApplyUncommitted,         // Applies entries that are not committed.
    kIdsIgnored,               // Appends a retried operation again.
    kIdsForgottenAtFailover,   // A new primary forgets the operation ids in its log.
    kDependentTooEarly,        // Resolves an operation before the whole log is applied.
    kReadWithoutWaiting,       // Serves a read without waiting for its barrier.
    kReadWithoutSet,           // An out-of-sync replica serves reads.
    kReadBelowAcknowledged,    // Reads miss writes acknowledged before they are applied.
    kReadBelowEpochStart,      // A new primary serves reads before its first commit.
    kLeaseFromGrant,           // A lease runs from the grant instead of the request.
    kLeaseIgnoresIndex,        // A lease is valid before its commit index is applied.
    kNewLeaderGrants,          // A new leader grants before it applies its first entry.
    kGrantWhileRemoving,       // Grants a lease to a peer whose removal is pending.
    kNewLeaderForgets,         // A new leader ignores its predecessor's grants.
    kLeaseWaitIgnored,         // Commits without waiting for a removed replica's lease.
    kLeaseWaitNotInherited,    // A new primary ignores the old primary's lease.
    kLeaseWaitLostInRestart,   // The lease wait does not restart with the process.
    kReleaseOfOldIncarnation,  // A release from an old incarnation ends the lease wait.
    kErrorsCountAsHeartbeats,  // Error responses keep a replica in the in-sync set.
    kOldStateInstalled,        // An old snapshot replaces newer entries.
    kStateFromEnd,             // A record stream is taken for the state at its end.
    kPromoteLongestLog,        // Promotes an out-of-sync replica.
    kPromoteShortestLog,       // Promotes the shortest log when all replicas are fenced.
    kRemoveWithoutSurvivor,    // Removes a fenced replica with no known healthy survivor.
    kFactorIgnored,            // Commits below the write consistency factor.
    kUncommittedUnbounded,     // Accepts writes without limit.
    kMismatchIgnored,          // Never backs up to the point where two logs match.
    kUnresponsiveStays,        // An unresponsive replica is not removed.
    kAbsentPrimaryStays,       // A live primary whose shard is not open is not replaced.
    // Mutants of the degraded primary.
    kMarkerAfterWrite,              // The divergence marker is written after the first entry.
    kMarkerLostInRestart,           // The marker does not survive a restart.
    kMarkerNamesLogEnd,             // The marker names the log's end, not the applied position.
    kMarkerKeptAfterAdoption,       // An adopted replica keeps its marker.
    kDivergedAcceptsEntries,        // A diverged replica follows another primary.
    kDivergedAcceptsSnapshot,       // A diverged replica installs a snapshot.
    kDivergedAcceptsPromotion,      // A diverged replica accepts an ordinary promotion.
    kAdoptionKeepsOthers,           // An adoption leaves the other replicas in sync.
    kOutsiderAdopted,               // An out-of-sync replica is adopted.
    kFencedBecomesDegradedPrimary,  // A fenced replica becomes a degraded primary.
    kMergeAcknowledgedEarly,        // A merge is acknowledged before a later entry commits.
    kMergeAtPresentTime,            // Merged writes get the time of the merge.
    kTimesDecrease,                 // Write times may decrease along a log.
    kTimesForgetMerged,             // A write after a merged one may get an earlier time.
    // Mutants of the surrounding rules, as the simulator implements them.
    kMarkerClearedEarly,        // The marker is cleared before the merge is acknowledged.
    kEpochUsedTwice,            // A degraded primary's epoch may not be unique.
    kCommonKnownByTime,         // Entries that both logs hold are merged by their time.
    kRemovedForgotten,          // The time of a deletion is dropped immediately.
    kForgottenByOldSet,         // That time is dropped based on a stale replica set.
    kLeaseBeforeAllReported,    // After quorum loss, a leader grants leases before all report.
    kLeaseBeforeAdopted,        // It grants them before a degraded primary is adopted.
    kDegradedRightAfterReport,  // Goes degraded right after telling a new leader otherwise.
    kCount,
};

#ifdef QD_REPLICATION_MUTANTS
extern thread_local Mutant active_mutant;
inline bool mutant(Mutant which) { return active_mutant == which; }
#else
constexpr bool mutant(Mutant /*which*/) { return false; }
#endif

}  // namespace qdrantd::replication
