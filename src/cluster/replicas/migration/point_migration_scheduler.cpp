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

TimePoint scheduler_now() { return SystemClock::instance().scheduler_now(); }

}  // namespace

PointMigrationScheduler::PointMigrationScheduler(const Dependencies& parts)
    : deps_(parts), pool_({.name = "points", .threads = parts.concurrency_max + 1, .queue_capacity = 64}) {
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
    const auto& all = published->state.collections();
    if (std::any_of(all.begin(), all.end(),
                    [](const auto& one) { return !one.second->transfers.empty(); }))
        return true;
    // Looks forget transfers that are over. A copy that is still known would go on where it was
    // when its transfer is begun anew, and leave out all points before.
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
            const Name copying(shard, *key.to_shard);
            listed.insert(copying);
            auto& one = migrations_[copying];
            if (!one.copy) one.copy = std::make_shared<PointMigration>(deps_.copy, shard, key);
        }
    }
    // One that runs finds by itself that it is over.
    std::erase_if(migrations_, [&](const auto& one) {
        return !one.second.running && !listed.contains(one.first);
    });
    auto running = std::count_if(migrations_.begin(), migrations_.end(),
                                 [](const auto& one) { return one.second.running; });
    for (auto& [name, one] : migrations_) {
        if (one.running || one.retry_at > scheduler_now() ||
            running >= static_cast<std::ptrdiff_t>(deps_.concurrency_max))
            continue;
        one.running = pool_.post([this, name = name, copy = one.copy] { run(name, copy); }).ok();
        if (one.running) ++running;
    }
}

void PointMigrationScheduler::run(const Name& name, const std::shared_ptr<PointMigration>& copy) {
    const auto done = copy->run();
    const bool over = done.ok() || done.error().code == ErrorCode::kCancelled;
    if (!over && !stopping_) {
        log_info("cluster", "points_not_copied", "from={} to={} error={:?}", name.first.shard.value,
                 name.second.value, describe(done.error()));
    }
    const std::lock_guard lock(mutex_);
    // It may be listed again by now, as another transfer.
    if (over) {
        migrations_.erase(name);
        return;
    }
    auto& one = migrations_[name];
    one.running = false;
    one.pause = std::min(std::max(one.pause * 2, kMigrationBackoffMin), kMigrationBackoffMax);
    one.retry_at = scheduler_now() + one.pause;
}

std::optional<TransferStage> PointMigrationScheduler::stage_of(const GlobalShardId& shard, ShardId to) const {
    const std::lock_guard lock(mutex_);
    const auto found = migrations_.find({shard, to});
    if (found == migrations_.end() || !found->second.running) return std::nullopt;
    auto stage = found->second.copy->stage();
    if (stage.since == TimePoint()) return std::nullopt;
    return stage;
}

/// A copy has its data once its log grows: from the files that came, or from the other's log.
void PointMigrationScheduler::propose_filled_transfers(const consensus::MetaSnapshot& published) {
    std::set<GlobalShardId> listed;
    for (const auto& [name, record] : published.state.collections()) {
        for (const auto& transfer : record->transfers) {
            const auto& key = transfer.key;
            if (key.to_shard || key.to != deps_.copy.self || transfer.filled) continue;
            const GlobalShardId shard{record->uid, record->incarnation, key.shard};
            listed.insert(shard);
            const auto here = deps_.copy.registry->find(shard.uid, shard.incarnation);
            const auto copy = here ? here->replica(key.shard) : nullptr;
            const auto report = copy ? copy->report() : std::nullopt;
            if (!report || deps_.filling(shard)) continue;
            const auto before = log_end_at_start_.try_emplace(shard, report->appended.seq).first->second;
            if (report->appended.seq <= before) continue;
            deps_.copy.log->propose(meta::MarkTransferFilled{name, record->incarnation, key},
                                     Deadline::after(kSchedulerProposalTimeout), [](const Result<bool>& done) {
                                         ignore_result(done, "told again at the next look");
                                     });
        }
    }
    std::erase_if(log_end_at_start_, [&](const auto& one) { return !listed.contains(one.first); });
}

}  // namespace qdrantd::cluster
