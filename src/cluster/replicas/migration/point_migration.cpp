// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/point_migration.hpp>

#include <algorithm>
#include <set>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kCleanupPageIds = 1000;
/// The logs are followed during the scan, so that they are not truncated before the scan ends.
constexpr std::size_t kPagesPerFollow = 32;
constexpr Duration kMigrationRequestTimeout = std::chrono::seconds(30);
constexpr Duration kHeldRequestTimeout = std::chrono::seconds(10);
/// How long peers may take to confirm that they hold no unmerged writes.
constexpr Duration kMergeCheckTimeout = std::chrono::seconds(1);
constexpr Duration kHeldMergeCheckTimeout = std::chrono::seconds(3);
/// How long a new primary may take to apply what its predecessor had applied.
constexpr Duration kNewPrimaryApplyTimeout = std::chrono::seconds(3);
constexpr Duration kMigrationPollInterval = std::chrono::milliseconds(5);
constexpr Duration kUnavailableRetryDelay = std::chrono::milliseconds(200);

/// Whether the error comes from a peer or a shard that is unavailable or overloaded.
bool is_transient_shard_error(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
           error.code == ErrorCode::kRateLimited || error.code == ErrorCode::kInternal;
}

Error migration_timeout(std::string_view awaited, ShardId shard) {
    return {ErrorCode::kTimeout,
            fmt::format("timed out waiting for {} of shard {}", awaited, shard.value)};
}

std::vector<model::PointId> record_ids(const std::vector<model::Record>& records) {
    std::vector<model::PointId> ids;
    for (const auto& record : records)
        ids.push_back(record.id);
    return ids;
}

std::optional<model::Filter> filter_unless_empty(model::Filter filter) {
    return filter.empty() ? std::nullopt : std::optional(std::move(filter));
}

}  // namespace

Status PointMigration::check_valid() {
    QD_ASSIGN(const auto generation, context_.generation());
    if (std::exchange(generation_, generation) == generation || phase_ == Phase::kIdle) return {};
    phase_ = Phase::kIdle;
    return Error{ErrorCode::kPreconditionFailed,
                 "a source or target was replaced during the migration, which starts again"};
}

Result<bool> PointMigration::is_scanned() {
    QD_ASSIGN(const auto generation, context_.generation());
    if (generation != generation_ || phase_ == Phase::kScanning) phase_ = Phase::kIdle;
    return phase_ == Phase::kScanned;
}

Deadline PointMigration::request_deadline() const {
    return Deadline::after(hold_deadline_.is_never() ? kMigrationRequestTimeout
                                                     : kHeldRequestTimeout);
}

bool PointMigration::wait_for_retry(const Error& error, TimePoint first_attempt) const {
    if (!is_transient_shard_error(error) || hold_deadline_.passed() ||
        SystemClock::instance().now() - first_attempt >= options_.retry_timeout)
        return false;
    std::this_thread::sleep_for(hold_deadline_.is_never() ? kUnavailableRetryDelay
                                                          : kMigrationPollInterval);
    return true;
}

template <typename T, typename Call>
Result<T> PointMigration::request(ShardId shard, Role role, const Call& call) {
    const bool from_source = role != Role::kReplicas;
    const auto attempt = [&]() -> Result<T> {
        QD_ASSIGN(const auto client,
                  from_source ? context_.reader_of(shard) : context_.client_of(shard));
        collection::ReadOptions options{request_deadline()};
        options.stale_allowed = from_source && options_.fixed_source_replica;
        options.include_deferred = context_.defers_points();  // no point may be missed
        return context_.await<T>([&](Reply<T> reply) { call(*client, options, std::move(reply)); });
    };
    for (const auto first_attempt = SystemClock::instance().now();;) {
        QD_TRY(check_valid());
        auto result = attempt();
        if (result.ok()) return result;
        // The response may have been too large.
        const bool smaller = role == Role::kSourcePage && page_size_.shrink();
        if (smaller && !is_transient_shard_error(result.error())) continue;
        if (!wait_for_retry(result.error(), first_attempt))
            return with_context(fmt::format("shard {}", shard.value), std::move(result).error());
    }
}

Status PointMigration::scan(MigrationPlan plan) {
    reset();
    QD_TRY(check_valid());
    phase_ = Phase::kScanning;
    plan_ = std::move(plan);
    covered_.clear();
    scanned_points_ = 0;
    for (const auto& [source, filter] : plan_->sources)
        QD_TRY(scan_source(source));
    phase_ = Phase::kScanned;
    return {};
}

Status PointMigration::scan_source(ShardId source) {
    QD_ASSIGN(covered_[source], applied_seq(source));
    model::ScrollRequest scroll;
    scroll.filter = filter_unless_empty(plan_->sources.at(source));
    const auto scanned_before = scanned_points();
    for (std::size_t pages = 1;; ++pages) {
        QD_ASSIGN(const auto copied, copy_page(source, scroll));
        scanned_points_ += copied.size();
        if (!scroll.offset) break;
        if (pages % kPagesPerFollow != 0) continue;
        for (const auto& [followed, seq] : covered_)
            QD_TRY(follow(followed));
    }
    log_info("cluster", "shard_points_migrated", "collection={:?} from={} points={}",
             context_.collection_name(), source.value, scanned_points() - scanned_before);
    return {};
}

Result<std::vector<model::PointId>> PointMigration::copy_page(ShardId source,
                                                              model::ScrollRequest& scroll) {
    scroll.with_vector = model::VectorSelector::all();
    const auto read = [&](auto& client, const auto& options, auto reply) {
        scroll.limit = page_size_.points();
        client.scroll(scroll, options, std::move(reply));
    };
    QD_ASSIGN(auto page, request<model::ScrollPage>(source, Role::kSourcePage, read));
    page_size_.observe(page.points);
    scroll.offset = page.next_offset;
    auto ids = record_ids(page.points);
    std::map<ShardId, std::vector<model::Record>> by_target;
    for (auto& record : page.points)
        by_target[plan_->after.owner(record.id)].push_back(std::move(record));
    for (auto& [target, records] : by_target) {
        for (auto& upsert : split_into_upserts(std::move(records))) {
            if (!plan_->mirror) upsert.mode = model::UpdateMode::kInsertOnly;
            QD_TRY(write(target, std::move(upsert)));
        }
    }
    return ids;
}

Status PointMigration::write(ShardId shard, const model::WriteBatch& batch) {
    const auto send = [&](auto& client, const auto& read, auto reply) {
        auto options = context_.write_options();
        options.deadline = read.deadline;
        client.update(batch, options, std::move(reply));
    };
    QD_ASSIGN(const auto result, request<model::UpdateResult>(shard, Role::kReplicas, send));
    if (result.status == model::UpdateStatus::kCompleted) return {};
    return migration_timeout("a migration write", shard);
}

Result<OpSeq> PointMigration::applied_seq(ShardId source) {
    const auto read = [](auto& client, const auto& options, auto reply) {
        client.info(options, std::move(reply));
    };
    QD_ASSIGN(const auto info, request<shard::ShardInfo>(source, Role::kSource, read));
    return info.applied;
}

Result<std::uint64_t> PointMigration::count(ShardId source, const model::Filter& filter) {
    return request<std::uint64_t>(
        source, Role::kSource, [&](auto& client, const auto& options, auto reply) {
            client.count({filter_unless_empty(filter), true}, options, std::move(reply));
        });
}

Status PointMigration::catch_up() {
    // Also checked before writes are held, so that an unreachable peer does not delay them.
    auto merged = wait_until_merged(kMergeCheckTimeout);
    if (merged.ok() && plan_->mirror) return catch_up_.run([this] { return follow_all(); });
    // One round keeps the logs from being truncated past this migration. A target that does not
    // mirror needs only the points that exist now.
    QD_TRY(follow_all());
    return merged;
}

/// A write merged after the switch would be compared with a migrated point, which has lost its
/// timestamp.
Status PointMigration::wait_until_merged(Duration timeout) {
    const auto deadline = Deadline::after(timeout);
    for (Duration backoff = std::chrono::milliseconds(2);; backoff *= 2) {
        auto merged = context_.check_merged();
        if (merged.ok() || deadline.passed() || !is_transient_shard_error(merged.error()))
            return merged;
        std::this_thread::sleep_for(std::min(backoff, deadline.left()));
    }
}

Result<std::size_t> PointMigration::follow_all() {
    std::size_t changed = 0;
    for (const auto& [source, covered] : covered_) {
        QD_ASSIGN(const auto end, applied_seq(source));
        while (covered < end) {
            const auto before = covered;
            QD_ASSIGN(const auto more, follow(source));
            changed += more;
            // A new primary may not have applied that much yet.
            if (covered == before) break;
        }
    }
    return changed;
}

Result<std::size_t> PointMigration::follow(ShardId source) {
    QD_ASSIGN(auto changes, next_changes(source));
    auto& ids = changes.ids;
    std::erase_if(ids, [&](const auto& id) {
        return plan_->before.owner(id) != source || plan_->after.owner(id) == source;
    });
    for (auto first = ids.begin(); first != ids.end();) {
        const auto last =
            first + std::min<std::ptrdiff_t>(ids.end() - first, MigrationPageSize::kPointsMax);
        QD_TRY(copy_changed(source, {first, last}));
        first = last;
    }
    covered_[source] = changes.until;
    return ids.size();
}

Result<shard::ChangedPoints> PointMigration::next_changes(ShardId source) {
    const auto apply_deadline = Deadline::after(kNewPrimaryApplyTimeout);
    for (const auto first_attempt = SystemClock::instance().now();;) {
        QD_TRY(check_valid());
        auto changes = context_.changed_since(source, covered_[source]);
        if (changes.ok()) return changes;
        auto error =
            with_context(fmt::format("the log of shard {}", source.value), changes.error());
        if (error.code == ErrorCode::kNotFound) {
            if (options_.fixed_source_replica || apply_deadline.passed()) {
                phase_ = Phase::kIdle;  // the log was truncated, so the next attempt scans again
                return error;
            }
            error.code = ErrorCode::kUnavailable;
        }
        if (!wait_for_retry(error, first_attempt)) return error;
    }
}

/// Copies the current state of these points, which includes their absence.
Status PointMigration::copy_changed(ShardId source, std::vector<model::PointId> ids) {
    std::set<model::PointId> absent(ids.begin(), ids.end());
    model::ScrollRequest scroll;
    scroll.filter = plan_->sources.at(source);
    scroll.filter->must.emplace_back(model::HasIdCondition{std::move(ids)});
    do {
        QD_ASSIGN(const auto copied, copy_page(source, scroll));
        for (const auto& id : copied)
            absent.erase(id);
    } while (scroll.offset);
    if (!plan_->mirror) return {};
    std::map<ShardId, std::vector<model::PointId>> by_target;
    for (const auto& id : absent)
        by_target[plan_->after.owner(id)].push_back(id);
    for (const auto& [target, deleted] : by_target)
        QD_TRY(delete_existing(target, deleted));
    return {};
}

/// Most of these points may never have reached the target, and would only fill its log.
Status PointMigration::delete_existing(ShardId target, const std::vector<model::PointId>& ids) {
    const auto read = [&](auto& client, const auto& options, auto reply) {
        client.retrieve({ids, {}, {}}, options, std::move(reply));
    };
    QD_ASSIGN(const auto existing,
              request<std::vector<model::Record>>(target, Role::kReplicas, read));
    if (existing.empty()) return {};
    return write(target, model::DeletePoints{record_ids(existing)});
}

Result<std::size_t> PointMigration::delete_matching(ShardId shard, model::Filter filter) {
    model::ScrollRequest scroll;
    scroll.limit = kCleanupPageIds;
    scroll.filter = filter_unless_empty(std::move(filter));
    scroll.with_payload = {};
    const auto read = [&](auto& client, const auto& options, auto reply) {
        client.scroll(scroll, options, std::move(reply));
    };
    std::size_t deleted = 0;
    do {
        QD_ASSIGN(const auto page, request<model::ScrollPage>(shard, Role::kReplicas, read));
        if (!page.points.empty())
            QD_TRY(write(shard, model::DeletePoints{record_ids(page.points)}));
        deleted += page.points.size();
        scroll.offset = page.next_offset;
    } while (scroll.offset);
    return deleted;
}

Status PointMigration::cut_over() {
    using Fence = MigrationContext::Fence;
    QD_TRY(context_.set_fence(Fence::kHoldWrites));
    hold_deadline_ = Deadline::after(catch_up_.hold());
    auto copied = copy_final_changes();
    hold_deadline_ = Deadline::never();
    if (copied.ok()) return context_.set_fence(Fence::kSwitchToTargets);
    if (const auto resumed = context_.set_fence(Fence::kResumeOnSources); !resumed.ok())
        log_info("cluster", "write_fence_not_lifted", "collection={:?} error={:?}",
                 context_.collection_name(), describe(resumed.error()));
    return copied;
}

Status PointMigration::copy_final_changes() {
    for (const auto& [source, covered] : covered_)
        QD_TRY(wait_for_stale_writes(source));
    QD_TRY(wait_until_merged(kHeldMergeCheckTimeout));
    for (const auto& [source, covered] : covered_)
        QD_TRY(follow_to_barrier(source));
    return check_valid();
}

Status PointMigration::wait_for_stale_writes(ShardId shard) {
    for (;; std::this_thread::sleep_for(kMigrationPollInterval)) {
        QD_TRY(check_valid());
        const auto drained = context_.stale_writes_drained(shard);
        if (drained.ok() && *drained) return {};
        if (hold_deadline_.passed()) return migration_timeout("the earlier writes", shard);
    }
}

Status PointMigration::follow_to_barrier(ShardId source) {
    // This no-op write is ordered after every write that was admitted earlier. It deletes no
    // vectors, because other peers would reject an empty list of points.
    const auto send = [&](auto& client, const auto& /*read*/, auto reply) {
        auto options = context_.write_options();
        options.deadline = hold_deadline_;
        client.update(model::DeleteVectors{}, options, std::move(reply));
    };
    auto written = request<model::UpdateResult>(source, Role::kReplicas, send);
    // The final changes of an earlier source may have used up the hold, which must then grow.
    if (hold_deadline_.passed() && !(written.ok() && written->operation_id))
        catch_up_.fell_behind();
    QD_ASSIGN(const auto barrier, std::move(written));
    if (!barrier.operation_id) return migration_timeout("the barrier write", source);
    const auto& covered = covered_[source];
    while (covered.value < *barrier.operation_id) {
        if (hold_deadline_.passed()) {
            catch_up_.fell_behind();
            return migration_timeout("the final changes", source);
        }
        const auto before = covered;
        QD_TRY(follow(source));
        if (covered == before) std::this_thread::sleep_for(kMigrationPollInterval);
    }
    return {};
}

}  // namespace qdrantd::cluster
