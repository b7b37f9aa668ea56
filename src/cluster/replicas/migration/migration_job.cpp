// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/migration_job.hpp>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kMergeCheckCallTimeout = std::chrono::seconds(2);
constexpr Duration kDrainCallTimeout = std::chrono::seconds(3);

}  // namespace

Status MigrationJob::check_cancelled() const {
    if (stopping_) return Error{ErrorCode::kCancelled, "the server is stopping"};
    return {};
}

Result<MigrationJob::State> MigrationJob::current_state() const {
    QD_TRY(check_cancelled());
    State state{deps_.consensus->published(), nullptr, deps_.registry->find(uid_, incarnation_)};
    state.record = state.published->state.collection(name_);
    if (state.collection && state.record && state.record->uid == uid_ &&
        state.record->incarnation == incarnation_ && is_responsible(*state.record))
        return state;
    return Error{ErrorCode::kCancelled, "the migration has ended or continues on another peer"};
}

Status MigrationJob::propose(meta::Change change) const {
    QD_ASSIGN(const bool done, await<bool>([&](auto reply) {
                  deps_.consensus->propose(std::move(change), Deadline::after(kProposalTimeout),
                                           std::move(reply));
              }));
    if (done) return {};
    return Error{ErrorCode::kUnavailable, "the stage of the migration has changed meanwhile"};
}

Result<MigrationJob::Client> MigrationJob::client_of(ShardId shard) const {
    QD_ASSIGN(const auto state, current_state());
    if (auto client = state.collection->shard(shard)) return client;
    return Error{ErrorCode::kUnavailable, fmt::format("peer {} does not know shard {} of `{}` yet",
                                                      deps_.self.value, shard.value, name_)};
}

Result<shard::ChangedPoints> changes_of_local_replica(
    const MigrationJob::Dependencies& dependencies, const GlobalShardId& shard, OpSeq seq) {
    const auto collection = dependencies.registry->find(shard.uid, shard.incarnation);
    if (const auto replica = collection ? collection->replica(shard.shard) : nullptr)
        return replica->changed_since(seq);
    return Error{ErrorCode::kUnavailable, fmt::format("shard {} is not open on peer {}",
                                                      shard.shard.value, dependencies.self.value)};
}

bool MigrationJob::defers_points() const {
    const auto collection = deps_.registry->find(uid_, incarnation_);
    return collection && collection->config()->optimizers.prevent_unoptimized.value_or(false);
}

Status MigrationJob::check_merged() const {
    QD_ASSIGN(const auto state, current_state());
    QD_TRY(await<bool>([&](auto reply) {
        deps_.unmerged->check_merged(state.record, Deadline::after(kMergeCheckCallTimeout),
                                     std::move(reply));
    }));
    return {};
}

Result<bool> MigrationJob::stale_writes_drained(ShardId shard) const {
    QD_ASSIGN(const auto state, current_state());
    const auto* placement = find_placement(*state.record, shard);
    if (placement == nullptr || placement->is_lost()) return true;
    const auto index = state.published->index;
    const auto deadline = Deadline::after(kDrainCallTimeout);
    if (placement->set.primary == deps_.self) {
        QD_TRY(await<bool>(
            [&](auto reply) { deps_.when_reconciled(uid_, index, deadline, std::move(reply)); }));
        return state.collection->stale_writes_drained(shard, fence_version_);
    }
    QD_ASSIGN(const auto drained, await<NumberResponse>([&](auto reply) {
                  kWritesDrainedMethod.call(*deps_.calls, placement->set.primary,
                                            {{uid_, incarnation_, shard}, index, fence_version_},
                                            deadline, std::move(reply));
              }));
    return drained.value != 0;
}

}  // namespace qdrantd::cluster
