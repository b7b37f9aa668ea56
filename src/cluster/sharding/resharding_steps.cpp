// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/resharding_steps.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/placement/place_shards.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/meta/feature_version.hpp>

namespace qdrantd::cluster {

using Stage = meta::ReshardingStage;

namespace {

template <typename... Args>
Error step_error(fmt::format_string<Args...> text, Args&&... args) {
    return {ErrorCode::kBadRequest, fmt::format(text, std::forward<Args>(args)...)};
}

std::string_view name_of(Stage stage) {
    if (stage == Stage::kReadCommitted) return "read_hash_ring_committed";
    return stage == Stage::kWriteCommitted ? "write_hash_ring_committed" : "migrating_points";
}

bool contains_shard(const std::vector<ShardId>& shards, std::optional<ShardId> shard) {
    return shard && std::find(shards.begin(), shards.end(), *shard) != shards.end();
}

/// Returns a random UUID (RFC 9562, version 4).
std::string random_uuid() {
    const auto high = (Random::entropy() & ~std::uint64_t{0xf000}) | 0x4000;
    const auto low = (Random::entropy() >> 2) | (std::uint64_t{1} << 63);
    return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", high >> 32, (high >> 16) & 0xffff,
                       high & 0xffff, low >> 48, low & 0xffffffffffff);
}

/// Places the new shard, with its first replica on `preferred` if that is set.
meta::ShardPlacement place_new_shard(const meta::State& state, PeerId self, std::uint32_t replicas,
                                     std::optional<PeerId> preferred,
                                     const std::set<PeerId>& unresponsive) {
    auto placed = place_shards(state, self, 1, replicas);
    if (preferred) {
        auto peers = placed.front().peers();
        if (std::erase(peers, *preferred) == 0) peers.pop_back();
        peers.insert(peers.begin(), *preferred);
        placed = {meta::ShardPlacement(ShardId(0), peers)};
    }
    exclude_unresponsive_peers(placed, unresponsive);
    return std::move(placed.front());
}

/// The stage at which a step is done, and the earliest stage at which it may be requested.
struct StepStages {
    Stage done, earliest;
};
StepStages stages_of(ReshardingStep step) {
    switch (step) {
        case ReshardingStep::kCommitReadHashRing:
            return {Stage::kReadCommitted, Stage::kReadCommitted};
        case ReshardingStep::kCommitWriteHashRing:
            return {Stage::kWriteCommitted, Stage::kReadCommitted};
        case ReshardingStep::kFinish:
            return {Stage::kFinished, Stage::kWriteCommitted};
        case ReshardingStep::kFinishMigratingPoints:
        case ReshardingStep::kAbort:
            break;
    }
    return {Stage::kReadCommitted, Stage::kMigrating};
}

}  // namespace

Result<StepProgress> progress_of(const std::string& collection,
                                 const meta::CollectionRecord& record,
                                 const CollectionClusterOperation& operation) {
    const auto& change = record.resharding;
    if (const auto* move = std::get_if<TransferShard>(&operation)) {
        // The server migrates the points by itself.
        const bool automatic = change && !change->over() && move->keep_source &&
                               move->method == meta::TransferMethod::kReshardingStreamRecords &&
                               contains_shard(meta::resharding_sources(record), move->key.shard) &&
                               contains_shard(meta::resharding_targets(record), move->key.to_shard);
        return automatic ? StepProgress::kDone : StepProgress::kNeedsProposal;
    }
    const auto* step = std::get_if<ReshardingStep>(&operation);
    if (step == nullptr || *step == ReshardingStep::kAbort) return StepProgress::kNeedsProposal;
    if (!change || change->stage == Stage::kAborting)
        return step_error("resharding is not in progress for collection {}", collection);
    const auto stages = stages_of(*step);
    // A finished resharding stays in the metadata until a client requests the final step.
    if (change->over() && *step == ReshardingStep::kFinish) return StepProgress::kNeedsProposal;
    if (change->stage >= stages.done) return StepProgress::kDone;
    if (change->stage >= stages.earliest) return StepProgress::kInProgress;
    return step_error(
        "resharding of collection {} is in stage {}, and must be in stage {} for this", collection,
        name_of(change->stage), name_of(stages.earliest));
}

Result<meta::Change> plan_resharding(const meta::State& state, PeerId self,
                                     const std::string& collection, const ReshardCollection& start,
                                     const std::set<PeerId>& unresponsive) {
    if (state.feature_version() < meta::kFeatureVersionDegradedWrites) {
        return Error{ErrorCode::kPreconditionFailed,
                     "some peers of this cluster run a version that does not support resharding; "
                     "it can be used as soon as all of them have been upgraded and are reachable"};
    }
    if (start.peer && !state.peers().contains(*start.peer))
        return step_error("Peer {} does not exist", start.peer->value);
    if (start.peer) QD_TRY(check_may_host_replicas(state, *start.peer));
    const auto record = state.collection(collection);
    meta::StartResharding change{collection, record->incarnation, start.key,
                                 PeerId(),   start.uuid,          std::nullopt};
    if (change.uuid.empty()) change.uuid = random_uuid();
    if (start.up) {
        change.placed = place_new_shard(state, self, record->config.params.replication_factor,
                                        start.peer, unresponsive);
        change.peer = change.placed->set.primary;
    } else if (start.peer) {
        change.peer = *start.peer;
    }
    return meta::Change(std::move(change));
}

Result<meta::Change> plan_step(const std::string& collection, const meta::CollectionRecord& record,
                               ReshardingStep step) {
    if (step == ReshardingStep::kAbort)
        return meta::Change(meta::AbortResharding{collection, record.incarnation});
    return meta::Change(meta::StepResharding{collection, record.incarnation,
                                             record.resharding->version, Stage::kFinished});
}

std::string_view resharding_state(const meta::CollectionRecord& record,
                                  const meta::ShardPlacement& placement) {
    const auto& change = record.resharding;
    if (!change || !change->may_abort() || change->key != placement.key) return {};
    if (change->up) return placement.shard == change->shard ? "Resharding" : "";
    return placement.shard == change->shard ? "" : "ReshardingScaleDown";
}

}  // namespace qdrantd::cluster
