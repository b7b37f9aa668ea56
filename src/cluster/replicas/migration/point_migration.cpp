// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/point_migration.hpp>

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

using meta::ShardStage;

constexpr std::size_t kRecopyBatchPoints = MigrationPageSize::kPointsMax;
/// The log is followed during the scan, so that it is not truncated before the scan ends.
constexpr std::size_t kPagesPerFollow = 32;
constexpr Duration kMigrationRequestTimeout = std::chrono::seconds(30);
constexpr Duration kMigrationProposalTimeout = std::chrono::seconds(10);
/// How long peers may take to confirm that they hold no unmerged writes.
constexpr Duration kMergeCheckTimeout = std::chrono::seconds(1);
constexpr Duration kMigrationPollInterval = std::chrono::milliseconds(5);

Error transfer_ended_error() { return {ErrorCode::kCancelled, "the transfer is no longer listed"}; }

/// Returns the filter that selects the points to copy.
Result<std::optional<model::Filter>> filter_of(const meta::Transfer& transfer) {
    if (transfer.filter.empty()) return std::optional<model::Filter>();
    QD_ASSIGN(auto request, model::read_wire<model::CountRequest>(transfer.filter));
    return std::move(request.filter);
}

}  // namespace

/// The transfer according to the latest metadata.
struct PointMigration::CurrentState {
    std::shared_ptr<const consensus::MetaSnapshot> published;
    std::string name;
    meta::CollectionPtr record;
    CollectionRegistry::CollectionPtr collection;
    meta::ShardPlacement source, target;
    std::optional<model::Filter> filter;
    Client local_source;   // the replica of the source on this peer
    Client target_client;  // routes to the replicas of the target
    /// Whether the target must mirror the source. Otherwise it has its own points, which stay.
    [[nodiscard]] bool mirrors() const { return target.stage != ShardStage::kActive; }
    /// Reads include deferred points, because the migration must not miss any.
    [[nodiscard]] collection::ReadOptions read_options() const {
        collection::ReadOptions options;
        options.deadline = Deadline::after(kMigrationRequestTimeout);
        options.include_deferred =
            collection->config()->optimizers.prevent_unoptimized.value_or(false);
        return options;
    }
};

Result<PointMigration::CurrentState> PointMigration::current_state() const {
    QD_TRY(check_cancelled());
    CurrentState current;
    current.published = deps_.log->published();
    current.collection = deps_.registry->find(shard_.uid, shard_.incarnation);
    for (const auto& [name, record] : current.published->state.collections()) {
        if (record->uid != shard_.uid || record->incarnation != shard_.incarnation) continue;
        const auto listed =
            std::find_if(record->transfers.begin(), record->transfers.end(),
                         [this](const auto& transfer) { return transfer.key == key_; });
        if (listed == record->transfers.end() || !current.collection) return transfer_ended_error();
        current.name = name;
        current.record = record;
        QD_ASSIGN(current.filter, filter_of(*listed));
        for (const auto& placement : record->shards) {
            if (placement.shard == key_.shard) current.source = placement;
            if (placement.shard == *key_.to_shard) current.target = placement;
        }
        current.local_source = current.collection->here(key_.shard);
        current.target_client = current.collection->shard(*key_.to_shard);
        if (current.local_source && current.target_client) return current;
        return Error{ErrorCode::kUnavailable,
                     "this peer does not know the source and target shards yet"};
    }
    return transfer_ended_error();
}

Status PointMigration::run() {
    for (;;) {
        QD_ASSIGN(const auto current, current_state());
        switch (current.target.stage) {
            case ShardStage::kAbandoned:
                return transfer_ended_error();
            case ShardStage::kClosing:
                // An earlier attempt left writes held, so release them first.
                QD_TRY(step(ShardStage::kClosing, ShardStage::kPartial));
                break;
            case ShardStage::kPartial:
                QD_TRY(fill());
                QD_TRY(cut_over());
                break;
            case ShardStage::kActiveRead: {
                // Until a peer has applied this stage, it reads from the source, which has
                // everything.
                const auto applied = sync_wait<bool>([&](Reply<bool> reply) {
                    deps_.when_applied_on_peers(
                        *current.published, Deadline::after(kMigrationProposalTimeout),
                        [reply = std::move(reply)]() mutable { reply(true); });
                });
                if (!applied.ok()) return applied.error();
                QD_TRY(step(ShardStage::kActiveRead, ShardStage::kActive));
                return {};
            }
            case ShardStage::kActive:
                QD_TRY(fill());
                QD_TRY(step(ShardStage::kActive, ShardStage::kActive));
                return {};
        }
    }
}

/// Copies until the target lacks little, or until following the log no longer helps.
Status PointMigration::fill() {
    QD_ASSIGN(const auto current, current_state());
    QD_TRY(check_source(current));
    if (!copied_) QD_TRY(copy_all(current));
    // Also checked before writes are held, so that an unreachable peer does not delay them.
    auto merged = wait_until_merged(current.record, Deadline::after(kMergeCheckTimeout));
    if (merged.ok() && current.mirrors()) return catch_up_.run([this] { return catch_up(); });
    // An active target needs only the points that exist now.
    QD_TRY(catch_up());
    return merged;
}

Status PointMigration::check_source(const CurrentState& current) {
    const auto* replica = current.source.set.find(deps_.self);
    if (replica == nullptr || !replica->in_sync)
        return Error{ErrorCode::kUnavailable, "the source replica on this peer is not in sync"};
    // A resync may have replaced the log that `covered_` refers to.
    if (std::exchange(incarnation_, replica->incarnation) != replica->incarnation) copied_ = false;
    return {};
}

Result<std::size_t> PointMigration::catch_up() {
    QD_ASSIGN(const auto current, current_state());
    QD_ASSIGN(const auto end, sync_wait<shard::ShardInfo>([&](auto reply) {
                  current.local_source->info({Deadline::after(kMigrationRequestTimeout)},
                                             std::move(reply));
              }));
    std::size_t touched = 0;
    while (covered_ < end.applied) {
        QD_TRY(current_state());
        const auto before = covered_;
        QD_ASSIGN(const auto more, follow(current));
        touched += more;
        if (covered_ == before) break;
    }
    return touched;
}

Status PointMigration::copy_all(const CurrentState& current) {
    const auto count = [&](const Client& client, std::optional<model::Filter> filter) {
        return sync_wait<std::uint64_t>([&](auto reply) {
            client->count({std::move(filter), true}, current.read_options(), std::move(reply));
        });
    };
    QD_ASSIGN(const auto total, count(current.local_source, current.filter));
    *stage_.lock() = {TransferStage::Kind::kSending, SystemClock::instance().now(), 0, total};
    log_info("cluster", "point_migration_started", "collection={:?} from={} to={} points={}",
             current.name, key_.shard.value, key_.to_shard->value, total);
    if (current.mirrors()) {
        // Points from an earlier attempt may have been deleted from the source since.
        QD_ASSIGN(const auto present, count(current.target_client, std::nullopt));
        const auto emptied =
            present == 0
                ? Result<model::UpdateResult>(model::UpdateResult{})
                : sync_wait<model::UpdateResult>([&](auto reply) {
                      current.target_client->update(
                          model::DeletePoints{model::Filter{}},
                          {true, Deadline::after(kMigrationRequestTimeout), {}}, std::move(reply));
                  });
        if (!emptied.ok()) return emptied.error();
    }
    QD_ASSIGN(const auto before, sync_wait<shard::ShardInfo>([&](auto reply) {
                  current.local_source->info({Deadline::after(kMigrationRequestTimeout)},
                                             std::move(reply));
              }));
    model::ScrollRequest request;
    request.limit = kRecopyBatchPoints;
    request.filter = current.filter;
    request.with_vector = model::VectorSelector::all();
    covered_ = before.applied;
    for (std::size_t pages = 1;; ++pages) {
        QD_TRY(current_state());
        QD_ASSIGN(auto page, read_page(*current.local_source, request, current.read_options()));
        const auto points = page.points.size();
        QD_TRY(put(current, std::move(page.points)));
        stage_.lock()->done += points;
        request.offset = page.next_offset;
        if (!request.offset) break;
        if (pages % kPagesPerFollow == 0) QD_TRY(follow(current));
    }
    copied_ = true;
    return {};
}

Result<std::size_t> PointMigration::follow(const CurrentState& current) {
    const auto replica = current.collection->replica(key_.shard);
    if (!replica)
        return Error{ErrorCode::kUnavailable,
                     fmt::format("shard {} of `{}` is not open on this peer", key_.shard.value,
                                 current.name)};
    auto appended = replica->changed_since(covered_);
    // The log was truncated, so the next attempt scans again.
    if (!appended.ok() && appended.error().code == ErrorCode::kNotFound) copied_ = false;
    QD_ASSIGN(const auto changed, std::move(appended));
    for (std::size_t offset = 0; offset < changed.ids.size(); offset += kRecopyBatchPoints) {
        const auto end = std::min(offset + kRecopyBatchPoints, changed.ids.size());
        QD_TRY(recopy_points(current, {changed.ids.begin() + static_cast<std::ptrdiff_t>(offset),
                                       changed.ids.begin() + static_cast<std::ptrdiff_t>(end)}));
    }
    covered_ = changed.until;
    return changed.ids.size();
}

/// Copies the current state of these points to the target.
Status PointMigration::recopy_points(const CurrentState& current,
                                     const std::vector<model::PointId>& ids) {
    model::ScrollRequest request;
    request.limit = ids.size();
    request.filter.emplace().must.emplace_back(model::HasIdCondition{ids});
    if (current.filter) {
        request.filter->must.emplace_back(
            model::SubFilter{std::make_shared<model::Filter>(*current.filter)});
    }
    request.with_vector = model::VectorSelector::all();
    std::set<model::PointId> missing(ids.begin(), ids.end());
    do {
        QD_ASSIGN(auto page, read_page(*current.local_source, request, current.read_options()));
        for (const auto& point : page.points)
            missing.erase(point.id);
        QD_TRY(put(current, std::move(page.points)));
        request.offset = page.next_offset;
    } while (request.offset);
    if (current.mirrors()) {
        std::vector<model::PointId> deleted(missing.begin(), missing.end());
        // Most of these points may never have reached the target, and would only fill its log.
        QD_ASSIGN(const auto present, sync_wait<std::vector<model::Record>>([&](auto reply) {
                      current.target_client->retrieve({deleted, {}, {}}, current.read_options(),
                                                      std::move(reply));
                  }));
        deleted.clear();
        for (const auto& point : present)
            deleted.push_back(point.id);
        const auto removed =
            deleted.empty()
                ? Result<model::UpdateResult>(model::UpdateResult{})
                : sync_wait<model::UpdateResult>([&](auto reply) {
                      current.target_client->update(
                          model::DeletePoints{deleted},
                          {true, Deadline::after(kMigrationRequestTimeout), {}}, std::move(reply));
                  });
        if (!removed.ok()) return removed.error();
    }
    return {};
}

Status PointMigration::put(const CurrentState& current, std::vector<model::Record> records) {
    for (auto& upsert : split_into_upserts(std::move(records))) {
        if (!current.mirrors()) upsert.mode = model::UpdateMode::kInsertOnly;
        QD_ASSIGN(const auto done, sync_wait<model::UpdateResult>([&](auto reply) {
                      current.target_client->update(
                          std::move(upsert), {true, Deadline::after(kMigrationRequestTimeout), {}},
                          std::move(reply));
                  }));
        if (done.status != model::UpdateStatus::kCompleted)
            return Error{ErrorCode::kTimeout,
                         "the target shard did not apply migrated points in time"};
    }
    return {};
}

/// Writes for the target are held from the first step to the last.
Status PointMigration::cut_over() {
    QD_TRY(step(ShardStage::kPartial, ShardStage::kClosing));
    std::uint64_t fence_version = 0;
    auto copied = copy_final_changes(fence_version);
    if (copied.ok()) return step(ShardStage::kClosing, ShardStage::kActiveRead, fence_version);
    const auto reopened = step(ShardStage::kClosing, ShardStage::kPartial);
    if (!reopened.ok())
        log_info("cluster", "write_fence_not_lifted", "uid={} shard={} error={:?}", shard_.uid,
                 shard_.shard.value, describe(reopened.error()));
    return copied;
}

Status PointMigration::copy_final_changes(std::uint64_t& fence_version) {
    const auto deadline = Deadline::after(catch_up_.hold());
    QD_ASSIGN(const auto current, current_state());
    QD_TRY(check_source(current));
    if (!copied_) return Error{ErrorCode::kUnavailable, "the source replica was resynced"};
    fence_version = current.source.min_keys_version;
    QD_TRY(wait_for_stale_writes(fence_version, current.published->index, deadline));
    QD_TRY(wait_until_merged(current.record, Deadline::after(kMergeCheckTimeout)));
    // This no-op write is ordered after every write that was admitted earlier. It deletes no
    // vectors, because other peers would reject an empty list of points.
    const auto source = current.collection->shard(key_.shard);
    QD_ASSIGN(const auto last, sync_wait<model::UpdateResult>([&](auto reply) {
                  source->update(model::DeleteVectors{}, {true, deadline, {}}, std::move(reply));
              }));
    if (!last.operation_id)
        return Error{ErrorCode::kTimeout, "the source shard did not log the barrier write in time"};
    while (covered_.value < *last.operation_id) {
        if (deadline.passed()) {
            catch_up_.fell_behind();
            return Error{ErrorCode::kTimeout, "timed out copying the final changes"};
        }
        const auto before = covered_;
        QD_TRY(follow(current));
        if (covered_ == before) pause(kMigrationPollInterval);
    }
    return {};
}

Status PointMigration::wait_for_stale_writes(std::uint64_t keys_version, std::uint64_t index,
                                             Deadline deadline) {
    while (!deadline.passed()) {
        QD_ASSIGN(const auto current, current_state());
        const auto drained =
            stale_writes_drained({shard_.uid, shard_.incarnation, key_.shard},
                                 current.source.set.primary, {index, keys_version}, deadline);
        if (drained.ok() && *drained) return {};
        pause(kMigrationPollInterval);
    }
    return Error{ErrorCode::kTimeout, "earlier writes to the source did not finish in time"};
}

Status PointMigration::step(ShardStage before, ShardStage stage, std::uint64_t min_keys_version) {
    QD_ASSIGN(const auto current, current_state());
    meta::SetShardStage change{current.name, shard_.incarnation, key_, before,
                               stage,        min_keys_version};
    QD_ASSIGN(const bool done, sync_wait<bool>([&](auto reply) {
                  deps_.log->propose(std::move(change), Deadline::after(kMigrationProposalTimeout),
                                     std::move(reply));
              }));
    log_info("cluster", "point_migration_stage", "collection={:?} shard={} stage={} done={}",
             current.name, key_.to_shard->value, static_cast<int>(stage), done);
    if (done) return {};
    return Error{ErrorCode::kUnavailable, "the target's stage has changed meanwhile"};
}

}  // namespace qdrantd::cluster
