// SPDX-License-Identifier: Apache-2.0
// The names of the replication mutants, for the command line and for reports.
#pragma once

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

/// These mutants break rules that other rules back up, so the simulation cannot detect them.
/// Scripts and unit tests do.
inline bool is_redundant_guard(Mutant which) {
    return which == Mutant::kEpochIgnored || which == Mutant::kFencedBecomesPrimary ||
           which == Mutant::kAckNamesLogEnd || which == Mutant::kCommitUnbounded ||
           which == Mutant::kRemoveWithoutSurvivor || which == Mutant::kDivergedAcceptsSnapshot ||
           which == Mutant::kDivergedAcceptsPromotion ||
           which == Mutant::kFencedBecomesDegradedPrimary || which == Mutant::kTimesForgetMerged;
}

/// Returns kNone if there is no such name.
inline Mutant mutant_by_name(const std::string& name) {
    return static_cast<Mutant>(qdrantd::sim::mutant_index(kMutantNames, name));
}

}  // namespace qdrantd::replication::sim
