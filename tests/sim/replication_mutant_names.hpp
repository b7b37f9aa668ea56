// SPDX-License-Identifier: Apache-2.0
// Names of the planted bugs, for the command line and tables. Thread safety: pure.
#pragma once

#include <array>
#include <string>

#include "replication/mutant.hpp"
#include "tests/sim/mutant_index.hpp"

namespace qdrantd::replication::sim {

/// In the order of the enumeration, which starts with kNone.
inline constexpr std::array kMutantNames = {
    "none",
    "confirm-own-log",
    "confirm-before-logged",
    "ack-before-logged",
    "admission-not-counted",
    "admission-given-up",
    "admit-below-epoch-start",
    "admit-below-confirmed",
    "reign-after-restart",
    "doubt-ignored",
    "doubt-of-members-only",
    "doubt-reigns",
    "version-ignored",
    "epoch-ignored",
    "stale-append-taken",
    "epoch-of-entries",
    "epoch-forgotten",
    "answer-names-log-end",
    "mark-unbounded",
    "answer-of-old-epoch",
    "answer-of-old-life",
    "previous-not-checked",
    "conflict-kept",
    "apply-unconfirmed",
    "ids-ignored",
    "ids-forgotten-at-takeover",
    "dependent-too-early",
    "read-without-waiting",
    "read-without-set",
    "read-below-answered",
    "read-below-epoch-start",
    "lease-from-grant",
    "lease-ignores-index",
    "new-leader-grants",
    "grant-while-removing",
    "new-leader-forgets",
    "fence-ignored",
    "fence-not-inherited",
    "fence-lost-in-restart",
    "release-of-old-life",
    "errors-are-life",
    "old-state-installed",
    "state-from-end",
    "promote-longest-log",
    "promote-shortest-log",
    "remove-without-survivor",
    "factor-ignored",
    "unconfirmed-unbounded",
    "mismatch-ignored",
    "silent-stays",
    "absent-primary-stays",
    "mark-after-write",
    "mark-lost-in-restart",
    "mark-names-log-end",
    "mark-stays-adopted",
    "marked-takes-entries",
    "marked-takes-state",
    "marked-takes-promotion",
    "adoption-keeps-others",
    "outsider-adopted",
    "doubt-stands-in",
    "merge-answered-at-once",
    "merge-at-present-time",
    "times-fall",
    "times-forget-merged",
    "mark-goes-early",
    "epoch-used-twice",
    "common-known-by-time",
    "removed-forgotten",
    "forgotten-by-old-set",
    "lease-before-heard",
    "lease-before-adopted",
    "stands-in-once-heard",
};
static_assert(kMutantNames.size() == static_cast<std::size_t>(Mutant::kCount));

/// Bugs of standing in, which has a simulation of its own (stand_in_sim).
inline bool is_degraded_mode_mutant(Mutant which) {
    return which >= Mutant::kMarkerAfterWrite && which < Mutant::kCount;
}

/// Rules that others also keep, so that the simulation cannot miss them; scripts and unit tests do.
inline bool is_redundant_guard(Mutant which) {
    return which == Mutant::kEpochIgnored || which == Mutant::kFencedBecomesPrimary ||
           which == Mutant::kAckNamesLogEnd || which == Mutant::kCommitUnbounded ||
           which == Mutant::kRemoveWithoutSurvivor || which == Mutant::kDivergedAcceptsSnapshot ||
           which == Mutant::kDivergedAcceptsPromotion || which == Mutant::kFencedBecomesDegradedPrimary ||
           which == Mutant::kTimesForgetMerged;
}

/// kNone if there is no such name.
inline Mutant mutant_by_name(const std::string& name) {
    return static_cast<Mutant>(qdrantd::sim::mutant_index(kMutantNames, name));
}

}  // namespace qdrantd::replication::sim
