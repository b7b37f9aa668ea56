// SPDX-License-Identifier: Apache-2.0
// Each stage starts once every reachable peer routes by the previous one, so that no request misses
// a point or sees it twice.
#include <algorithm>
#include <thread>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>
#include <qdrantd/cluster/replicas/migration/migration_job.hpp>
#include <qdrantd/replication/merge.hpp>
#include <qdrantd/replication/serving_lease.hpp>

#include "cluster/replicas/migration/migration_calls.hpp"

namespace qdrantd::cluster {

namespace {

constexpr Duration kChangedSinceTimeout = std::chrono::seconds(10);
constexpr Duration kRoutingVersionsTimeout = std::chrono::seconds(1);
/// A peer that has been unresponsive for this long no longer has a serving lease.
constexpr Duration kPeerResponseTimeout = std::chrono::seconds(3);
/// Requests time out earlier than this.
constexpr Duration kRequestDrainTimeout = std::chrono::seconds(120);
constexpr Duration kReshardPollInterval = std::chrono::milliseconds(5);

MigrationPlan plan_resharding(const meta::CollectionRecord& record) {
    const auto& change = *record.resharding;
    const auto sources = meta::resharding_sources(record);
    const auto without = change.up ? sources : meta::resharding_targets(record);
    auto with = without;
    with.push_back(change.shard);
    MigrationPlan plan{{},
                       collection::HashRing(change.up ? without : with),
                       collection::HashRing(change.up ? with : without)};
    for (const auto source : sources) {
        auto& filter = plan.sources[source];
        filter.must.emplace_back(plan.before.hash_ranges_of(source));
        filter.must_not.emplace_back(plan.after.hash_ranges_of(source));
    }
    return plan;
}

class ReshardingJob final : public MigrationJob {
  public:
    using Stage = meta::ReshardingStage;

    ReshardingJob(const Dependencies& dependencies, const std::atomic<bool>& stopping,
                  const std::string& name, const meta::CollectionRecord& record)
        : MigrationJob(dependencies, stopping, name, record),
          term_(dependencies.consensus->status().term) {}

    Status run() override {
        for (;;) {
            QD_ASSIGN(const auto state, current_state());
            const auto& record = *state.record;
            fence_version_ = record.resharding->version;
            switch (record.resharding->stage) {
                case Stage::kMigrating:
                    QD_TRY(migrate(record));
                    break;
                case Stage::kClosing:
                    // An earlier attempt left writes held, so release them first.
                    QD_TRY(set_fence(Fence::kResumeOnSources));
                    break;
                case Stage::kReadCommitted:
                    QD_TRY(wait_for_peers(Requests::kNew));
                    QD_TRY(step(Stage::kWriteCommitted));
                    break;
                case Stage::kWriteCommitted:
                    QD_TRY(clean_sources(record));
                    return step(Stage::kFinished);
                case Stage::kAborting:
                    QD_TRY(clean_targets(record));
                    return step(Stage::kFinished);
                case Stage::kFinished:
                    return {};
            }
        }
    }

  private:
    enum class Requests : std::uint8_t { kNew, kAll };

    /// A job ends with its term. Without quorum, its writes and the log positions that it read may
    /// belong to a divergent log suffix, which the shard does not keep in that form.
    [[nodiscard]] bool is_responsible(const meta::CollectionRecord& record) const override {
        const auto status = deps_.consensus->status();
        return status.role == raft::Role::kLeader && status.term == term_ && record.resharding &&
               !record.resharding->over();
    }

    /// Like current_state(), but also fails after a step that this job did not take, such as an
    /// abort.
    [[nodiscard]] Result<State> state_of_own_step() const {
        QD_ASSIGN(auto state, current_state());
        if (state.record->resharding->version == fence_version_) return state;
        return Error{ErrorCode::kUnavailable, "the stage of resharding has changed meanwhile"};
    }

    /// A forced promotion may have replaced a source's log, or lost migrated points.
    [[nodiscard]] Result<std::uint64_t> generation() const override {
        QD_ASSIGN(const auto state, state_of_own_step());
        std::uint64_t forced_promotions = 0;
        for (const auto& placement : state.record->shards) {
            if (placement.key == state.record->resharding->key)
                forced_promotions += placement.set.forced_promotions;
        }
        return forced_promotions;
    }

    [[nodiscard]] Result<Client> reader_of(ShardId source) const override {
        return client_of(source);
    }

    [[nodiscard]] Result<shard::ChangedPoints> changed_since(ShardId source,
                                                             OpSeq seq) const override {
        QD_ASSIGN(const auto state, state_of_own_step());
        const GlobalShardId shard{uid_, incarnation_, source};
        const auto primary = find_placement(*state.record, source)->set.primary;
        if (primary == deps_.self) return changes_of_local_replica(deps_, shard, seq);
        QD_ASSIGN(auto response, await<replica_calls::ChangesResponse>([&](auto reply) {
                      replica_calls::kChangedSince.call(*deps_.calls, primary, {{shard}, seq},
                                                        Deadline::after(kChangedSinceTimeout),
                                                        std::move(reply));
                  }));
        return std::move(response.changed);
    }

    /// The routing version lets the next job fence off these writes.
    [[nodiscard]] collection::WriteOptions write_options() const override {
        collection::WriteOptions options;
        options.id = {replication::kMigrationOrigin, Random::entropy()};
        options.routing_version = fence_version_;
        return options;
    }

    Status set_fence(Fence fence) override {
        if (fence == Fence::kHoldWrites) return step(Stage::kClosing);
        return step(fence == Fence::kResumeOnSources ? Stage::kMigrating : Stage::kReadCommitted);
    }

    Status step(Stage stage) {
        QD_ASSIGN(const auto before, state_of_own_step());
        const auto& change = *before.record->resharding;
        auto proposed =
            propose(meta::StepResharding{name_, incarnation_, fence_version_, stage, token_});
        log_info("cluster", "resharding_stage",
                 "collection={:?} direction={} shard={} stage={} done={}", name_,
                 change.up ? "up" : "down", change.shard.value, static_cast<int>(stage),
                 proposed.ok());
        if (!proposed.ok() || stage == Stage::kFinished) return proposed;
        QD_ASSIGN(const auto after, current_state());
        // If an abort has followed already, the old version makes the next request fail.
        const auto& next = *after.record->resharding;
        if (next.stage == stage && next.owner_token == token_) fence_version_ = next.version;
        return {};
    }

    Status migrate(const meta::CollectionRecord& record) {
        QD_ASSIGN(const bool scanned, migration_.is_scanned());
        if (!scanned || record.resharding->owner_token != token_) {
            migration_.reset();
            // Every peer must know that writes may need rerouting, and must hide the copied points.
            QD_TRY(wait_for_peers(Requests::kAll));
            QD_TRY(step(Stage::kMigrating));
            // Points from an earlier attempt may have been deleted from the sources since.
            QD_TRY(clean_targets(record));
            QD_TRY(migration_.scan(plan_resharding(record)));
        }
        QD_TRY(migration_.catch_up());
        return migration_.cut_over();
    }

    Status clean_sources(const meta::CollectionRecord& record) {
        // Older requests still look for points on their previous shards.
        QD_TRY(wait_for_peers(Requests::kAll));
        if (!record.resharding->up) return {};
        return clean(meta::resharding_sources(record), plan_resharding(record).after);
    }

    Status clean_targets(const meta::CollectionRecord& record) {
        const auto targets = meta::resharding_targets(record);
        for (const auto target : targets)
            QD_TRY(migration_.wait_for_stale_writes(target));
        return clean(targets, plan_resharding(record).before);
    }

    /// Deletes the points that `ring` does not assign to their shard.
    Status clean(const std::vector<ShardId>& shards, const collection::HashRing& ring) {
        for (const auto shard : shards) {
            QD_ASSIGN(const auto state, state_of_own_step());
            if (find_placement(*state.record, shard)->is_lost()) continue;
            model::Filter foreign;
            foreign.must_not.emplace_back(ring.hash_ranges_of(shard));
            QD_ASSIGN(const auto deleted, migration_.delete_matching(shard, std::move(foreign)));
            if (deleted > 0)
                log_info("cluster", "resharding_cleanup", "collection={:?} shard={} points={}",
                         name_, shard.value, deleted);
        }
        return {};
    }

    /// Waits until every reachable peer routes new requests by the current stage. With kAll, it
    /// also waits for the requests that were routed by an older one.
    Status wait_for_peers(Requests scope) const {
        QD_ASSIGN(const auto initial, state_of_own_step());
        auto response_deadline = Deadline::after(kPeerResponseTimeout);
        const auto overall_deadline =
            Deadline::after(initial.record->resharding->blocks_writes() ? kPeerResponseTimeout
                                                                        : kRequestDrainTimeout);
        for (const auto& [peer, uri] : initial.published->state.peers()) {
            for (;; std::this_thread::sleep_for(kReshardPollInterval)) {
                QD_ASSIGN(const auto state, state_of_own_step());
                // A peer that is down has no requests left, and an unresponsive one loses its
                // serving lease.
                if (peer != deps_.self &&
                    (deps_.calls->connection_refused(peer) || deps_.calls->unresponsive(peer))) {
                    wait_for_lease_expiry(peer, initial.published->index);
                    break;
                }
                const auto oldest = oldest_routing_version(state, peer, scope);
                if (oldest.ok() && *oldest >= fence_version_) break;
                if (oldest.ok()) response_deadline = Deadline::after(kPeerResponseTimeout);
                if (response_deadline.passed() || overall_deadline.passed()) {
                    log_warn("cluster", "resharding_peer_timeout", "collection={:?} peer={}", name_,
                             peer.value);
                    break;
                }
            }
        }
        return {};
    }

    /// A peer that is skipped may route by the previous step until its lease expires.
    void wait_for_lease_expiry(PeerId peer, std::uint64_t index) const {
        const auto remaining = await<Duration>([&](auto reply) {
            deps_.control_loop->lease_remaining(peer, index, std::move(reply));
        });
        std::this_thread::sleep_for(remaining.ok() ? *remaining
                                                   : replication::kLeaseDurationWithDrift);
    }

    [[nodiscard]] Result<std::uint64_t> oldest_routing_version(const State& state, PeerId peer,
                                                               Requests scope) const {
        QD_ASSIGN(const auto response, await<replica_calls::RoutingResponse>([&](auto reply) {
                      if (peer == deps_.self)
                          return reply(
                              replica_calls::RoutingResponse{state.collection->routing_versions()});
                      replica_calls::kRoutingVersions.call(
                          *deps_.calls, peer, {{uid_, incarnation_, ShardId(0)}},
                          Deadline::after(kRoutingVersionsTimeout), std::move(reply));
                  }));
        return scope == Requests::kNew ? response.versions.newest : response.versions.oldest;
    }

    const std::uint64_t term_;
    /// Distinguishes this job's stage changes from those of other jobs.
    const std::uint64_t token_ = std::max<std::uint64_t>(Random::entropy(), 1);
    PointMigration migration_{*this, {}};
};

}  // namespace

std::shared_ptr<MigrationJob> make_resharding_job(const MigrationJob::Dependencies& dependencies,
                                                  const std::atomic<bool>& stopping,
                                                  const std::string& name,
                                                  const meta::CollectionRecord& record) {
    return std::make_shared<ReshardingJob>(dependencies, stopping, name, record);
}

}  // namespace qdrantd::cluster
