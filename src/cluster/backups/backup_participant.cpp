// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/backup_participant.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/shard/snapshot_check.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/backups/jobs/job_record.hpp"
#include "cluster/backups/repository/catalog.hpp"
#include "cluster/backups/repository/manifest.hpp"
#include "cluster/backups/repository/stored_shard.hpp"

namespace qdrantd::cluster {

namespace {

/// The coordinator polls several times a second.
constexpr Duration kSessionIdleTimeout = std::chrono::minutes(2);
constexpr Duration kPrepareTimeMax = std::chrono::minutes(15);
/// Disk space that is left free for live traffic.
constexpr std::uint64_t kFreeBytesMin = 128UL << 20;
constexpr Duration kShardOpenTimeout = std::chrono::seconds(60);
constexpr Duration kShardOpenPollInterval = std::chrono::milliseconds(50);

TimePoint monotonic_now() { return SystemClock::instance().now(); }

/// The manifest of the backup that a run restores, or an empty one if the job is not on record.
Result<BackupManifest> manifest_of_restore(std::uint64_t run, const meta::State& state,
                                           ObjectStore& target) {
    const auto record = state.cluster_keys().find(key_of_job(run));
    const auto job =
        record == state.cluster_keys().end() ? std::nullopt : decode_job(record->second);
    if (!job) return BackupManifest();
    return read_manifest(target, job->name);
}

/// The shard is identified by its digest, because its collection may be restored under another
/// name.
std::optional<model::VectorGenerations> source_generations_of(const BackupManifest& manifest,
                                                              const ShardToRestore& restored) {
    for (const auto& collection : manifest.collections) {
        for (const auto& shard : collection.shards) {
            if (shard.id == restored.shard && shard.digest == restored.digest)
                return collection.head.config.params.vector_generations;
        }
    }
    return std::nullopt;
}

}  // namespace

void BackupParticipant::Session::keep_alive_from(TimePoint moment) {
    const std::lock_guard lock(mutex);
    last_request_at = moment;
}

bool BackupParticipant::Session::is_idle() {
    const std::lock_guard lock(mutex);
    return monotonic_now() - last_request_at > kSessionIdleTimeout;
}

void BackupParticipant::stop() {
    begin_shutdown();
    calls_.stop();
    work_.stop();
    std::map<std::uint64_t, SessionPtr> left;
    {
        const std::lock_guard lock(mutex_);
        left.swap(sessions_);
    }
    for (const auto& [run, session] : left) {
        deps_.pause->end(session->pause.exchange(0));
        ignore_result(storage::remove_tree(session->directory), "the next start removes it");
    }
}

Status BackupParticipant::check_running() const {
    if (!stopping_.load()) return {};
    return Error{ErrorCode::kUnavailable, "the server is stopping"};
}

void BackupParticipant::handle(BackupRequest request, Reply<BackupResponse> reply) {
    reply_from(calls_, std::move(reply),
               [this, request = std::move(request)] { return dispatch(request); });
}

BackupParticipant::SessionPtr BackupParticipant::session(std::uint64_t run, bool create) {
    const std::lock_guard lock(mutex_);
    if (!sessions_.contains(run)) {
        if (!create || stopping_.load()) return nullptr;
        const auto created = std::make_shared<Session>();
        created->directory = fmt::format("{}/backup-{:016x}", deps_.directory, Random::entropy());
        created->replicas = std::make_unique<LinkedReplicas>(
            LinkedReplicas::Dependencies{deps_.self, deps_.registry, deps_.log,
                                         [this] { return check_running(); }},
            created->directory);
        sessions_.emplace(run, created);
    }
    const auto& entry = sessions_.at(run);
    entry->keep_alive_from(monotonic_now());
    return entry;
}

void BackupParticipant::expire_idle_sessions() {
    std::unique_lock lock(mutex_);
    const auto sessions = sessions_;
    lock.unlock();
    for (const auto& [run, entry] : sessions) {
        if (!entry->is_idle()) continue;
        log_warn("cluster", "backup_session_expired", "run={:016x}", run);
        forget(run);
    }
}

void BackupParticipant::forget(std::uint64_t run) {
    SessionPtr session;
    {
        const std::lock_guard lock(mutex_);
        const auto at = sessions_.find(run);
        if (at == sessions_.end()) return;
        session = at->second;
        sessions_.erase(at);
    }
    deps_.pause->end(session->pause.exchange(0));
    {
        // This cancels any running work of the session.
        const std::lock_guard lock(session->mutex);
        session->last_request_at = TimePoint{};
        if (session->working) return;
    }
    const auto removed = storage::remove_tree(session->directory);
    if (!removed.ok())
        log_warn("cluster", "backup_temp_not_removed", "error={:?}", describe(removed.error()));
}

Status BackupParticipant::check_cancelled(Session& session) const {
    QD_TRY(check_running());
    // The hard links pin the disk space of files that the shards have since replaced.
    if (storage::free_bytes(deps_.directory) < kFreeBytesMin) {
        return Error{ErrorCode::kInsufficientStorage,
                     fmt::format("less than {} bytes are free on the disk of {}", kFreeBytesMin,
                                 deps_.directory)};
    }
    if (!session.is_idle()) return {};
    return Error{ErrorCode::kCancelled, "the coordinator of this backup stopped responding"};
}

Result<BackupResponse> BackupParticipant::dispatch(const BackupRequest& request) {
    BackupResponse response;
    if (request.step == BackupStep::kIsCoordinator) {
        response.affirmative = deps_.is_coordinator(request.run);
        return response;
    }
    if (request.step == BackupStep::kEnd) {
        forget(request.run);
        return response;
    }
    if (request.step == BackupStep::kPrepare) QD_TRY(check_same_target(request.run));
    const bool begins =
        request.step == BackupStep::kPrepare || request.step == BackupStep::kRestore;
    const auto session = this->session(request.run, begins);
    if (!session)
        return Error{ErrorCode::kNotFound,
                     "this peer has no session for the backup; it has probably restarted"};
    switch (request.step) {
        case BackupStep::kPrepare: {
            QD_ASSIGN(response.shards, prepare(request, *session));
            break;
        }
        case BackupStep::kPause: {
            QD_ASSIGN(response.index, pause(request, *session));
            break;
        }
        case BackupStep::kLink:
        case BackupStep::kLinkWithoutQuorum:
            QD_TRY(link(request, *session));
            response.index = deps_.log->published()->index;
            break;
        case BackupStep::kResume:
            response.affirmative = deps_.pause->end(session->pause.exchange(0));
            break;
        case BackupStep::kStore:
            QD_TRY(begin(session,
                         [this, session, run = request.run] { return store(run, *session); }));
            break;
        case BackupStep::kRestore:
            QD_TRY(begin(session, [this, session, request] {
                return restore(request.run, *session, request.restored);
            }));
            break;
        case BackupStep::kProgress: {
            const std::lock_guard lock(session->mutex);
            QD_TRY(session->status);
            response.affirmative = !session->working;
            response.done = session->done.load();
            response.total = session->total.load();
            response.uploaded_bytes = session->uploaded_bytes.load();
            if (response.affirmative) response.shards = session->stored;
            break;
        }
        default:
            break;
    }
    return response;
}

// --- the cut ---

Status BackupParticipant::check_same_target(std::uint64_t run) const {
    const auto claim = deps_.target->get(key_of_run(run));
    if (!claim.ok() && claim.error().code == ErrorCode::kNotFound) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("peer {} does not see in {} what the coordinator wrote there: "
                                 "do all peers see the same target?",
                                 deps_.self.value, deps_.target->name())};
    }
    QD_TRY(claim);
    return {};
}

/// Does as much work as possible before writes are paused. Returns the unusable replicas.
Result<std::vector<BackedUpShard>> BackupParticipant::prepare(const BackupRequest& request,
                                                              Session& session) {
    // Preparing may take longer than an idle session is kept.
    session.keep_alive_from(monotonic_now() + kPrepareTimeMax);
    auto prepared = session.replicas->prepare(request.shards);
    session.keep_alive_from(monotonic_now());
    QD_ASSIGN(auto unusable, std::move(prepared));
    {
        const std::lock_guard lock(mutex_);
        if (corrupt_run_ == request.run)
            unusable.insert(unusable.end(), corrupt_.begin(), corrupt_.end());
    }
    std::vector<BackedUpShard> shards;
    shards.reserve(unusable.size());
    for (const auto& shard : unusable)
        shards.push_back({shard, Epoch(), 0, {}});
    return shards;
}

Result<std::uint64_t> BackupParticipant::pause(const BackupRequest& request, Session& session) {
    constexpr std::uint32_t kPauseMaxMs = 20'000;
    const std::chrono::milliseconds pause_max(std::min(request.pause_ms, kPauseMaxMs));
    {
        const std::lock_guard lock(session.mutex);
        session.pause_end = Deadline::after(pause_max);
    }
    QD_ASSIGN(const auto pause_id, deps_.pause->begin(pause_max));
    session.pause.store(pause_id);
    return deps_.log->published()->index;
}

Status BackupParticipant::link(const BackupRequest& request, Session& session) {
    std::unique_lock lock(session.mutex);
    const auto deadline = session.pause_end;
    lock.unlock();
    return session.replicas->cut(request.shards, deadline, request.step == BackupStep::kLink);
}

// --- uploads and restores ---

Status BackupParticipant::begin(const SessionPtr& session, std::function<Status()> work) {
    {
        const std::lock_guard lock(session->mutex);
        if (session->working) return {};
        session->working = true;
    }
    auto posted = work_.post([this, session, work = std::move(work)] {
        const auto status = work();
        ignore_result(storage::remove_tree(session->directory), "the next start removes it");
        const std::lock_guard lock(session->mutex);
        session->status = status;
        session->working = false;
    });
    if (posted.ok()) return {};
    const std::lock_guard lock(session->mutex);
    session->working = false;
    return posted;
}

Status BackupParticipant::store(std::uint64_t run, Session& session) {
    ContentStore objects(*deps_.target);
    QD_TRY(objects.load_index());
    const TransferContext transfer{[&] { return check_cancelled(session); }, &session.done};
    const auto replicas = session.replicas->cut_replicas();
    std::vector<Result<shard::SnapshotFileList>> lists;
    for (const auto& linked : replicas) {
        QD_TRY(check_cancelled(session));
        lists.push_back(shard::list_snapshot(linked.directory, *deps_.shared));
        if (lists.back().ok()) session.total += lists.back()->bytes();
    }
    const auto store_one = [&](const LinkedReplica& linked,
                               const shard::SnapshotFileList& list) -> Status {
        QD_ASSIGN(auto digest, store_shard(linked.directory, list, objects, tables_, transfer));
        // Checking after the upload also finds corruption that arose during it.
        QD_TRY(shard::check_linked_snapshot(linked.directory, transfer.check_cancelled));
        // Removing the links frees the files that the shard has since replaced.
        QD_TRY(storage::remove_tree(linked.directory));
        session.uploaded_bytes.store(objects.new_bytes());
        const std::lock_guard lock(session.mutex);
        session.stored.push_back({linked.shard, list.epoch, list.bytes(), std::move(digest)});
        return {};
    };
    // All corrupt replicas are found in one pass, so that the next attempt avoids all of them.
    Status outcome;
    for (std::size_t i = 0; i < replicas.size(); ++i) {
        auto stored = lists[i].ok() ? store_one(replicas[i], *lists[i]) : Status(lists[i].error());
        if (stored.ok()) continue;
        if (stored.error().code != ErrorCode::kChecksum) return stored;
        outcome = reject_corrupt(run, replicas[i].shard, stored.error());
        if (outcome.error().code == ErrorCode::kChecksum) break;
    }
    if (!outcome.ok()) tables_ = {};
    tables_.advance_generation();
    return outcome;
}

/// Starts the repair of the replica if another one is in sync. The error is then
/// kPreconditionFailed, upon which the coordinator tries again; otherwise it is kChecksum.
Error BackupParticipant::reject_corrupt(std::uint64_t run, const ShardAddress& shard,
                                        const Error& reason) {
    const auto metadata =
        shard_metadata_of(deps_.log->published()->state, shard).value_or(ShardMetadata());
    log_error("cluster", "backup_replica_corrupt", "collection={:?} shard={} peer={} error={:?}",
              metadata.collection, shard.shard.value, deps_.self.value, describe(reason));
    const auto message = fmt::format("the replica of shard {} of collection `{}` is corrupt: {}",
                                     shard.shard.value, metadata.collection, reason.message);
    if (metadata.set.in_sync_count() < 2) {
        return {ErrorCode::kChecksum,
                message + ". No other replica is in sync; restore the collection from a backup"};
    }
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    if (const auto replica = collection ? collection->replica(shard.shard) : nullptr)
        replica->report_corruption(reason);
    const std::lock_guard lock(mutex_);
    if (std::exchange(corrupt_run_, run) != run) corrupt_.clear();
    corrupt_.push_back(shard);
    return {ErrorCode::kPreconditionFailed, message};
}

Status BackupParticipant::restore(std::uint64_t run, Session& session,
                                  const std::vector<ShardToRestore>& shards) {
    // The coordinator records the job before it creates the collections.
    for (const auto& shard : shards)
        QD_TRY(wait_until_open(session, shard));
    QD_ASSIGN(const auto manifest,
              manifest_of_restore(run, deps_.log->published()->state, *deps_.target));
    for (const auto& shard : shards)
        QD_TRY(restore_shard(session, shard, source_generations_of(manifest, shard)));
    return {};
}

Status BackupParticipant::restore_shard(
    Session& session, const ShardToRestore& shard,
    const std::optional<model::VectorGenerations>& source_generations) {
    ContentStore objects(*deps_.target);
    QD_ASSIGN(const auto stored, objects.get_shard(shard.digest));
    QD_ASSIGN(const auto staged, TempPath::in(session.directory));
    const TransferContext transfer{[&] { return check_cancelled(session); }, &session.done};
    if (auto fetched = fetch_shard(stored, staged.path(), objects, transfer); !fetched.ok()) {
        return with_context(
            fmt::format("shard {} of collection `{}`", shard.shard.value, shard.collection),
            std::move(fetched).error());
    }
    QD_TRY(sync_wait<bool>([&](Reply<bool> reply) {
        deps_.snapshots->recover_shard(shard.collection, shard.shard, staged.path(),
                                       source_generations, std::move(reply));
    }));
    return {};
}

/// The collection is new, and may not be open on this peer yet.
Status BackupParticipant::wait_until_open(Session& session, const ShardToRestore& shard) const {
    for (const auto deadline = Deadline::after(kShardOpenTimeout);;) {
        QD_TRY(check_cancelled(session));
        const auto collection = deps_.registry->find(shard.collection);
        if (collection.ok() && (*collection)->local_shards().contains(shard.shard)) return {};
        if (deadline.passed()) {
            return Error{ErrorCode::kTimeout,
                         fmt::format("shard {} of {} did not open on peer {}", shard.shard.value,
                                     shard.collection, deps_.self.value)};
        }
        QD_TRY(pause_for(kShardOpenPollInterval, {}));
    }
}

}  // namespace qdrantd::cluster
