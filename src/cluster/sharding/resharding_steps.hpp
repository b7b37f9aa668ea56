// SPDX-License-Identifier: Apache-2.0
// Maps Qdrant's step-by-step resharding API onto this server's automatic resharding. One request
// starts it. A client that then requests every step finds the step done or waits for it.
// Errors: kBadRequest, in the cases in which Qdrant rejects a step.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

enum class StepProgress : std::uint8_t {
    kNeedsProposal,  // not an automatic step, or not about resharding
    kInProgress,
    kDone,
};
Result<StepProgress> progress_of(const std::string& collection,
                                 const meta::CollectionRecord& record,
                                 const CollectionClusterOperation& operation);

/// Plans the start of resharding. `unresponsive` lists the unreachable peers.
Result<meta::Change> plan_resharding(const meta::State& state, PeerId self,
                                     const std::string& collection, const ReshardCollection& start,
                                     const std::set<PeerId>& unresponsive);
/// REQUIRES: progress_of() returned kNeedsProposal.
Result<meta::Change> plan_step(const std::string& collection, const meta::CollectionRecord& record,
                               ReshardingStep step);

/// Returns the state that an in-sync replica reports while resharding migrates points to it, or an
/// empty string otherwise.
std::string_view resharding_state(const meta::CollectionRecord& record,
                                  const meta::ShardPlacement& placement);

}  // namespace qdrantd::cluster
