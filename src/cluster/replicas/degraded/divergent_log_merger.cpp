// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/divergent_log_merger.hpp>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kMergeRequestBytesMax = 4UL << 20;
/// Generous, because a large request waits for the primary's disk.
constexpr Duration kMergeTimeout = std::chrono::seconds(60);
constexpr Duration kMergeRetryDelay = std::chrono::milliseconds(500);
/// Opening corrupt files is expensive, and they rarely recover.
constexpr Duration kMergeFailureBackoff = std::chrono::seconds(30);
/// How often tick() looks for work while no merge is running.
constexpr Duration kMergePollInterval = std::chrono::seconds(1);
/// How long a finished merge appears in the collection's status.
constexpr Duration kMergeReportPeriod = std::chrono::hours(24);

}  // namespace

void DivergentLogMerger::register_handlers(CallTable& table) {
    replica_calls::kMerge.serve(table, std::bind_front(&DivergentLogMerger::receive, this));
}

void DivergentLogMerger::receive(PeerId from, MergeRequest call, Deadline deadline,
                                 Reply<MergeResponse> reply) {
    const auto shard = call.batch.shard;
    const auto replica = deps_.directory->local_replica(shard);
    if (!replica) return reply(deps_.directory->not_open_error(ErrorCode::kUnavailable, shard));
    replica->merge(std::move(call.batch.message.entries), call.id, deadline,
                   [weak = weak_from_this(), from, shard,
                    reply = std::move(reply)](const Result<shard::MergeOutcome>& outcome) mutable {
                       if (!outcome.ok()) return reply(outcome.error());
                       if (const auto self = weak.lock())
                           self->record_outcome(shard, from, *outcome);
                       reply(MergeResponse{*outcome});
                   });
}

void DivergentLogMerger::stop() {
    gate_.close();
    // Quarantined replicas must close before the resources of their stores are destroyed.
    const std::lock_guard lock(mutex_);
    runs_.clear();
}

/// Runs on the primary, which resolved the conflicts.
void DivergentLogMerger::record_outcome(const GlobalShardId& shard, PeerId from,
                                        const shard::MergeOutcome& outcome) {
    counter("qdrantd_cluster_merged_operations_total",
            "Operations accepted without quorum that were merged into a shard's current primary.")
        .add(outcome.operations);
    counter("qdrantd_cluster_overruled_points_total",
            "Points whose merged write was lost to a later write (last write wins).")
        .add(outcome.lost_conflicts);
    for (const auto& id : outcome.lost_conflict_sample) {
        log_warn("cluster", "write_overruled", "collection={:?} shard={} peer={} point={}",
                 deps_.directory->collection_of(shard), shard.shard.value, from.value,
                 id.to_string());
    }
    const std::lock_guard lock(mutex_);
    auto& sum = merged_[shard];
    sum.peer = from;
    sum.operations += outcome.operations;
    sum.lost_conflicts += outcome.lost_conflicts;
    sum.at = SystemClock::instance().now();
}

/// If a divergence marker disappears without a merge, the writes were discarded by a forced
/// promotion or a snapshot recovery.
void DivergentLogMerger::track_divergence(const GlobalShardId& shard,
                                          collection::ShardReplica* replica) {
    const auto report = replica != nullptr ? replica->report() : std::nullopt;
    if (replica != nullptr && !report) return;  // its files are being opened
    const std::lock_guard lock(mutex_);
    if (report && report->divergence) {
        diverged_.insert(shard);
        return;
    }
    const bool had_diverged = diverged_.erase(shard) > 0;
    const bool merged = finished_.erase(shard) > 0;
    if (replica == nullptr || !had_diverged || merged) return;
    counter("qdrantd_cluster_branches_given_up_total",
            "Replicas whose writes without quorum were discarded by a forced promotion or a "
            "snapshot recovery.")
        .add();
    log_warn("cluster", "unmerged_writes_discarded",
             "collection={:?} shard={} peer={} reason=\"a forced promotion or a snapshot recovery "
             "replaced the writes that this replica accepted without quorum\"",
             deps_.directory->collection_of(shard), shard.shard.value, deps_.self.value);
}

void DivergentLogMerger::tick() {
    const auto now = SystemClock::instance().now();
    {
        const std::lock_guard lock(mutex_);
        if (runs_.empty() && now - last_poll_ < kMergePollInterval) return;
    }
    last_poll_ = now;
    std::set<Source> sources;
    for (const auto& [shard, set] : deps_.directory->local_shards()) {
        const auto replica =
            set->in_sync(deps_.self) ? nullptr : deps_.directory->local_replica(shard);
        track_divergence(shard, replica.get());
        if (replica && replica->divergence())
            sources.insert({shard, deps_.tracker->directory_of(shard), false});
    }
    for (const auto& entry : deps_.tracker->quarantined()) {
        if (!entry.superseded) sources.insert({entry.shard, entry.directory, true});
    }
    std::vector<Source> due;
    {
        const std::lock_guard lock(mutex_);
        std::erase_if(runs_, [&](const auto& entry) {
            return !entry.second.in_progress && !sources.contains(entry.first);
        });
        for (const auto& source : sources) {
            auto& run = runs_[source];
            if (run.in_progress || now < run.retry_at) continue;
            run.in_progress = true;
            due.push_back(source);
        }
    }
    for (const auto& source : due)
        post(source);
}

void DivergentLogMerger::post(const Source& source) {
    const auto posted = deps_.readers->post([weak = weak_from_this(), source] {
        if (const auto self = weak.lock()) self->step(source);
    });
    if (!posted.ok()) pause(source, kMergeRetryDelay);
}

void DivergentLogMerger::pause(const Source& source, Duration time) {
    const std::lock_guard lock(mutex_);
    auto& run = runs_[source];
    run.in_progress = false;
    run.retry_at = SystemClock::instance().now() + time;
}

/// The reference stays valid while the run is in progress and the gate is entered.
DivergentLogMerger::Run& DivergentLogMerger::run_of(const Source& source) {
    const std::lock_guard lock(mutex_);
    return runs_[source];
}

void DivergentLogMerger::step(const Source& source) {
    const auto pass = gate_.enter();
    if (!pass) return;
    auto& run = run_of(source);
    if (!deps_.metadata_is_current()) return pause(source, kMergeRetryDelay);
    const auto record = find_collection(deps_.log->published()->state, source.shard);
    if (!record) return end(source, run, Progress::kObsolete);
    if (run.keys_version != record->keys_version) run.calls.clear();
    if (run.calls.empty()) {
        const auto progress = prepare(source, run, *record);
        if (!progress.ok()) return fail(source, progress.error());
        deps_.tracker->set_failure(source.directory, {});
        if (*progress != Progress::kMore) return end(source, run, *progress);
        if (run.calls.empty()) return post(source);
    }
    const auto& call = run.calls.back();
    const auto* target = find_placement(*record, call.batch.shard.shard);
    if (target == nullptr || target->set.primary == replication::kNoPeer)
        return pause(source, kMergeRetryDelay);
    send(source, call, target->set.primary);
}

Result<std::optional<replication::DivergentRange>> DivergentLogMerger::open_source(
    const Source& source, Run& run, const meta::CollectionRecord& record) {
    using MaybeRange = std::optional<replication::DivergentRange>;
    if (!source.quarantined) {
        const auto replica = deps_.directory->local_replica(source.shard);
        const auto divergence = replica ? replica->divergence() : std::nullopt;
        if (!divergence) return Error{ErrorCode::kUnavailable, "the replica is not ready to merge"};
        return divergence;
    }
    if (!run.detached) {
        QD_ASSIGN(run.detached,
                  shard::DetachedReplica::open(source.directory, record.config, *deps_.shared));
    }
    auto divergence_marker = run.detached->divergence();
    const bool unmerged = divergence_marker.has_value();
    if (!unmerged) {
        // Either the merge ended just before the replica was closed, or its writes were superseded.
        QD_ASSIGN(const auto marker, shard::read_unmerged_marker(source.directory));
        divergence_marker = marker.divergence;
    }
    if (is_superseded(record, source.shard.shard, *divergence_marker) ||
        (!unmerged && find_placement(record, source.shard.shard) == nullptr)) {
        return Error{ErrorCode::kPreconditionFailed,
                     "a forced promotion or a snapshot recovery superseded the writes"};
    }
    if (!unmerged) return MaybeRange();
    return MaybeRange(replication::DivergentRange{divergence_marker->applied, run.detached->last(),
                                                  replication::kNoPeer});
}

/// Reads the next page and turns it into one call for each shard that owns some of its points.
Result<DivergentLogMerger::Progress> DivergentLogMerger::prepare(
    const Source& source, Run& run, const meta::CollectionRecord& record) {
    // The tracker's list may be slightly out of date.
    if (source.quarantined && !storage::file_exists(source.directory)) return Progress::kObsolete;
    // A corrupt marker loses only the ring, which matters only if resharding did not wait.
    const auto marker = shard::read_unmerged_marker(source.directory);
    const auto router = route_unmerged(record, source.shard.shard,
                                       marker.ok() ? marker->ring : std::vector<ShardId>());
    if (!router.ok() && router.error().code == ErrorCode::kNotFound) return Progress::kObsolete;
    if (!router.ok()) return router.error();
    QD_ASSIGN(const auto divergence, open_source(source, run, record));
    if (!divergence) return Progress::kMerged;
    if (run.merged.after < divergence->after) run.merged = {divergence->after, 0};
    if (run.merged.after >= divergence->last) return Progress::kMerged;
    const auto replica = run.detached ? nullptr : deps_.directory->local_replica(source.shard);
    if (!run.detached && !replica) return Error{ErrorCode::kUnavailable, "the replica was closed"};
    QD_ASSIGN(const auto page, replica
                                   ? replica->read_divergent_log(run.merged, kMergeRequestBytesMax)
                                   : run.detached->read(run.merged, kMergeRequestBytesMax));
    if (page.next == run.merged)
        return Error{ErrorCode::kChecksum, "the log ends before the last unmerged write"};
    QD_ASSIGN(auto routed, shard::route_entries(page.entries, source.shard.shard, *router));
    for (auto& [target, entries] : routed) {
        const GlobalShardId name{record.uid, record.incarnation, target};
        run.calls.push_back({deps_.next_id(), {name, {.entries = std::move(entries)}, true}});
    }
    run.keys_version = record.keys_version;
    run.read = page.next;
    if (run.calls.empty()) run.merged = run.read;
    return Progress::kMore;
}

void DivergentLogMerger::send(const Source& source, const MergeRequest& call, PeerId primary) {
    auto reply = [weak = weak_from_this(), source, primary](const Result<MergeResponse>& response) {
        if (const auto self = weak.lock()) self->on_response(source, primary, response);
    };
    const auto deadline = Deadline::after(kMergeTimeout);
    if (primary == deps_.self) return receive(deps_.self, call, deadline, std::move(reply));
    replica_calls::kMerge.call(*deps_.calls, primary, call, deadline, std::move(reply));
}

void DivergentLogMerger::on_response(const Source& source, PeerId primary,
                                     const Result<MergeResponse>& response) {
    const auto pass = gate_.enter();
    if (!pass) return;
    if (!response.ok()) {
        log_info("cluster", "merge_retried", "collection={:?} shard={} primary={} error={:?}",
                 deps_.directory->collection_of(source.shard), source.shard.shard.value,
                 primary.value, response.error().message);
        return pause(source, kMergeRetryDelay);
    }
    auto& run = run_of(source);
    run.calls.pop_back();
    if (run.calls.empty()) run.merged = run.read;
    run.sum.operations += response->outcome.operations;
    run.sum.lost_conflicts += response->outcome.lost_conflicts;
    post(source);
}

void DivergentLogMerger::fail(const Source& source, const Error& error) {
    if (error.code == ErrorCode::kUnavailable) return pause(source, kMergeRetryDelay);
    if (deps_.tracker->set_failure(source.directory, error.message)) {
        log_warn("cluster", "unmerged_writes_unreadable",
                 "collection={:?} shard={} directory={} error={:?}",
                 deps_.directory->collection_of(source.shard), source.shard.shard.value,
                 source.directory, error.message);
    }
    // The operator may repair or delete the files meanwhile.
    run_of(source).detached.reset();
    pause(source, source.quarantined ? kMergeFailureBackoff : kMergeRetryDelay);
}

void DivergentLogMerger::end(const Source& source, Run& run, Progress progress) {
    const auto& shard = source.shard;
    if (source.quarantined) {
        run.detached.reset();
        if (const auto removed = deps_.tracker->remove(source.directory); !removed.ok())
            return fail(source, removed.error());
    }
    if (progress == Progress::kMerged) {
        auto sum = run.sum;
        sum.peer = deps_.self;
        sum.at = SystemClock::instance().now();
        {
            const std::lock_guard lock(mutex_);
            merged_[shard] = sum;
            if (!source.quarantined) finished_.insert(shard);
        }
        const auto replica = source.quarantined ? nullptr : deps_.directory->local_replica(shard);
        if (replica) replica->divergence_merged();
        log_info("cluster", "unmerged_writes_merged",
                 "collection={:?} shard={} peer={} operations={} lost_to_later_writes={}",
                 deps_.directory->collection_of(shard), shard.shard.value, deps_.self.value,
                 sum.operations, sum.lost_conflicts);
    }
    // The run is forgotten once its source is no longer listed.
    pause(source, kMergeRetryDelay);
}

std::vector<std::string> DivergentLogMerger::status_messages(std::uint64_t uid) const {
    auto messages = deps_.tracker->warnings_of(uid);
    const auto now = SystemClock::instance().now();
    const std::lock_guard lock(mutex_);
    for (const auto& [shard, summary] : merged_) {
        if (shard.uid != uid || now - summary.at >= kMergeReportPeriod) continue;
        messages.push_back(fmt::format(
            "Shard {}: {} operations that peer {} accepted without quorum were merged, "
            "{} points kept a later write.",
            shard.shard.value, summary.operations, summary.peer.value, summary.lost_conflicts));
    }
    return messages;
}

}  // namespace qdrantd::cluster
