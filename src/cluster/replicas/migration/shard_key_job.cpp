// SPDX-License-Identifier: Apache-2.0
// The job reads from the source's replica on this peer. A target that was already active keeps its
// own points, receives only those that it lacks, and holds no writes.
#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>
#include <qdrantd/cluster/replicas/migration/migration_job.hpp>
#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

class ShardKeyJob final : public MigrationJob {
  public:
    using Stage = meta::ShardStage;

    ShardKeyJob(const Dependencies& dependencies, const std::atomic<bool>& stopping,
                const std::string& name, const meta::CollectionRecord& record,
                const meta::Transfer& transfer)
        : MigrationJob(dependencies, stopping, name, record),
          key_(transfer.key),
          encoded_filter_(transfer.filter),
          source_(key_.shard),
          target_(*key_.to_shard) {}

    Status run() override {
        for (;;) {
            QD_ASSIGN(const auto state, current_state());
            switch (target_of(state).stage) {
                case Stage::kAbandoned:
                    return Error{ErrorCode::kCancelled, "the migration was aborted"};
                case Stage::kClosing:
                    // An earlier attempt left writes held, so release them first.
                    QD_TRY(set_fence(Fence::kResumeOnSources));
                    break;
                case Stage::kPartial:
                    QD_TRY(copy(true));
                    QD_TRY(migration_.cut_over());
                    break;
                case Stage::kActiveRead:
                    QD_TRY(wait_for_peers(*state.published));
                    return step(Stage::kActiveRead, Stage::kActive);
                case Stage::kActive:
                    QD_TRY(copy(false));
                    return step(Stage::kActive, Stage::kActive);
            }
        }
    }

    [[nodiscard]] std::optional<TransferStage> progress() const override {
        auto stage = *progress_.read();
        if (stage) stage->done = migration_.scanned_points();
        return stage;
    }

  private:
    /// A transfer between the same shards with another filter needs a job of its own.
    [[nodiscard]] bool is_responsible(const meta::CollectionRecord& record) const override {
        return find_placement(record, source_) != nullptr &&
               find_placement(record, target_) != nullptr &&
               std::any_of(record.transfers.begin(), record.transfers.end(), [&](const auto& item) {
                   return item.key == key_ && item.filter == encoded_filter_;
               });
    }
    [[nodiscard]] const meta::ShardPlacement& source_of(const State& state) const {
        return *find_placement(*state.record, source_);
    }
    [[nodiscard]] const meta::ShardPlacement& target_of(const State& state) const {
        return *find_placement(*state.record, target_);
    }

    /// A resync may have replaced the source's log, and a forced promotion may have lost migrated
    /// points.
    [[nodiscard]] Result<std::uint64_t> generation() const override {
        QD_ASSIGN(const auto state, current_state());
        const auto* replica = source_of(state).set.find(deps_.self);
        if (replica == nullptr || !replica->in_sync) return source_unavailable("in sync");
        return replica->incarnation.value + target_of(state).set.forced_promotions;
    }

    [[nodiscard]] Result<Client> reader_of(ShardId source) const override {
        QD_ASSIGN(const auto state, current_state());
        if (auto replica = state.collection->here(source)) return replica;
        return source_unavailable("open");
    }

    [[nodiscard]] Error source_unavailable(std::string_view expected) const {
        return {ErrorCode::kUnavailable,
                fmt::format("the replica of shard {} of `{}` on peer {} is not {}", source_.value,
                            name_, deps_.self.value, expected)};
    }

    [[nodiscard]] Result<shard::ChangedPoints> changed_since(ShardId source,
                                                             OpSeq seq) const override {
        return changes_of_local_replica(deps_, {uid_, incarnation_, source}, seq);
    }

    /// Unlike resharding, this job outlives a loss of quorum. Its writes therefore carry
    /// timestamps, by which they are merged if a degraded primary acknowledged them.
    [[nodiscard]] collection::WriteOptions write_options() const override { return {}; }

    Status set_fence(Fence fence) override {
        if (fence == Fence::kResumeOnSources) return step(Stage::kClosing, Stage::kPartial);
        if (fence == Fence::kSwitchToTargets)
            return step(Stage::kClosing, Stage::kActiveRead, fence_version_);
        QD_TRY(step(Stage::kPartial, Stage::kClosing));
        QD_ASSIGN(const auto state, current_state());
        fence_version_ = source_of(state).min_keys_version;
        return {};
    }

    Status step(Stage before, Stage stage, std::uint64_t min_keys_version = 0) const {
        QD_TRY(current_state());
        auto proposed = propose(
            meta::SetShardStage{name_, incarnation_, key_, before, stage, min_keys_version});
        log_info("cluster", "point_migration_stage", "collection={:?} shard={} stage={} done={}",
                 name_, target_.value, static_cast<int>(stage), proposed.ok());
        return proposed;
    }

    Status copy(bool mirror) {
        QD_ASSIGN(const bool scanned, migration_.is_scanned());
        if (!scanned) QD_TRY(scan(mirror));
        return migration_.catch_up();
    }

    Status scan(bool mirror) {
        model::Filter filter;
        if (!encoded_filter_.empty()) {
            QD_ASSIGN(auto request, model::read_wire<model::CountRequest>(encoded_filter_));
            filter = std::move(request.filter).value_or(model::Filter());
        }
        QD_ASSIGN(const auto total, migration_.count(source_, filter));
        *progress_.lock() = {TransferStage::Kind::kSending, SystemClock::instance().now(), 0,
                             total};
        log_info("cluster", "point_migration_started", "collection={:?} from={} to={} points={}",
                 name_, source_.value, target_.value, total);
        // Points from an earlier attempt may have been deleted from the source since.
        if (mirror) QD_TRY(migration_.delete_matching(target_, {}));
        return migration_.scan({{{source_, std::move(filter)}},
                                collection::HashRing({source_}),
                                collection::HashRing({target_}),
                                mirror});
    }

    /// Until a peer has applied kActiveRead, it reads from the source, which has everything.
    Status wait_for_peers(const consensus::MetaSnapshot& published) const {
        QD_TRY(await<bool>([&](Reply<bool> reply) {
            deps_.when_applied_on_peers(published, Deadline::after(kProposalTimeout),
                                        [reply = std::move(reply)]() mutable { reply(true); });
        }));
        return {};
    }

    const meta::TransferKey key_;
    const std::string encoded_filter_;
    const ShardId source_;
    const ShardId target_;
    /// The retry timeout makes a job with an unreachable target give way to the other jobs.
    PointMigration migration_{
        *this, {.fixed_source_replica = true, .retry_timeout = std::chrono::seconds(10)}};
    Guarded<std::optional<TransferStage>> progress_;
};

}  // namespace

std::shared_ptr<MigrationJob> make_shard_key_job(const MigrationJob::Dependencies& dependencies,
                                                 const std::atomic<bool>& stopping,
                                                 const std::string& name,
                                                 const meta::CollectionRecord& record,
                                                 const meta::Transfer& transfer) {
    return std::make_shared<ShardKeyJob>(dependencies, stopping, name, record, transfer);
}

}  // namespace qdrantd::cluster
