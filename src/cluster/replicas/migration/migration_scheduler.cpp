// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/migration_scheduler.hpp>

#include <algorithm>
#include <set>

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>

#include "cluster/replicas/migration/migration_calls.hpp"

namespace qdrantd::cluster {

namespace {

constexpr Duration kSchedulerPollInterval = std::chrono::milliseconds(200);
constexpr Duration kMigrationBackoffMin = std::chrono::milliseconds(200);
constexpr Duration kMigrationBackoffMax = std::chrono::seconds(30);
/// Applies if writes may be held until the retry.
constexpr Duration kFencedBackoffMax = std::chrono::seconds(2);
constexpr Duration kFilledProposalTimeout = std::chrono::seconds(5);

}  // namespace

/// Besides the jobs, the queue runs the poll and the calls of other peers.
MigrationScheduler::MigrationScheduler(MigrationJob::Dependencies dependencies,
                                       const ResyncManager& resyncs)
    : deps_(std::move(dependencies)),
      resyncs_(resyncs),
      queue_({.name = "migration", .concurrency = 2 * kJobsPerKindMax + 2, .queue_capacity = 256}),
      polling_(queue_, kSchedulerPollInterval, [this] { poll(); }) {}

void MigrationScheduler::register_handlers(CallTable& table) {
    using replica_calls::ChangesResponse;
    using replica_calls::RoutingResponse;
    replica_calls::kRoutingVersions.serve_inline(
        table, [this](PeerId, const auto& request) -> Result<RoutingResponse> {
            const auto& shard = request.shard;
            if (const auto collection = deps_.registry->find(shard.uid, shard.incarnation))
                return RoutingResponse{collection->routing_versions()};
            return Error{ErrorCode::kUnavailable,
                         fmt::format("peer {} does not know the collection", deps_.self.value)};
        });
    replica_calls::kChangedSince.serve(
        table, [this](PeerId, const auto& query, const Deadline&, Reply<ChangesResponse> reply) {
            const auto shared = std::make_shared<Reply<ChangesResponse>>(std::move(reply));
            post_or_reply_error(queue_, shared, [this, query, shared]() -> Status {
                QD_ASSIGN(auto changed,
                          changes_of_local_replica(deps_, query.address.shard, query.since));
                (*shared)(ChangesResponse{std::move(changed)});
                return {};
            });
        });
}

void MigrationScheduler::stop() {
    stopping_ = true;
    polling_.stop();
    queue_.stop();
}

void MigrationScheduler::poll() {
    const auto published = deps_.consensus->published();
    propose_filled_transfers(published->state);
    const std::lock_guard lock(mutex_);
    for (auto& [key, entry] : jobs_)
        entry.listed = false;
    for (const auto& [name, record] : published->state.collections())
        schedule_jobs(name, *record);
    // An operation that is started again must not resume the old job, which would skip points. A
    // running job notices by itself that its operation has ended.
    std::erase_if(jobs_,
                  [](const auto& item) { return !item.second.running && !item.second.listed; });
}

void MigrationScheduler::schedule_jobs(const std::string& name,
                                       const meta::CollectionRecord& record) {
    for (const auto& transfer : record.transfers) {
        const auto to = transfer.key.to_shard;
        if (!to || transfer.key.from != deps_.self) continue;
        const JobKey key({record.uid, record.incarnation, transfer.key.shard}, to);
        auto& job = jobs_[key].job;
        if (!job) job = make_shard_key_job(deps_, stopping_, name, record, transfer);
        const auto* target = find_placement(record, *to);
        const bool fenced = target != nullptr && target->stage == meta::ShardStage::kClosing;
        start_if_due(key, name, fenced ? kFencedBackoffMax : kMigrationBackoffMax);
    }
    if (!record.resharding || record.resharding->over() ||
        deps_.consensus->status().role != raft::Role::kLeader)
        return;
    const JobKey key({record.uid, record.incarnation, ShardId(0)}, std::nullopt);
    auto& job = jobs_[key].job;
    if (!job) job = make_resharding_job(deps_, stopping_, name, record);
    start_if_due(key, name, kFencedBackoffMax);
}

void MigrationScheduler::start_if_due(const JobKey& key, const std::string& name,
                                      Duration backoff_max) {
    auto& entry = jobs_[key];
    entry.listed = true;
    const auto running = std::count_if(jobs_.begin(), jobs_.end(), [&](const auto& other) {
        return other.second.running && other.first.second.has_value() == key.second.has_value();
    });
    if (entry.running || static_cast<std::size_t>(running) >= kJobsPerKindMax ||
        SystemClock::instance().now() < entry.failed_at + std::min(entry.backoff, backoff_max))
        return;
    entry.running = queue_.post([this, key, name, job = entry.job] { run(key, name, *job); }).ok();
}

void MigrationScheduler::run(const JobKey& key, const std::string& name, MigrationJob& job) {
    const auto done = job.run();
    const bool finished = done.ok() || done.error().code == ErrorCode::kCancelled;
    if (!finished && !stopping_ && key.second) {
        log_info("cluster", "point_migration_failed", "collection={:?} from={} to={} error={:?}",
                 name, key.first.shard.value, key.second->value, describe(done.error()));
    } else if (!finished && !stopping_) {
        log_info("cluster", "resharding_retried", "collection={:?} error={:?}", name,
                 describe(done.error()));
    }
    const std::lock_guard lock(mutex_);
    if (finished) {
        jobs_.erase(key);
        return;
    }
    auto& entry = jobs_[key];
    entry.running = false;
    entry.failed_at = SystemClock::instance().now();
    entry.backoff = std::clamp(entry.backoff * 2, kMigrationBackoffMin, kMigrationBackoffMax);
}

std::optional<TransferStage> MigrationScheduler::stage_of(const GlobalShardId& shard,
                                                          ShardId to) const {
    const std::lock_guard lock(mutex_);
    const auto found = jobs_.find({shard, to});
    if (found == jobs_.end() || !found->second.running) return std::nullopt;
    return found->second.job->progress();
}

/// A replica has received its data once its log grows, from a snapshot or from the primary's log.
void MigrationScheduler::propose_filled_transfers(const meta::State& state) {
    std::set<GlobalShardId> listed;
    for (const auto& [name, record] : state.collections()) {
        for (const auto& transfer : record->transfers) {
            const auto& key = transfer.key;
            if (key.to_shard || key.to != deps_.self || transfer.filled) continue;
            const GlobalShardId shard{record->uid, record->incarnation, key.shard};
            listed.insert(shard);
            const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
            const auto replica = collection ? collection->replica(key.shard) : nullptr;
            const auto report = replica ? replica->report() : std::nullopt;
            if (!report || resyncs_.incoming_stage(shard)) continue;
            const auto before =
                log_end_at_start_.try_emplace(shard, report->appended.seq).first->second;
            if (report->appended.seq <= before) continue;
            deps_.consensus->propose(meta::MarkTransferFilled{name, record->incarnation, key},
                                     Deadline::after(kFilledProposalTimeout),
                                     [](const Result<bool>& done) {
                                         ignore_result(done, "the next poll proposes it again");
                                     });
        }
    }
    std::erase_if(log_end_at_start_,
                  [&](const auto& entry) { return !listed.contains(entry.first); });
}

}  // namespace qdrantd::cluster
