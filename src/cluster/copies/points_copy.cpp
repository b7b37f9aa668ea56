// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/copies/points_copy.hpp>

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/common/log.hpp>
#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

using meta::ShardStage;

constexpr std::size_t kBatch = MigrationPageSize::kPointsMax;
/// The log is followed during the scan, so that it is not truncated before the scan ends.
constexpr std::size_t kPagesPerFollow = 32;
constexpr Duration kPart = std::chrono::seconds(30);
constexpr Duration kEntryTime = std::chrono::seconds(10);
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
struct PointsCopy::Now {
    std::shared_ptr<const consensus::Published> published;
    std::string name;
    meta::CollectionPtr record;
    Registry::CollectionPtr collection;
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
        options.hidden_too = collection->config()->optimizers.prevent_unoptimized.value_or(false);
        return options;
    }
};

Result<PointsCopy::Now> PointsCopy::look() const {
    QD_TRY(keep_going());
    Now now;
    now.published = parts_.log->published();
    now.collection = parts_.registry->find(shard_.uid, shard_.incarnation);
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

Status PointsCopy::run() {
    for (;;) {
        QD_ASSIGN(const auto now, look());
        switch (now.target.stage) {
            case ShardStage::kAbandoned:
                return over();
            case ShardStage::kClosing:
                // Of an earlier try: others must be able to write.
                QD_TRY(step(ShardStage::kClosing, ShardStage::kPartial));
                break;
            case ShardStage::kPartial:
                QD_TRY(fill());
                QD_TRY(hand_over());
                break;
            case ShardStage::kActiveRead: {
                // Who reads by older keys finds everything in the source until then.
                const auto shown = answer_of<bool>([&](Reply<bool> reply) {
                    parts_.when_shown(*now.published, Deadline::after(kEntryTime),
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
Status PointsCopy::fill() {
    QD_ASSIGN(const auto now, look());
    QD_TRY(check_source(now));
    if (!copied_) QD_TRY(copy_all(now));
    // Checked before writes are held, too, so that a peer that stays away does not disturb them.
    auto merged = wait_until_merged(now.record, Deadline::after(kMergedWithin));
    if (merged.ok() && now.mirrors()) return catch_up_.run([this] { return catch_up(); });
    // An active target needs only the points that exist by now.
    QD_TRY(catch_up());
    return merged;
}

Status PointsCopy::check_source(const Now& now) {
    const auto* replica = now.source.set.find(parts_.self);
    if (replica == nullptr || !replica->in_sync)
        return Error{ErrorCode::kUnavailable, "the source replica on this peer is not in sync"};
    // A resync may have replaced the log that `covered_` refers to.
    if (std::exchange(incarnation_, replica->incarnation) != replica->incarnation) copied_ = false;
    return {};
}

Result<std::size_t> PointsCopy::catch_up() {
    QD_ASSIGN(const auto now, look());
    QD_ASSIGN(const auto end, answer_of<shard::ShardInfo>([&](auto reply) {
                  now.here->info({Deadline::after(kPart)}, std::move(reply));
              }));
    std::size_t touched = 0;
    while (covered_ < end.applied) {
        QD_TRY(look());
        const auto before = covered_;
        QD_ASSIGN(const auto more, follow(now));
        touched += more;
        if (covered_ == before) break;
    }
    return touched;
}

Status PointsCopy::copy_all(const Now& now) {
    const auto count = [&](const Client& client, std::optional<model::Filter> filter) {
        return answer_of<std::uint64_t>([&](auto reply) {
            client->count({std::move(filter), true}, now.reading(), std::move(reply));
        });
    };
    QD_ASSIGN(const auto all, count(now.here, now.filter));
    *stage_.lock() = {CopyStage::Kind::kSending, SystemClock::instance().now(), 0, all};
    log_info("cluster", "points_copied", "collection={:?} from={} to={} points={}", now.name,
             key_.shard.value, key_.to_shard->value, all);
    if (now.mirrors()) {
        // What an earlier try left may be gone from the source by now.
        QD_ASSIGN(const auto left, count(now.into, std::nullopt));
        const auto emptied =
            left == 0 ? Result<model::UpdateResult>(model::UpdateResult{})
                      : answer_of<model::UpdateResult>([&](auto reply) {
                            now.into->update(model::DeletePoints{model::Filter{}},
                                             {true, Deadline::after(kPart), {}}, std::move(reply));
                        });
        if (!emptied.ok()) return emptied.error();
    }
    QD_ASSIGN(const auto before, answer_of<shard::ShardInfo>([&](auto reply) {
                  now.here->info({Deadline::after(kPart)}, std::move(reply));
              }));
    model::ScrollRequest request;
    request.limit = kBatch;
    request.filter = now.filter;
    request.with_vector = model::VectorSelector::all();
    covered_ = before.applied;
    for (std::size_t pages = 1;; ++pages) {
        QD_TRY(look());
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

Result<std::size_t> PointsCopy::follow(const Now& now) {
    const auto copy = now.collection->replica(key_.shard);
    if (!copy) return Error{ErrorCode::kUnavailable, "the shard is not here"};
    auto logged = copy->changed_since(covered_);
    // The log was truncated, so the next attempt scans again.
    if (!logged.ok() && logged.error().code == ErrorCode::kNotFound) copied_ = false;
    QD_ASSIGN(const auto changed, std::move(logged));
    for (std::size_t at = 0; at < changed.ids.size(); at += kBatch) {
        const auto end = std::min(at + kBatch, changed.ids.size());
        QD_TRY(renew(now, {changed.ids.begin() + static_cast<std::ptrdiff_t>(at),
                           changed.ids.begin() + static_cast<std::ptrdiff_t>(end)}));
    }
    covered_ = changed.until;
    return changed.ids.size();
}

/// Gives the target the state of now of these points.
Status PointsCopy::renew(const Now& now, const std::vector<model::PointId>& ids) {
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
        QD_ASSIGN(const auto left, answer_of<std::vector<model::Record>>([&](auto reply) {
                      now.into->retrieve({gone, {}, {}}, now.reading(), std::move(reply));
                  }));
        gone.clear();
        for (const auto& point : left)
            gone.push_back(point.id);
        const auto removed = gone.empty() ? Result<model::UpdateResult>(model::UpdateResult{})
                                          : answer_of<model::UpdateResult>([&](auto reply) {
                                                now.into->update(model::DeletePoints{gone},
                                                                 {true, Deadline::after(kPart), {}},
                                                                 std::move(reply));
                                            });
        if (!removed.ok()) return removed.error();
    }
    return {};
}

Status PointsCopy::put(const Now& now, std::vector<model::Record> records) {
    for (auto& upsert : split_into_upserts(std::move(records))) {
        if (!now.mirrors()) upsert.mode = model::UpdateMode::kInsertOnly;
        QD_ASSIGN(const auto done, answer_of<model::UpdateResult>([&](auto reply) {
                      now.into->update(std::move(upsert), {true, Deadline::after(kPart), {}},
                                       std::move(reply));
                  }));
        if (done.status != model::UpdateStatus::kCompleted)
            return Error{ErrorCode::kTimeout, "the target does not apply in time"};
    }
    return {};
}

/// Writes in the target's place wait from the first step to the last.
Status PointsCopy::hand_over() {
    QD_TRY(step(ShardStage::kPartial, ShardStage::kClosing));
    std::uint64_t closed_by = 0;
    auto rest = copy_the_rest(closed_by);
    if (rest.ok()) return step(ShardStage::kClosing, ShardStage::kActiveRead, closed_by);
    const auto opened = step(ShardStage::kClosing, ShardStage::kPartial);
    if (!opened.ok()) log_info("cluster", "still_closed", "error={:?}", describe(opened.error()));
    return rest;
}

Status PointsCopy::copy_the_rest(std::uint64_t& closed_by) {
    const auto deadline = Deadline::after(catch_up_.hold());
    QD_ASSIGN(const auto now, look());
    QD_TRY(check_source(now));
    if (!copied_) return Error{ErrorCode::kUnavailable, "the source replica was resynced"};
    closed_by = now.source.writes_from;
    QD_TRY(wait_until_clear(closed_by, now.published->index, deadline));
    QD_TRY(wait_until_merged(now.record, Deadline::after(kMergedWithin)));
    // Behind everything that was let in before. It names nothing, so it changes nothing; other
    // peers refuse an empty list of points.
    const auto source = now.collection->shard(key_.shard);
    QD_ASSIGN(const auto last, answer_of<model::UpdateResult>([&](auto reply) {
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

Status PointsCopy::wait_until_clear(std::uint64_t keys_version, std::uint64_t index,
                                    Deadline deadline) {
    while (!deadline.passed()) {
        QD_ASSIGN(const auto now, look());
        const auto clear = is_clear({shard_.uid, shard_.incarnation, key_.shard},
                                    now.source.set.primary, {index, keys_version}, deadline);
        if (clear.ok() && *clear) return {};
        pause(kPause);
    }
    return Error{ErrorCode::kTimeout, "earlier writes to the source did not end in time"};
}

Status PointsCopy::step(ShardStage before, ShardStage stage, std::uint64_t writes_from) {
    QD_ASSIGN(const auto now, look());
    meta::SetShardStage change{now.name, shard_.incarnation, key_, before, stage, writes_from};
    QD_ASSIGN(const bool done, answer_of<bool>([&](auto reply) {
                  parts_.log->propose(std::move(change), Deadline::after(kEntryTime),
                                      std::move(reply));
              }));
    log_info("cluster", "shard_stage", "collection={:?} shard={} stage={} done={}", now.name,
             key_.to_shard->value, static_cast<int>(stage), done);
    if (done) return {};
    return Error{ErrorCode::kUnavailable, "the target's stage has changed meanwhile"};
}

}  // namespace qdrantd::cluster
