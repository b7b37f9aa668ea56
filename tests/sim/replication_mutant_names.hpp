// SPDX-License-Identifier: Apache-2.0
// The names of the replication mutants, for the command line and for reports, and the lists of
// those that deterministic tests detect instead of the simulators.
#pragma once

#include <algorithm>
#include <array>
#include <string>

#include "replication/mutant.hpp"
#include "tests/sim/mutant_index.hpp"

namespace qdrantd::replication::sim {

/// In the order of the enumeration, which starts with kNone.
inline constexpr std::array kMutantNames = {
    "none",
    "commit-own-log",
    "commit-before-durable",
    "ack-before-durable",
    "admission-not-counted",
    "admission-abandoned",
    "admit-below-epoch-start",
    "admit-below-committed",
    "primary-after-restart",
    "fencing-ignored",
    "fencing-of-members-only",
    "fenced-becomes-primary",
    "version-ignored",
    "epoch-ignored",
    "stale-append-taken",
    "epoch-of-entries",
    "epoch-forgotten",
    "ack-names-log-end",
    "commit-unbounded",
    "ack-of-old-epoch",
    "ack-of-old-incarnation",
    "previous-not-checked",
    "conflict-kept",
    "apply-uncommitted",
    "ids-ignored",
    "ids-forgotten-at-failover",
    "dependent-too-early",
    "read-without-waiting",
    "read-without-set",
    "read-below-acknowledged",
    "read-below-epoch-start",
    "lease-from-grant",
    "lease-ignores-index",
    "new-leader-grants",
    "grant-while-removing",
    "new-leader-forgets",
    "lease-wait-ignored",
    "lease-wait-not-inherited",
    "lease-wait-lost-in-restart",
    "release-of-old-incarnation",
    "errors-count-as-heartbeats",
    "old-state-installed",
    "state-from-end",
    "promote-longest-log",
    "promote-shortest-log",
    "remove-without-survivor",
    "factor-ignored",
    "uncommitted-unbounded",
    "mismatch-ignored",
    "unresponsive-stays",
    "absent-primary-stays",
    "marker-after-write",
    "marker-lost-in-restart",
    "marker-names-log-end",
    "marker-kept-after-adoption",
    "diverged-accepts-entries",
    "diverged-accepts-snapshot",
    "diverged-accepts-promotion",
    "adoption-keeps-others",
    "outsider-adopted",
    "fenced-becomes-degraded-primary",
    "merge-acknowledged-early",
    "merge-at-present-time",
    "times-decrease",
    "times-forget-merged",
    "marker-cleared-early",
    "epoch-used-twice",
    "common-known-by-time",
    "removed-forgotten",
    "forgotten-by-old-set",
    "lease-before-all-reported",
    "lease-before-adopted",
    "degraded-right-after-report",
};
static_assert(kMutantNames.size() == static_cast<std::size_t>(Mutant::kCount));

/// The mutants of degraded mode have their own simulation, degraded_sim.
inline bool is_degraded_mode_mutant(Mutant which) {
    return which >= Mutant::kMarkerAfterWrite && which < Mutant::kCount;
}

/// Mutants that the simulators need not detect, because a script does. replication_script_test
/// fails if one of them has no script.
inline constexpr std::array kMutantsLeftToScripts = {
    // Another rule backs up the rule that these mutants break, or no simulator exercises it.
    Mutant::kEpochIgnored,
    Mutant::kFencedBecomesPrimary,
    Mutant::kAckNamesLogEnd,
    Mutant::kCommitUnbounded,
    Mutant::kRemoveWithoutSurvivor,
    Mutant::kDivergedAcceptsSnapshot,
    Mutant::kDivergedAcceptsPromotion,
    Mutant::kFencedBecomesDegradedPrimary,
    Mutant::kTimesForgetMerged,
    // These mutants need an interleaving that random faults produce too rarely.
    Mutant::kEpochForgotten,
    Mutant::kAckOfOldEpoch,
    Mutant::kGrantWhileRemoving,
    Mutant::kNewLeaderForgets,
    Mutant::kLeaseWaitLostInRestart,
    Mutant::kDivergedAcceptsEntries,
    Mutant::kMergeAcknowledgedEarly,
};

/// Mutants that the simulators need not detect, because a scenario does. degraded_scenario_test
/// fails if one of them has no scenario.
inline constexpr std::array kMutantsLeftToScenarios = {Mutant::kDegradedRightAfterReport};

/// Returns whether `--mutants` skips this mutant.
inline bool is_exempt_from_simulation(Mutant which) {
    return std::ranges::count(kMutantsLeftToScripts, which) > 0 ||
           std::ranges::count(kMutantsLeftToScenarios, which) > 0;
}

inline const char* mutant_name(Mutant which) {
    return kMutantNames.at(static_cast<std::size_t>(which));
}

/// Returns kNone if there is no such name.
inline Mutant mutant_by_name(const std::string& name) {
    return static_cast<Mutant>(qdrantd::sim::mutant_index(kMutantNames, name));
}

}  // namespace qdrantd::replication::sim
