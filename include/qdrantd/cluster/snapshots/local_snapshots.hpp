// SPDX-License-Identifier: Apache-2.0
// This peer's SnapshotService, which stores the local shards as archives and recovers them.
// Creation hard-links the shard files and packs the links. Recovery unpacks, verifies and opens the
// shards beside the live ones, and swaps the directories last.
// Thread safety: all methods. Call restore_at_startup() before serving requests, and
// begin_shutdown() before stop().
// Ownership: borrows its Dependencies until stop() has returned. Errors: see SnapshotService.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <set>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/cluster/snapshots/collection_archive.hpp>
#include <qdrantd/cluster/snapshots/snapshot_manifest.hpp>
#include <qdrantd/cluster/snapshots/snapshot_options.hpp>
#include <qdrantd/cluster/snapshots/snapshot_store.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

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
    /// on the storage file system. The caller removes the directory.
    void recover_shard(std::string collection, ShardId shard, std::string directory,
                       Reply<bool> reply);

    /// Blocks until everything is restored.
    Status restore_at_startup(const StartupSnapshots& snapshots);

    /// Cancels running work without waiting for it.
    void begin_shutdown() { stopping_.store(true); }
    void stop();

  private:
    using CollectionPtr = CollectionRegistry::CollectionPtr;
    /// Increments an activity counter for its lifetime.
    class ActivityGuard {
      public:
        ActivityGuard(LocalSnapshots& owner, const SnapshotScope& scope,
                      std::uint64_t SnapshotCounts::*counter)
            : owner_(owner), name_(owner.name_of(scope)), counter_(counter) {
            const std::lock_guard lock(owner_.mutex_);
            ++(owner_.counts_[name_].*counter_);
        }
        ActivityGuard(const ActivityGuard&) = delete;
        ActivityGuard& operator=(const ActivityGuard&) = delete;
        ~ActivityGuard() {
            const std::lock_guard lock(owner_.mutex_);
            --(owner_.counts_[name_].*counter_);
        }

      private:
        LocalSnapshots& owner_;
        const std::string name_;
        std::uint64_t SnapshotCounts::*const counter_;
    };

    /// REQUIRES: called on `work_`, or before that pool has any task.
    Status begin_work();
    /// Long-running work on `work_` calls this periodically.
    [[nodiscard]] Status check_cancelled() const { return check_cancelled(deadline_); }
    [[nodiscard]] Status check_cancelled(const Deadline& until) const;
    /// Resolves an alias. The name of an unknown collection is returned unchanged.
    [[nodiscard]] std::string name_of(const SnapshotScope& scope) const;
    [[nodiscard]] Status check_free_space() const;
    void store_upload(const SnapshotScope& scope, const UploadedSnapshot& file);
    /// Resolves an alias. Fails with kNotFound if the collection or shard does not exist.
    [[nodiscard]] Result<SnapshotScope> resolve(SnapshotScope scope) const;
    [[nodiscard]] Result<CollectionPtr> open_collection_of(const SnapshotScope& scope) const;
    /// Creates `directory` and returns an unused path in it.
    [[nodiscard]] Result<std::string> new_temp_path(const std::string& directory) const;
    [[nodiscard]] std::string storage_temp_dir() const { return deps_.storage_path + "/tmp"; }
    [[nodiscard]] std::string snapshots_temp_dir() const;
    [[nodiscard]] std::string download_temp_dir() const;

    Result<SnapshotDescription> create_stored(const SnapshotScope& scope);
    Result<StoredSnapshot> pack_temporary(const SnapshotScope& scope,
                                          collection::Collection& collection,
                                          const SnapshotManifest* have);
    static void wait_for_shard(const collection::Collection& collection, ShardId shard);
    [[nodiscard]] Result<std::uint64_t> last_resharding(const std::string& name) const;
    [[nodiscard]] Result<ArchiveHeader> archive_header_of(
        const std::string& name, const collection::Collection& collection) const;
    /// Fails if a local replica cannot be opened, because the snapshot would lack it.
    [[nodiscard]] Status check_open(const SnapshotScope& scope,
                                    const collection::Collection& collection) const;
    Status pack(const SnapshotScope& scope, collection::Collection& collection,
                storage::ArchiveWriter& archive, const SnapshotManifest* have = nullptr) const;
    Status pack_storage(storage::ArchiveWriter& archive, std::int64_t now_sec) const;
    [[nodiscard]] Result<storage::ArchiveSummary> pack_to_file(const SnapshotScope& scope,
                                                               collection::Collection& collection,
                                                               const std::string& path) const;
    /// Whether `collection` was deleted, even if another collection has its name by now.
    [[nodiscard]] bool is_deleted(const std::string& name,
                                  const collection::Collection& collection) const;
    [[nodiscard]] std::vector<std::string> warn_of_remote_shards(const SnapshotScope& scope) const;

    [[nodiscard]] Result<std::string> file_of(const SnapshotScope& scope,
                                              const std::string& location) const;
    Status recover_path(const SnapshotScope& scope, const std::string& path,
                        const SnapshotRecoveryOptions& options);
    [[nodiscard]] Status check_upload(const std::string& path,
                                      const SnapshotRecoveryOptions& options) const;
    Status recover_file(const SnapshotScope& scope, const std::string& path,
                        const SnapshotRecoveryOptions& options);
    /// Hard links to the current files of a local shard, in a temporary directory.
    struct LinkedShard {
        std::unique_ptr<TempPathGuard> directory;
        std::string path;
        shard::SnapshotFileList list;
    };
    Result<LinkedShard> link_shard(const SnapshotScope& scope) const;
    [[nodiscard]] std::optional<shard::StateDigest> state_of(const SnapshotScope& scope) const;
    [[nodiscard]] Result<SnapshotManifest> manifest_of(const SnapshotScope& scope,
                                                       const LinkedShard& linked) const;
    [[nodiscard]] bool is_same_replica(const SnapshotScope& scope,
                                       const SnapshotManifest& have) const;
    using PartialReply = std::shared_ptr<Reply<PartialRecoveryOutcome>>;
    PartialReply begin_partial(SnapshotScope& scope, Reply<PartialRecoveryOutcome> reply);
    /// Copies the files that a partial snapshot omits from the local shard.
    Status complete(const std::string& directory, const LinkedShard& own) const;
    Status recover_partial_archive(const SnapshotScope& scope, const std::string& path,
                                   const LinkedShard* own);
    struct Unpacked {
        std::unique_ptr<TempPathGuard> directory;
        UnpackedArchive archive;
    };
    Result<Unpacked> unpack(const std::string& path, std::optional<ShardId> shard);
    Status recover_unpacked(const SnapshotScope& scope, const Unpacked& unpacked,
                            SnapshotPriority priority);
    using ShardDirectories = collection::ShardDirectories;
    [[nodiscard]] Status verify(const std::string& directory) const;
    Status recover_into(const std::string& name, const UnpackedArchive& archive,
                        SnapshotPriority priority);
    Result<meta::CollectionPtr> make_collection(const std::string& name, const ArchiveHeader& head);
    void undo_creation(const std::string& name, const meta::CollectionRecord& created);
    [[nodiscard]] bool may_hold_points(const std::string& name) const;
    Status remove_collection(const std::string& name);
    /// The replicas that a recovery added to this peer, with each shard's primary at that time.
    struct AddedReplicas {
        std::uint64_t incarnation = 0;
        std::map<ShardId, PeerId> previous_primaries;
    };
    Status add_local_replicas(const std::string& name, const UnpackedArchive& archive,
                              SnapshotPriority priority, AddedReplicas& added);
    [[nodiscard]] bool is_waiting_for_replica(const replication::ReplicaSet& set,
                                              SnapshotPriority priority) const;
    void remove_added_replicas(const std::string& name, const AddedReplicas& added);
    void remove_surplus_replicas(const std::string& name, const AddedReplicas& added);
    void remove_replica(const std::string& name, ShardId shard, PeerId peer);
    Status replace(const std::string& name, const ShardDirectories& shards,
                   SnapshotPriority priority, collection::Collection& collection);
    struct RecoveryPlan {
        std::uint64_t incarnation = 0;
        ShardDirectories local;            // these replace local replicas
        ShardDirectories lost;             // these have no in-sync replica on any peer
        ShardDirectories prefer_replicas;  // replicas on other peers take priority over these
        /// The epoch at which each replicated shard restarts. It precedes the final promotion, so
        /// no replica has logged in it. A few epochs are skipped to allow for failovers meanwhile.
        std::map<ShardId, Epoch> epochs;
        bool operator==(const RecoveryPlan&) const = default;
    };
    [[nodiscard]] Result<RecoveryPlan> plan_recovery(const std::string& name,
                                                     const ShardDirectories& shards,
                                                     SnapshotPriority priority) const;
    Status plan_replicated_shard(ShardId id, const std::string& directory,
                                 const replication::ReplicaSet& set, SnapshotPriority priority,
                                 RecoveryPlan& plan) const;
    Status promote_restored_shards(const std::string& name, const RecoveryPlan& plan);
    Result<bool> try_promote_restored_shards(const std::string& name, const RecoveryPlan& plan,
                                             bool is_retry);
    /// Installs lost shards on this peer and makes them the only in-sync replicas.
    Status adopt(const std::string& name, const ShardDirectories& shards,
                 collection::Collection& collection);
    static Status check_adopted(ShardId shard, collection::Collection& collection);
    struct PendingRestore {
        std::string collection;
        Unpacked unpacked;
    };
    /// `duplicate` means that an earlier snapshot is to be restored under the same name.
    [[nodiscard]] Status check_name(const std::string& collection, bool duplicate,
                                    bool force) const;
    [[nodiscard]] Status check_contents(const StorageSnapshotContents& contents, bool force) const;
    Result<PendingRestore> prepare_restore(const std::string& path, const std::string& collection,
                                           bool duplicate);
    [[nodiscard]] Status check_no_remote_replicas(const std::string& collection) const;
    Status restore_one(const PendingRestore& pending, bool force);
    Status restore_storage(const std::string& path, bool force);

    const Dependencies deps_;
    const SnapshotStore files_;
    std::mutex mutex_;  // guards the next two members
    std::map<std::string, SnapshotCounts> counts_;
    std::set<std::pair<std::string, ShardId>> partial_;  // shards with a partial recovery running
    std::atomic<bool> stopping_{false};
    Deadline deadline_ = Deadline::never();  // the deadline of the task on `work_`
    ThreadPool work_;                        // creates and recovers snapshots, one at a time
    ThreadPool remote_pool_;                 // waits for other servers
    ThreadPool listing_pool_;                // lists, finds and removes snapshots
};

}  // namespace qdrantd::cluster
