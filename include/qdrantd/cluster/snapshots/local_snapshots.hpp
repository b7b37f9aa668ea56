// SPDX-License-Identifier: Apache-2.0
// This peer's SnapshotService, which stores the local shards as archives and recovers them.
// This class queues the requests. SnapshotPacker, SnapshotRecovery, PartialSnapshots and
// SnapshotStore do the work.
// Thread safety: all methods. Call restore_at_startup() before serving requests, and
// begin_shutdown() before stop().
// Ownership: borrows its Dependencies until stop() has returned. Errors: see SnapshotService.
#pragma once

#include <memory>
#include <type_traits>

#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/cluster/snapshots/collection_archive.hpp>
#include <qdrantd/cluster/snapshots/snapshot_manifest.hpp>
#include <qdrantd/cluster/snapshots/snapshot_options.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

class SnapshotActivity;
class SnapshotStore;
class SnapshotWorkspace;
struct SnapshotJob;

class LocalSnapshots final : public SnapshotService {
  public:
    struct Dependencies {
        PeerId self;
        std::string storage_path;
        SnapshotOptions options;
        const CollectionRegistry* registry = nullptr;
        CollectionService* collections = nullptr;
        consensus::MetaLog* log = nullptr;
        /// Replies once the local shards reflect at least that metadata index.
        std::function<void(std::uint64_t uid, std::uint64_t index, Deadline deadline,
                           Reply<bool> reply)>
            when_reconciled;
        /// Whether replicas resync from their primary regardless of what they hold.
        bool replicas_resync = false;
    };
    explicit LocalSnapshots(Dependencies dependencies);
    ~LocalSnapshots() override;

    /// Removes the temporary files that the previous process left behind.
    Status remove_leftovers() const;

    void create(SnapshotScope scope, Reply<SnapshotDescription> reply) override;
    void list(SnapshotScope scope, Reply<std::vector<SnapshotDescription>> reply) override;
    void remove(SnapshotScope scope, std::string name, Reply<bool> reply) override;
    void find(SnapshotScope scope, std::string name, Reply<StoredSnapshot> reply) override;
    void create_temporary(SnapshotScope scope, Reply<StoredSnapshot> reply) override;
    void recover(SnapshotScope scope, std::string location, SnapshotRecoveryOptions options,
                 Reply<bool> reply) override;
    void recover_upload(SnapshotScope scope, UploadedSnapshot file, SnapshotRecoveryOptions options,
                        Reply<bool> reply) override;
    void manifest(SnapshotScope scope, Reply<std::string> reply) override;
    void create_partial(SnapshotScope scope, std::string manifest,
                        Reply<std::optional<StoredSnapshot>> reply) override;
    void recover_partial(SnapshotScope scope, UploadedSnapshot file,
                         SnapshotRecoveryOptions options,
                         Reply<PartialRecoveryOutcome> reply) override;
    void recover_partial_from(SnapshotScope scope, std::string url, std::string api_key,
                              Reply<PartialRecoveryOutcome> reply) override;
    std::map<std::string, SnapshotCounts> counts() override;
    Result<std::string> new_upload_path() override;

    /// Like recover() with the priority `snapshot`, for a shard snapshot that is already unpacked
    /// on the storage file system. The caller removes the directory. `source_generations` is
    /// that of UnpackedArchive.
    void recover_shard(const std::string& collection, ShardId shard, const std::string& directory,
                       const std::optional<model::VectorGenerations>& source_generations,
                       Reply<bool> reply);

    /// Blocks until everything is restored.
    Status restore_at_startup(const StartupSnapshots& snapshots);

    /// Cancels running work without waiting for it.
    void begin_shutdown();
    void stop();

  private:
    template <typename T>
    using Work = UniqueFunction<Result<T>(const SnapshotJob&)>;
    /// Receives the resolved scope.
    using PartialWork =
        UniqueFunction<Result<PartialRecoveryOutcome>(const SnapshotJob&, const SnapshotScope&)>;

    [[nodiscard]] SnapshotJob new_job(Deadline deadline) const;
    template <typename T>
    void run(TaskQueue& queue, Reply<T> reply, std::type_identity_t<Work<T>> work);
    /// Lets a task of `downloads_` run a step on `jobs_`.
    Status run_and_wait(Work<void> work);
    void run_partial_recovery(TaskQueue& queue, const SnapshotScope& scope,
                              Reply<PartialRecoveryOutcome> reply, PartialWork work);
    Result<StoredSnapshot> pack_temporary(const SnapshotJob& job, const SnapshotScope& scope,
                                          const SnapshotManifest* omitted);
    Result<PartialRecoveryOutcome> pull_partial(const SnapshotJob& job, const SnapshotScope& scope,
                                                const std::string& url, const std::string& api_key);

    const Dependencies deps_;
    const std::unique_ptr<SnapshotWorkspace> workspace_;
    const std::unique_ptr<SnapshotStore> store_;
    const std::unique_ptr<SnapshotActivity> activity_;
    TaskQueue jobs_;  // creates and recovers snapshots, one at a time
    /// Recoveries that download. They must not occupy `jobs_` meanwhile, because their source may
    /// have to create the snapshot first, and may be this very server.
    TaskQueue downloads_;
    TaskQueue lookups_;  // lists, finds and removes snapshots
};

}  // namespace qdrantd::cluster
