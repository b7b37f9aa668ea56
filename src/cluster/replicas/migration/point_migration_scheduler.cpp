// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/point_migration_scheduler.hpp>

#include <algorithm>
#include <set>

#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kSchedulerPollInterval = std::chrono::milliseconds(200);
constexpr Duration kMigrationBackoffMin = std::chrono::milliseconds(500);
constexpr Duration kMigrationBackoffMax = std::chrono::seconds(30);
constexpr Duration kSchedulerProposalTimeout = std::chrono::seconds(5);

TimePoint scheduler_now() { return SystemClock::instance().now(); }

}  // namespace

PointMigrationScheduler::PointMigrationScheduler(const Dependencies& dependencies)
    : deps_(dependencies),
      pool_({.name = "points", .threads = dependencies.concurrency_max + 1, .queue_capacity = 64}) {
    deps_.copy.stopping = [this] { return stopping_.load(); };
}

void PointMigrationScheduler::stop() {
    if (stopping_.exchange(true)) return;
    {
        const std::lock_guard lock(mutex_);
        Timer::instance().cancel(timer_);
    }
    gate_->close();
    pool_.stop();
}

void PointMigrationScheduler::schedule() {
    const std::lock_guard lock(mutex_);
    if (stopping_) return;
    timer_ = Timer::instance().after(kSchedulerPollInterval, [this, gate = gate_] {
        const auto pass = gate->enter();
        if (!pass) return;
        if (!has_work()) return schedule();
        const auto posted = pool_.post([this] {
            poll();
            schedule();
        });
        if (!posted.ok()) schedule();
    });
}

bool PointMigrationScheduler::has_work() const {
    const auto published = deps_.copy.log->published();
    const auto& collections = published->state.collections();
    if (std::any_of(collections.begin(), collections.end(),
                    [](const auto& entry) { return !entry.second->transfers.empty(); }))
        return true;
    // A poll must still run to forget finished transfers. Otherwise a transfer that is started
    // again would resume the old migration and skip all points before its position.
    const std::lock_guard lock(mutex_);
    return !migrations_.empty() || !log_end_at_start_.empty();
}

void PointMigrationScheduler::poll() {
    const auto published = deps_.copy.log->published();
    start_migrations(*published);
    propose_filled_transfers(*published);
}

void PointMigrationScheduler::start_migrations(const consensus::MetaSnapshot& published) {
    const std::lock_guard lock(mutex_);
    std::set<Name> listed;
    for (const auto& [name, record] : published.state.collections()) {
        for (const auto& transfer : record->transfers) {
            const auto& key = transfer.key;
            if (!key.to_shard || key.from != deps_.copy.self) continue;
            const GlobalShardId shard{record->uid, record->incarnation, key.shard};
            const Name migration_name(shard, *key.to_shard);
            listed.insert(migration_name);
            auto& entry = migrations_[migration_name];
            if (!entry.migration)
                entry.migration = std::make_shared<PointMigration>(deps_.copy, shard, key);
        }
    }
    // A running migration notices by itself that its transfer has ended.
    std::erase_if(migrations_, [&](const auto& entry) {
        return !entry.second.running && !listed.contains(entry.first);
    });
    auto running = std::count_if(migrations_.begin(), migrations_.end(),
                                 [](const auto& entry) { return entry.second.running; });
    for (auto& [name, entry] : migrations_) {
        if (entry.running || entry.retry_at > scheduler_now() ||
            running >= static_cast<std::ptrdiff_t>(deps_.concurrency_max))
            continue;
        entry.running =
            pool_.post([this, name = name, migration = entry.migration] { run(name, migration); })
                .ok();
        if (entry.running) ++running;
    }
}

void PointMigrationScheduler::run(const Name& name,
                                  const std::shared_ptr<PointMigration>& migration) {
    const auto done = migration->run();
    const bool finished = done.ok() || done.error().code == ErrorCode::kCancelled;
    if (!finished && !stopping_) {
        log_info("cluster", "point_migration_failed", "uid={} from={} to={} error={:?}",
                 name.first.uid, name.first.shard.value, name.second.value, describe(done.error()));
    }
    const std::lock_guard lock(mutex_);
    // The same shards may be listed again by now, as a new transfer.
    if (finished) {
        migrations_.erase(name);
        return;
    }
    auto& entry = migrations_[name];
    entry.running = false;
    entry.pause = std::min(std::max(entry.pause * 2, kMigrationBackoffMin), kMigrationBackoffMax);
    entry.retry_at = scheduler_now() + entry.pause;
}

std::optional<TransferStage> PointMigrationScheduler::stage_of(const GlobalShardId& shard,
                                                               ShardId to) const {
    const std::lock_guard lock(mutex_);
    const auto found = migrations_.find({shard, to});
    if (found == migrations_.end() || !found->second.running) return std::nullopt;
    auto stage = found->second.migration->stage();
    if (stage.since == TimePoint()) return std::nullopt;
    return stage;
}

/// A replica has received its data once its log grows, from a snapshot or from the primary's log.
void PointMigrationScheduler::propose_filled_transfers(const consensus::MetaSnapshot& published) {
    std::set<GlobalShardId> listed;
    for (const auto& [name, record] : published.state.collections()) {
        for (const auto& transfer : record->transfers) {
            const auto& key = transfer.key;
            if (key.to_shard || key.to != deps_.copy.self || transfer.filled) continue;
            const GlobalShardId shard{record->uid, record->incarnation, key.shard};
            listed.insert(shard);
            const auto local_collection = deps_.copy.registry->find(shard.uid, shard.incarnation);
            const auto replica = local_collection ? local_collection->replica(key.shard) : nullptr;
            const auto report = replica ? replica->report() : std::nullopt;
            if (!report || deps_.filling(shard)) continue;
            const auto before =
                log_end_at_start_.try_emplace(shard, report->appended.seq).first->second;
            if (report->appended.seq <= before) continue;
            deps_.copy.log->propose(meta::MarkTransferFilled{name, record->incarnation, key},
                                    Deadline::after(kSchedulerProposalTimeout),
                                    [](const Result<bool>& done) {
                                        ignore_result(done, "the next poll proposes it again");
                                    });
        }
    }
    std::erase_if(log_end_at_start_,
                  [&](const auto& entry) { return !listed.contains(entry.first); });
}

}  // namespace qdrantd::cluster
