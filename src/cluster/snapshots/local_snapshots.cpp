// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/url_scheme.hpp>

#include "cluster/snapshots/partial_snapshots.hpp"
#include "cluster/snapshots/snapshot_activity.hpp"
#include "cluster/snapshots/snapshot_recovery.hpp"
#include "cluster/snapshots/snapshot_store.hpp"
#include "cluster/snapshots/startup_restore.hpp"

namespace qdrantd::cluster {

namespace {

std::int64_t now_sec() { return SystemClock::instance().wall_micros() / 1'000'000; }

bool is_url(const std::string& text) { return text.find("://") != std::string::npos; }

bool is_http_url(const std::string& text) {
    const auto scheme = url_scheme(text);
    return scheme == "http" || scheme == "https";
}

Error url_recovery_disabled() {
    return {ErrorCode::kForbidden,
            "Snapshot recovery from remote URLs is disabled in the configuration"};
}

Result<bool> as_true(Status status) {
    QD_TRY(status);
    return true;
}

/// Returns the path of a local file with the archive at `location`, which may be `download`.
Result<std::string> locate_archive(const SnapshotJob& job, SnapshotStore& store,
                                   const SnapshotScope& scope, const std::string& location,
                                   const std::string& api_key, const TempPath& download) {
    if (is_http_url(location)) {
        if (scope.shard) QD_TRY(job.resolve(scope));
        QD_TRY(job.deps.options.fetch(location, api_key, download.path(), job.check_cancelled));
        return download.path();
    }
    if (scope.shard && !is_url(location)) {
        QD_ASSIGN(const auto resolved, job.resolve(scope));
        return store.local_file(resolved, location, download, job);
    }
    if (url_scheme(location) == "file" && !scope.shard)
        return path_of_file_url(location, job.workspace.root());
    if (!is_url(location)) return Error{ErrorCode::kFormat, "relative URL without a base"};
    return Error{ErrorCode::kBadInput, fmt::format("URL {} with scheme {} is not supported",
                                                   location, url_scheme(location))};
}

}  // namespace

LocalSnapshots::LocalSnapshots(Dependencies dependencies)
    : deps_(std::move(dependencies)),
      workspace_(std::make_unique<SnapshotWorkspace>(deps_.storage_path, deps_.options)),
      store_(deps_.options.s3 ? make_s3_snapshot_store(*deps_.options.s3, *workspace_)
                              : make_directory_snapshot_store(*workspace_)),
      activity_(std::make_unique<SnapshotActivity>(*deps_.registry)),
      jobs_({.name = "snapshot", .queue_capacity = 100, .priority = TaskPriority::kLow}),
      downloads_({.name = "snapshot-download", .concurrency = 4, .queue_capacity = 100}),
      lookups_({.name = "snapshot-list",
                .concurrency = deps_.options.s3 ? 4U : 1U,
                .queue_capacity = 1000}) {}

LocalSnapshots::~LocalSnapshots() { stop(); }

void LocalSnapshots::begin_shutdown() { workspace_->begin_shutdown(); }

void LocalSnapshots::stop() {
    begin_shutdown();
    jobs_.stop();
    downloads_.stop();
    lookups_.stop();
}

Status LocalSnapshots::remove_leftovers() const { return workspace_->remove_leftovers(); }

std::map<std::string, SnapshotCounts> LocalSnapshots::counts() { return activity_->counts(); }

Result<std::string> LocalSnapshots::new_upload_path() {
    QD_TRY(workspace_->check_free_space());
    return TempPath::unused_in(workspace_->incoming_temp());
}

SnapshotJob LocalSnapshots::new_job(Deadline deadline) const {
    return {deps_, *workspace_, [this, deadline] { return workspace_->check_cancelled(deadline); }};
}

template <typename T>
void LocalSnapshots::run(TaskQueue& queue, Reply<T> reply, std::type_identity_t<Work<T>> work) {
    reply_from(queue, std::move(reply),
               [this, &queue, work = std::move(work)]() mutable -> Result<T> {
                   const auto job = new_job(Deadline::after(deps_.options.time_max));
                   // Snapshots can be listed and deleted while the disk is full.
                   if (&queue != &lookups_) QD_TRY(job.check_cancelled());
                   return work(job);
               });
}

Status LocalSnapshots::run_and_wait(Work<void> work) {
    return sync_wait<void>(
        [&](Reply<void> reply) { run(jobs_, std::move(reply), std::move(work)); });
}

Status LocalSnapshots::restore_at_startup(const StartupSnapshots& snapshots) {
    return restore_startup_snapshots(new_job(Deadline::never()), snapshots);
}

// --- stored snapshots ---

void LocalSnapshots::list(SnapshotScope scope, Reply<std::vector<SnapshotDescription>> reply) {
    run(lookups_, std::move(reply),
        [=, this](const SnapshotJob& job) -> Result<std::vector<SnapshotDescription>> {
            QD_ASSIGN(const auto resolved, job.resolve(scope));
            return store_->list(resolved);
        });
}

void LocalSnapshots::remove(SnapshotScope scope, std::string name, Reply<bool> reply) {
    run(lookups_, std::move(reply), [=, this](const SnapshotJob& job) -> Result<bool> {
        QD_ASSIGN(const auto resolved, job.resolve(scope));
        return as_true(store_->remove(resolved, name));
    });
}

void LocalSnapshots::find(SnapshotScope scope, std::string name, Reply<StoredSnapshot> reply) {
    run(lookups_, std::move(reply), [=, this](const SnapshotJob& job) -> Result<StoredSnapshot> {
        QD_ASSIGN(const auto resolved, job.resolve(scope));
        return store_->find(resolved, name);
    });
}

// --- creation ---

void LocalSnapshots::create(SnapshotScope scope, Reply<SnapshotDescription> reply) {
    run(jobs_, std::move(reply), [=, this](const SnapshotJob& job) -> Result<SnapshotDescription> {
        QD_ASSIGN(const auto resolved, job.resolve(scope));
        QD_TRY(snapshot_directory_of(resolved));
        const auto running = activity_->begin(resolved, &SnapshotCounts::creating);
        const SnapshotPacker packer(job);
        const auto time = now_sec();
        QD_ASSIGN(const auto archive, packer.pack(resolved, time));
        QD_ASSIGN(auto added, store_->add(resolved, time, archive, job));
        log_info("cluster", "snapshot_created", "collection={:?} name={:?} bytes={}",
                 resolved.collection, added.name, added.size);
        added.warnings = packer.warnings(resolved);
        activity_->count_created(resolved);
        return added;
    });
}

void LocalSnapshots::create_temporary(SnapshotScope scope, Reply<StoredSnapshot> reply) {
    run(jobs_, std::move(reply), [=, this](const SnapshotJob& job) -> Result<StoredSnapshot> {
        QD_ASSIGN(const auto resolved, job.resolve(scope));
        return pack_temporary(job, resolved, nullptr);
    });
}

Result<StoredSnapshot> LocalSnapshots::pack_temporary(const SnapshotJob& job,
                                                      const SnapshotScope& scope,
                                                      const SnapshotManifest* omitted) {
    const auto running = activity_->begin(scope, &SnapshotCounts::creating);
    const auto time = now_sec();
    QD_ASSIGN(const auto name, snapshot_name_at(scope, deps_.self, time));
    QD_ASSIGN(auto archive, SnapshotPacker(job).pack(scope, time, omitted));
    StoredSnapshot snapshot{archive.file.path(), name, archive.summary.bytes};
    snapshot.temp_file_guard = std::make_shared<const TempPath>(std::move(archive.file));
    return snapshot;
}

// --- recovery ---

void LocalSnapshots::recover(SnapshotScope scope, std::string location,
                             SnapshotRecoveryOptions options, Reply<bool> reply) {
    if (is_http_url(location) && (!deps_.options.url_recovery || !deps_.options.fetch))
        return reply(url_recovery_disabled());
    const bool downloads = is_http_url(location) || (deps_.options.s3 && scope.shard);
    run(downloads ? downloads_ : jobs_, std::move(reply),
        [=, this](const SnapshotJob& job) -> Result<bool> {
            const auto running = activity_->begin(scope, &SnapshotCounts::recovering);
            QD_ASSIGN(const auto download, downloads ? TempPath::in(workspace_->incoming_temp())
                                                     : TempPath(std::string()));
            QD_ASSIGN(const auto path,
                      locate_archive(job, *store_, scope, location, options.api_key, download));
            const auto recover_file = [&](const SnapshotJob& step) {
                return SnapshotRecovery(step).recover_file(scope, path, options, false);
            };
            return as_true(downloads ? run_and_wait(recover_file) : recover_file(job));
        });
}

void LocalSnapshots::recover_upload(SnapshotScope scope, UploadedSnapshot file,
                                    SnapshotRecoveryOptions options, Reply<bool> reply) {
    run(jobs_, std::move(reply),
        [=, this, upload = TempPath(file.path)](const SnapshotJob& job) -> Result<bool> {
            const auto running = activity_->begin(scope, &SnapshotCounts::recovering);
            QD_TRY(SnapshotRecovery(job).recover_file(scope, upload.path(), options, true));
            if (scope.shard) return true;
            // The recovery has already succeeded, so a failure is only logged.
            const auto resolved = job.resolve(scope);
            const auto kept =
                resolved.ok() ? store_->keep_upload(*resolved, file, job) : resolved.error();
            if (!kept.ok()) {
                log_warn("cluster", "snapshot_upload_not_saved", "collection={:?} error={:?}",
                         scope.collection, describe(kept.error()));
            }
            return true;
        });
}

void LocalSnapshots::recover_shard(
    const std::string& collection, ShardId shard, const std::string& directory,
    const std::optional<model::VectorGenerations>& source_generations, Reply<bool> reply) {
    run(jobs_, std::move(reply), [=, this](const SnapshotJob& job) -> Result<bool> {
        QD_ASSIGN(const auto target, deps_.registry->find(collection));
        QD_ASSIGN(const auto record, job.record_of(collection));
        UnpackedArchive archive{
            archive_header_of(*record), {{shard, directory}}, source_generations};
        archive.head.config = *target->config();
        return as_true(
            SnapshotRecovery(job).recover_into(collection, archive, SnapshotPriority::kSnapshot));
    });
}

// --- partial snapshots ---

void LocalSnapshots::manifest(SnapshotScope scope, Reply<std::string> reply) {
    run(jobs_, std::move(reply), [=](const SnapshotJob& job) -> Result<std::string> {
        QD_ASSIGN(const auto resolved, job.resolve(scope));
        const PartialSnapshots partial(job, resolved);
        QD_ASSIGN(const auto linked, partial.link());
        return partial.manifest_of(linked);
    });
}

void LocalSnapshots::create_partial(SnapshotScope scope, std::string manifest,
                                    Reply<std::optional<StoredSnapshot>> reply) {
    using MaybeSnapshot = std::optional<StoredSnapshot>;
    run(jobs_, std::move(reply),
        [=, this, json = std::move(manifest)](const SnapshotJob& job) -> Result<MaybeSnapshot> {
            QD_ASSIGN(const auto theirs, SnapshotManifest::decode(json));
            QD_ASSIGN(const auto resolved, job.resolve(scope));
            QD_ASSIGN(const bool is_needed, PartialSnapshots(job, resolved).is_needed_by(theirs));
            if (!is_needed) return MaybeSnapshot();
            QD_ASSIGN(auto snapshot, pack_temporary(job, resolved, &theirs));
            return MaybeSnapshot(std::move(snapshot));
        });
}

void LocalSnapshots::run_partial_recovery(TaskQueue& queue, const SnapshotScope& scope,
                                          Reply<PartialRecoveryOutcome> reply, PartialWork work) {
    auto resolved = new_job(Deadline::never()).resolve(scope);
    if (!resolved.ok()) return reply(std::move(resolved).error());
    auto running = activity_->begin_partial_recovery(*resolved);
    if (!running) return reply(PartialRecoveryOutcome::kAlreadyRunning);
    run(queue, std::move(reply),
        [shard = *std::move(resolved), running = std::move(running),
         work = std::move(work)](const SnapshotJob& job) mutable { return work(job, shard); });
}

void LocalSnapshots::recover_partial(SnapshotScope scope, UploadedSnapshot file,
                                     SnapshotRecoveryOptions options,
                                     Reply<PartialRecoveryOutcome> reply) {
    run_partial_recovery(
        jobs_, scope, std::move(reply),
        [options = std::move(options), upload = TempPath(std::move(file.path))](
            const SnapshotJob& job, const SnapshotScope& shard) -> Result<PartialRecoveryOutcome> {
            QD_TRY(SnapshotRecovery(job).check_checksum(upload.path(), options, true));
            QD_TRY(PartialSnapshots(job, shard).recover(upload.path(), nullptr));
            return PartialRecoveryOutcome::kDone;
        });
}

void LocalSnapshots::recover_partial_from(SnapshotScope scope, std::string url, std::string api_key,
                                          Reply<PartialRecoveryOutcome> reply) {
    if (!deps_.options.url_recovery || !deps_.options.post_json)
        return reply(url_recovery_disabled());
    run_partial_recovery(downloads_, scope, std::move(reply),
                         [=, this](const SnapshotJob& job, const SnapshotScope& shard) {
                             return pull_partial(job, shard, url, api_key);
                         });
}

Result<PartialRecoveryOutcome> LocalSnapshots::pull_partial(const SnapshotJob& job,
                                                            const SnapshotScope& scope,
                                                            const std::string& url,
                                                            const std::string& api_key) {
    std::optional<LinkedShard> local;
    std::string json;
    QD_TRY(run_and_wait([&](const SnapshotJob& step) -> Status {
        const PartialSnapshots partial(step, scope);
        QD_ASSIGN(auto linked, partial.link());
        QD_ASSIGN(json, partial.manifest_of(local.emplace(std::move(linked))));
        return {};
    }));
    QD_ASSIGN(const auto download, TempPath::in(workspace_->incoming_temp()));
    QD_ASSIGN(const bool is_newer,
              deps_.options.post_json(PartialSnapshots(job, scope).url_at(url), api_key, json,
                                      download.path(), job.check_cancelled));
    if (!is_newer) return PartialRecoveryOutcome::kUpToDate;
    QD_TRY(run_and_wait([&](const SnapshotJob& step) {
        return PartialSnapshots(step, scope).recover(download.path(), &*local);
    }));
    return PartialRecoveryOutcome::kDone;
}

}  // namespace qdrantd::cluster
