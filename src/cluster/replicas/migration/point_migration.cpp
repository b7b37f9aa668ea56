// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/point_migration.hpp>

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

using meta::ShardStage;

constexpr std::size_t kBatch = MigrationPageSize::kPointsMax;
/// The log is followed during the scan, so that it is not truncated before the scan ends.
constexpr std::size_t kPagesPerFollow = 32;
constexpr Duration kPart = std::chrono::seconds(30);
constexpr Duration kMigrationProposalTimeout = std::chrono::seconds(10);
/// How long peers may take to confirm that they hold no unmerged writes.
constexpr Duration kMergedWithin = std::chrono::seconds(1);
constexpr Duration kPause = std::chrono::milliseconds(5);

Error over() { return {ErrorCode::kCancelled, "the transfer is not listed any more"}; }

/// Which points of the source are copied.
Result<std::optional<model::Filter>> filter_of(const meta::Transfer& transfer) {
    if (transfer.filter.empty()) return std::optional<model::Filter>();
    QD_ASSIGN(auto chosen, model::read_wire<model::CountRequest>(transfer.filter));
    return std::move(chosen.filter);
}

}  // namespace

/// The transfer as the newest metadata has it.
struct PointMigration::CurrentState {
    std::shared_ptr<const consensus::MetaSnapshot> published;
    std::string name;
    meta::CollectionPtr record;
    CollectionRegistry::CollectionPtr collection;
    meta::ShardPlacement source, target;
    std::optional<model::Filter> filter;
    Client here;  // the copy of the source on this peer
    Client into;  // all copies of the target
    /// It is to be as the source is; else it has points of its own, which stay.
    [[nodiscard]] bool mirrors() const { return target.stage != ShardStage::kActive; }
    /// Of a part of the work: no point may be missed, seen by others or not.
    [[nodiscard]] collection::ReadOptions reading() const {
        collection::ReadOptions options;
        options.deadline = Deadline::after(kPart);
        options.include_deferred = collection->config()->optimizers.prevent_unoptimized.value_or(false);
        return options;
    }
};

Result<PointMigration::CurrentState> PointMigration::current_state() const {
    QD_TRY(check_cancelled());
    CurrentState now;
    now.published = deps_.log->published();
    now.collection = deps_.registry->find(shard_.uid, shard_.incarnation);
    for (const auto& [name, record] : now.published->state.collections()) {
        if (record->uid != shard_.uid || record->incarnation != shard_.incarnation) continue;
        const auto listed = std::find_if(record->transfers.begin(), record->transfers.end(),
                                         [this](const auto& one) { return one.key == key_; });
        if (listed == record->transfers.end() || !now.collection) return over();
        now.name = name;
        now.record = record;
        QD_ASSIGN(now.filter, filter_of(*listed));
        for (const auto& placement : record->shards) {
            if (placement.shard == key_.shard) now.source = placement;
            if (placement.shard == *key_.to_shard) now.target = placement;
        }
        now.here = now.collection->here(key_.shard);
        now.into = now.collection->shard(*key_.to_shard);
        if (now.here && now.into) return now;
        return Error{ErrorCode::kUnavailable, "the shards are not known here yet"};
    }
    return over();
}

Status PointMigration::run() {
    for (;;) {
        QD_ASSIGN(const auto now, current_state());
        switch (now.target.stage) {
            case ShardStage::kAbandoned:
                return over();
            case ShardStage::kClosing:
                // Of an earlier try: others must be able to write.
                QD_TRY(step(ShardStage::kClosing, ShardStage::kPartial));
                break;
            case ShardStage::kPartial:
                QD_TRY(fill());
                QD_TRY(cut_over());
                break;
            case ShardStage::kActiveRead: {
                // Who reads by older keys finds everything in the source until then.
                const auto shown = await_reply<bool>([&](Reply<bool> reply) {
                    deps_.when_applied_on_peers(*now.published, Deadline::after(kMigrationProposalTimeout),
                                      [reply = std::move(reply)]() mutable { reply(true); });
                });
                if (!shown.ok()) return shown.error();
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

/// Until the target lacks little, or following the log no longer helps.
Status PointMigration::fill() {
    QD_ASSIGN(const auto now, current_state());
    QD_TRY(check_source(now));
    if (!copied_) QD_TRY(copy_all(now));
    // Checked before writes are held, too, so that a peer that stays away does not disturb them.
    auto merged = wait_until_merged(now.record, Deadline::after(kMergedWithin));
    if (merged.ok() && now.mirrors()) return catch_up_.run([this] { return catch_up(); });
    // An active target needs only the points that exist by now.
    QD_TRY(catch_up());
    return merged;
}

Status PointMigration::check_source(const CurrentState& now) {
    const auto* replica = now.source.set.find(deps_.self);
    if (replica == nullptr || !replica->in_sync)
        return Error{ErrorCode::kUnavailable, "the source replica on this peer is not in sync"};
    // A resync may have replaced the log that `covered_` refers to.
    if (std::exchange(incarnation_, replica->incarnation) != replica->incarnation) copied_ = false;
    return {};
}

Result<std::size_t> PointMigration::catch_up() {
    QD_ASSIGN(const auto now, current_state());
    QD_ASSIGN(const auto end, await_reply<shard::ShardInfo>([&](auto reply) {
                  now.here->info({Deadline::after(kPart)}, std::move(reply));
              }));
    std::size_t touched = 0;
    while (covered_ < end.applied) {
        QD_TRY(current_state());
        const auto before = covered_;
        QD_ASSIGN(const auto more, follow(now));
        touched += more;
        if (covered_ == before) break;
    }
    return touched;
}

Status PointMigration::copy_all(const CurrentState& now) {
    const auto count = [&](const Client& client, std::optional<model::Filter> filter) {
        return await_reply<std::uint64_t>([&](auto reply) {
            client->count({std::move(filter), true}, now.reading(), std::move(reply));
        });
    };
    QD_ASSIGN(const auto all, count(now.here, now.filter));
    *stage_.lock() = {TransferStage::Kind::kSending, SystemClock::instance().now(), 0, all};
    log_info("cluster", "points_copied", "collection={:?} from={} to={} points={}", now.name,
             key_.shard.value, key_.to_shard->value, all);
    if (now.mirrors()) {
        // What an earlier try left may be gone from the source by now.
        QD_ASSIGN(const auto left, count(now.into, std::nullopt));
        const auto emptied =
            left == 0 ? Result<model::UpdateResult>(model::UpdateResult{})
                      : await_reply<model::UpdateResult>([&](auto reply) {
                            now.into->update(model::DeletePoints{model::Filter{}},
                                             {true, Deadline::after(kPart), {}}, std::move(reply));
                        });
        if (!emptied.ok()) return emptied.error();
    }
    QD_ASSIGN(const auto before, await_reply<shard::ShardInfo>([&](auto reply) {
                  now.here->info({Deadline::after(kPart)}, std::move(reply));
              }));
    model::ScrollRequest request;
    request.limit = kBatch;
    request.filter = now.filter;
    request.with_vector = model::VectorSelector::all();
    covered_ = before.applied;
    for (std::size_t pages = 1;; ++pages) {
        QD_TRY(current_state());
        QD_ASSIGN(auto page, read_page(*now.here, request, now.reading()));
        const auto points = page.points.size();
        QD_TRY(put(now, std::move(page.points)));
        stage_.lock()->done += points;
        request.offset = page.next_offset;
        if (!request.offset) break;
        if (pages % kPagesPerFollow == 0) QD_TRY(follow(now));
    }
    copied_ = true;
    return {};
}

Result<std::size_t> PointMigration::follow(const CurrentState& now) {
    const auto copy = now.collection->replica(key_.shard);
    if (!copy) return Error{ErrorCode::kUnavailable, "the shard is not here"};
    auto appended = copy->changed_since(covered_);
    // The log was truncated, so the next attempt scans again.
    if (!appended.ok() && appended.error().code == ErrorCode::kNotFound) copied_ = false;
    QD_ASSIGN(const auto changed, std::move(appended));
    for (std::size_t at = 0; at < changed.ids.size(); at += kBatch) {
        const auto end = std::min(at + kBatch, changed.ids.size());
        QD_TRY(recopy_points(now, {changed.ids.begin() + static_cast<std::ptrdiff_t>(at),
                           changed.ids.begin() + static_cast<std::ptrdiff_t>(end)}));
    }
    covered_ = changed.until;
    return changed.ids.size();
}

/// Gives the target the state of now of these points.
Status PointMigration::recopy_points(const CurrentState& now, const std::vector<model::PointId>& ids) {
    model::ScrollRequest chosen;
    chosen.limit = ids.size();
    chosen.filter.emplace().must.emplace_back(model::HasIdCondition{ids});
    if (now.filter) {
        chosen.filter->must.emplace_back(
            model::SubFilter{std::make_shared<model::Filter>(*now.filter)});
    }
    chosen.with_vector = model::VectorSelector::all();
    std::set<model::PointId> missing(ids.begin(), ids.end());
    do {
        QD_ASSIGN(auto found, read_page(*now.here, chosen, now.reading()));
        for (const auto& point : found.points)
            missing.erase(point.id);
        QD_TRY(put(now, std::move(found.points)));
        chosen.offset = found.next_offset;
    } while (chosen.offset);
    if (now.mirrors()) {
        std::vector<model::PointId> gone(missing.begin(), missing.end());
        // Most may be of no concern to the target, whose log they would only fill.
        QD_ASSIGN(const auto left, await_reply<std::vector<model::Record>>([&](auto reply) {
                      now.into->retrieve({gone, {}, {}}, now.reading(), std::move(reply));
                  }));
        gone.clear();
        for (const auto& point : left)
            gone.push_back(point.id);
        const auto removed = gone.empty() ? Result<model::UpdateResult>(model::UpdateResult{})
                                          : await_reply<model::UpdateResult>([&](auto reply) {
                                                now.into->update(model::DeletePoints{gone},
                                                                 {true, Deadline::after(kPart), {}},
                                                                 std::move(reply));
                                            });
        if (!removed.ok()) return removed.error();
    }
    return {};
}

Status PointMigration::put(const CurrentState& now, std::vector<model::Record> records) {
    for (auto& upsert : split_into_upserts(std::move(records))) {
        if (!now.mirrors()) upsert.mode = model::UpdateMode::kInsertOnly;
        QD_ASSIGN(const auto done, await_reply<model::UpdateResult>([&](auto reply) {
                      now.into->update(std::move(upsert), {true, Deadline::after(kPart), {}},
                                       std::move(reply));
                  }));
        if (done.status != model::UpdateStatus::kCompleted)
            return Error{ErrorCode::kTimeout, "the target does not apply in time"};
    }
    return {};
}

/// Writes in the target's place wait from the first step to the last.
Status PointMigration::cut_over() {
    QD_TRY(step(ShardStage::kPartial, ShardStage::kClosing));
    std::uint64_t closed_by = 0;
    auto rest = copy_final_changes(closed_by);
    if (rest.ok()) return step(ShardStage::kClosing, ShardStage::kActiveRead, closed_by);
    const auto opened = step(ShardStage::kClosing, ShardStage::kPartial);
    if (!opened.ok()) log_info("cluster", "still_closed", "error={:?}", describe(opened.error()));
    return rest;
}

Status PointMigration::copy_final_changes(std::uint64_t& closed_by) {
    const auto deadline = Deadline::after(catch_up_.hold());
    QD_ASSIGN(const auto now, current_state());
    QD_TRY(check_source(now));
    if (!copied_) return Error{ErrorCode::kUnavailable, "the source replica was resynced"};
    closed_by = now.source.min_keys_version;
    QD_TRY(wait_for_stale_writes(closed_by, now.published->index, deadline));
    QD_TRY(wait_until_merged(now.record, Deadline::after(kMergedWithin)));
    // Behind everything that was let in before. It names nothing, so it changes nothing; other
    // peers refuse an empty list of points.
    const auto source = now.collection->shard(key_.shard);
    QD_ASSIGN(const auto last, await_reply<model::UpdateResult>([&](auto reply) {
                  source->update(model::DeleteVectors{}, {true, deadline, {}}, std::move(reply));
              }));
    if (!last.operation_id) return Error{ErrorCode::kTimeout, "the source does not log in time"};
    while (covered_.value < *last.operation_id) {
        if (deadline.passed()) {
            catch_up_.fell_behind();
            return Error{ErrorCode::kTimeout, "the last points took too long"};
        }
        const auto before = covered_;
        QD_TRY(follow(now));
        if (covered_ == before) pause(kPause);
    }
    return {};
}

Status PointMigration::wait_for_stale_writes(std::uint64_t keys_version, std::uint64_t index,
                                    Deadline deadline) {
    while (!deadline.passed()) {
        QD_ASSIGN(const auto now, current_state());
        const auto clear = stale_writes_drained({shard_.uid, shard_.incarnation, key_.shard},
                                    now.source.set.primary, {index, keys_version}, deadline);
        if (clear.ok() && *clear) return {};
        pause(kPause);
    }
    return Error{ErrorCode::kTimeout, "earlier writes to the source did not end in time"};
}

Status PointMigration::step(ShardStage before, ShardStage stage, std::uint64_t min_keys_version) {
    QD_ASSIGN(const auto now, current_state());
    meta::SetShardStage change{now.name, shard_.incarnation, key_, before, stage, min_keys_version};
    QD_ASSIGN(const bool done, await_reply<bool>([&](auto reply) {
                  deps_.log->propose(std::move(change), Deadline::after(kMigrationProposalTimeout),
                                      std::move(reply));
              }));
    log_info("cluster", "shard_stage", "collection={:?} shard={} stage={} done={}", now.name,
             key_.to_shard->value, static_cast<int>(stage), done);
    if (done) return {};
    return Error{ErrorCode::kUnavailable, "the target's stage has changed meanwhile"};
}

}  // namespace qdrantd::cluster
