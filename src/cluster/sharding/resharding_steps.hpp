// SPDX-License-Identifier: Apache-2.0
// How requests about resharding go together with the server's own way through it (spec cluster.md
// §6): one call begins it, and a program that makes every step itself finds each one made, or waits
// for it. Thread safety: pure functions. Errors: those of the specification, kBadRequest.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

enum class StepProgress : std::uint8_t {
    kNeedsProposal,  // it is not for the server alone, or about something else
    kInProgress,
    kDone,
};
Result<StepProgress> progress_of(const std::string& collection,
                                 const meta::CollectionRecord& record,
                                 const CollectionClusterOperation& operation);

/// `unresponsive`: peers that cannot be reached.
Result<meta::Change> plan_resharding(const meta::State& state, PeerId self,
                                     const std::string& collection, const ReshardCollection& start,
                                     const std::set<PeerId>& unresponsive);
/// REQUIRES: its progress is kNeedsProposal.
Result<meta::Change> plan_step(const std::string& collection, const meta::CollectionRecord& record,
                               ReshardingStep step);

/// What a copy that is in sync is shown as while points come to it; empty: as ever.
std::string_view resharding_state(const meta::CollectionRecord& record,
                                  const meta::ShardPlacement& placement);

}  // namespace qdrantd::cluster
