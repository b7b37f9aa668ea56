// SPDX-License-Identifier: Apache-2.0
// SnapshotService of this peer: snapshots of the shards here, as archives in a folder, and back.
// Making links the shards' files beside their storage and packs them; recovery unpacks there,
// verifies and opens everything beside what serves, and exchanges the shards' folders at the end.
// Thread safety: all methods; begin_shutdown() and stop() in this order, restore_at_startup() before requests
// come. Ownership: borrows what Parts names until stop() returned. Errors: see the facade.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <set>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/cluster/snapshots/collection_archive.hpp>
#include <qdrantd/cluster/snapshots/snapshot_store.hpp>
#include <qdrantd/cluster/snapshots/snapshot_manifest.hpp>
#include <qdrantd/cluster/snapshots/snapshot_options.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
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
        /// Replies once the shards here are as of that entry of the metadata, or a later one.
        std::function<void(std::uint64_t uid, std::uint64_t index, Deadline deadline,
                           Reply<bool> reply)>
            when_reconciled;
        /// Copies of a shard get the state of the one that reigns, whatever they hold.
        bool replicas_resync = false;
    };
    explicit LocalSnapshots(Dependencies parts);
    ~LocalSnapshots() override;

    /// Removes what was left unfinished when the process ended.
    Status remove_leftovers() const;

    void create(SnapshotScope subject, Reply<SnapshotDescription> reply) override;
    void list(SnapshotScope subject, Reply<std::vector<SnapshotDescription>> reply) override;
    void remove(SnapshotScope subject, std::string name, Reply<bool> reply) override;
    void find(SnapshotScope subject, std::string name, Reply<StoredSnapshot> reply) override;
    void create_temporary(SnapshotScope subject, Reply<StoredSnapshot> reply) override;
    void recover(SnapshotScope subject, std::string location, SnapshotRecoveryOptions how,
                 Reply<bool> reply) override;
    void recover_upload(SnapshotScope subject, UploadedSnapshot file, SnapshotRecoveryOptions how,
                        Reply<bool> reply) override;
    void manifest(SnapshotScope subject, Reply<std::string> reply) override;
    void create_partial(SnapshotScope subject, std::string manifest,
                         Reply<std::optional<StoredSnapshot>> reply) override;
    void recover_partial(SnapshotScope subject, UploadedSnapshot file, SnapshotRecoveryOptions how,
                            Reply<PartialRecoveryOutcome> reply) override;
    void recover_partial_from(SnapshotScope subject, std::string url, std::string api_key,
                      Reply<PartialRecoveryOutcome> reply) override;
    std::map<std::string, SnapshotCounts> counts() override;
    Result<std::string> new_upload_path() override;

    /// As recover() with the priority `snapshot`, for a shard whose snapshot is unpacked in a
    /// folder on the disk of the storage. The folder is the caller's to remove.
    void recover_shard(std::string collection, ShardId shard, std::string directory,
                       Reply<bool> reply);

    /// Blocks until everything is restored.
    Status restore_at_startup(const StartupSnapshots& wanted);

    /// Ends what runs, soon.
    void begin_shutdown() { stopping_.store(true); }
    void stop();

  private:
    using CollectionPtr = CollectionRegistry::CollectionPtr;
    /// Counts something as running until it goes.
    class ActivityGuard {
      public:
        ActivityGuard(LocalSnapshots& owner, const SnapshotScope& subject,
                std::uint64_t SnapshotCounts::*what)
            : owner_(owner), name_(owner.name_of(subject)), what_(what) {
            const std::lock_guard lock(owner_.mutex_);
            ++(owner_.counts_[name_].*what_);
        }
        ActivityGuard(const ActivityGuard&) = delete;
        ActivityGuard& operator=(const ActivityGuard&) = delete;
        ~ActivityGuard() {
            const std::lock_guard lock(owner_.mutex_);
            --(owner_.counts_[name_].*what_);
        }

      private:
        LocalSnapshots& owner_;
        const std::string name_;
        std::uint64_t SnapshotCounts::*const what_;
    };

    /// REQUIRES: on the lane of work, or before it has any.
    Status begin_work();
    /// Asked now and then by whatever takes long in the lane of work.
    [[nodiscard]] Status check_cancelled() const { return check_cancelled(deadline_); }
    [[nodiscard]] Status check_cancelled(const Deadline& until) const;
    /// Its collection's, or what it calls one that is not there.
    [[nodiscard]] std::string name_of(const SnapshotScope& subject) const;
    [[nodiscard]] Status check_free_space() const;
    void store_upload(const SnapshotScope& subject, const UploadedSnapshot& file);
    /// The subject under the collection's real name; kNotFound where it is not there.
    [[nodiscard]] Result<SnapshotScope> resolve(SnapshotScope subject) const;
    [[nodiscard]] Result<CollectionPtr> open_collection_of(const SnapshotScope& subject) const;
    /// A new name in the folder for unfinished work, which is made.
    [[nodiscard]] Result<std::string> new_temp_path(const std::string& directory) const;
    [[nodiscard]] std::string storage_temp_dir() const { return deps_.storage_path + "/tmp"; }
    [[nodiscard]] std::string snapshots_temp_dir() const;
    [[nodiscard]] std::string download_temp_dir() const;

    Result<SnapshotDescription> make(const SnapshotScope& subject);
    /// `have`: what need not be packed.
    Result<StoredSnapshot> pack_temporary(const SnapshotScope& subject,
                                        collection::Collection& collection,
                                        const SnapshotManifest* have);
    static void wait_for_shard(const collection::Collection& collection, ShardId shard);
    [[nodiscard]] Result<std::uint64_t> last_resharding(const std::string& name) const;
    [[nodiscard]] Result<ArchiveHeader> archive_header_of(const std::string& name,
                                              const collection::Collection& collection) const;
    /// An error that says why, where copies here stay closed: they would be missing.
    [[nodiscard]] Status check_open(const SnapshotScope& subject,
                                    const collection::Collection& collection) const;
    Status pack(const SnapshotScope& subject, collection::Collection& collection,
                storage::ArchiveWriter& archive, const SnapshotManifest* have = nullptr) const;
    Status pack_storage(storage::ArchiveWriter& archive, std::int64_t now_sec) const;
    /// A collection into an archive of its own.
    [[nodiscard]] Result<storage::ArchiveSummary> pack_to_file(const SnapshotScope& subject,
                                                           collection::Collection& collection,
                                                           const std::string& path) const;
    /// Whether `collection` was deleted, even if another collection has its name by now.
    [[nodiscard]] bool is_deleted(const std::string& name,
                               const collection::Collection& collection) const;
    [[nodiscard]] std::vector<std::string> warn_of_remote_shards(
        const SnapshotScope& subject) const;

    /// The file that `location` names, which is no remote one.
    [[nodiscard]] Result<std::string> file_of(const SnapshotScope& subject,
                                              const std::string& location) const;
    Status recover_path(const SnapshotScope& subject, const std::string& path,
                        const SnapshotRecoveryOptions& how);
    [[nodiscard]] Status check_upload(const std::string& path, const SnapshotRecoveryOptions& how) const;
    Status recover_file(const SnapshotScope& subject, const std::string& path,
                        const SnapshotRecoveryOptions& how);
    /// The files of a shard here as they are now, in a folder that goes with it.
    struct LinkedShard {
        std::unique_ptr<TempPathGuard> directory;
        std::string path;
        shard::SnapshotFileList list;
    };
    Result<LinkedShard> link_shard(const SnapshotScope& subject) const;
    [[nodiscard]] std::optional<shard::StateDigest> state_of(const SnapshotScope& subject) const;
    [[nodiscard]] Result<SnapshotManifest> manifest_of(const SnapshotScope& subject,
                                                       const LinkedShard& linked) const;
    [[nodiscard]] bool is_same_replica(const SnapshotScope& subject, const SnapshotManifest& have) const;
    using PartialReply = std::shared_ptr<Reply<PartialRecoveryOutcome>>;
    PartialReply begin_partial(SnapshotScope& subject, Reply<PartialRecoveryOutcome> reply);
    /// Puts in what the difference lacks.
    Status complete(const std::string& directory, const LinkedShard& own) const;
    Status recover_partial_archive(const SnapshotScope& subject, const std::string& path,
                         const LinkedShard* own);
    /// An archive in a folder that goes with it.
    struct Unpacked {
        std::unique_ptr<TempPathGuard> directory;
        UnpackedArchive archive;
    };
    Result<Unpacked> unpack(const std::string& path, std::optional<ShardId> shard);
    Status recover_unpacked(const SnapshotScope& subject, const Unpacked& unpacked,
                            SnapshotPriority priority);
    using ShardDirectories = collection::ShardDirectories;
    /// A shard's folder as it was unpacked.
    [[nodiscard]] Status verify(const std::string& directory) const;
    Status recover_into(const std::string& name, const UnpackedArchive& archive,
                        SnapshotPriority priority);
    Result<meta::CollectionPtr> make_collection(const std::string& name, const ArchiveHeader& head);
    void undo_creation(const std::string& name, const meta::CollectionRecord& made);
    [[nodiscard]] bool may_hold_points(const std::string& name) const;
    Status remove_collection(const std::string& name);
    /// Copies that were made here for a recovery, and which peer reigned over each shard then.
    struct AddedReplicas {
        std::uint64_t incarnation = 0;
        std::map<ShardId, PeerId> previous_primaries;
    };
    Status add_local_replicas(const std::string& name, const UnpackedArchive& archive, SnapshotPriority priority,
                AddedReplicas& joined);
    [[nodiscard]] bool is_waiting_for_replica(const replication::ReplicaSet& set, SnapshotPriority priority) const;
    void remove_added_replicas(const std::string& name, const AddedReplicas& joined);
    void remove_surplus_replicas(const std::string& name, const AddedReplicas& joined);
    void remove_replica(const std::string& name, ShardId shard, PeerId peer);
    Status replace(const std::string& name, const ShardDirectories& shards, SnapshotPriority priority,
                   collection::Collection& collection);
    struct RecoveryPlan {
        std::uint64_t incarnation = 0;
        ShardDirectories here;        // take the places of shards here
        ShardDirectories lost;        // no peer has them in sync
        ShardDirectories prefer_replicas;  // copies on other peers count more than the snapshot
        /// Of those that have copies elsewhere: in which they begin anew. It is that of the
        /// promotion before the one by which they will reign, so that no copy has ever logged in
        /// it; some are left free before it, for the reign may go to another copy meanwhile.
        std::map<ShardId, Epoch> epochs;
        bool operator==(const RecoveryPlan&) const = default;
    };
    [[nodiscard]] Result<RecoveryPlan> plan_recovery(const std::string& name, const ShardDirectories& shards,
                                        SnapshotPriority priority) const;
    Status plan_replicated_shard(ShardId id, const std::string& directory, const replication::ReplicaSet& set,
                         SnapshotPriority priority, RecoveryPlan& wanted) const;
    Status promote_restored_shards(const std::string& name, const RecoveryPlan& wanted);
    Result<bool> try_promote_restored_shards(const std::string& name, const RecoveryPlan& wanted, bool again);
    /// Brings shards that no peer has in sync here, and makes this peer's their only copies in
    /// sync.
    Status adopt(const std::string& name, const ShardDirectories& shards,
                 collection::Collection& collection);
    static Status check_adopted(ShardId shard, collection::Collection& collection);
    struct PendingRestore {
        std::string collection;
        Unpacked unpacked;
    };
    /// `twice`: an earlier one is to be restored under the same name.
    [[nodiscard]] Status check_name(const std::string& collection, bool twice, bool force) const;
    [[nodiscard]] Status check_contents(const StorageSnapshotContents& contents, bool force) const;
    /// Unpacks and verifies.
    Result<PendingRestore> prepare_restore(const std::string& path, const std::string& collection,
                                 bool twice);
    [[nodiscard]] Status check_no_remote_replicas(const std::string& collection) const;
    Status restore_one(const PendingRestore& one, bool force);
    Status restore_storage(const std::string& path, bool force);

    const Dependencies deps_;
    const SnapshotStore files_;
    std::mutex mutex_;  // guards the next two
    std::map<std::string, SnapshotCounts> counts_;
    std::set<std::pair<std::string, ShardId>> partial_;  // are recovered from differences
    std::atomic<bool> stopping_{false};
    Deadline deadline_ = Deadline::never();  // of the work under way
    ThreadPool work_;                        // one after another
    ThreadPool remote_pool_;                      // waits for other servers
    ThreadPool listing_pool_;                       // lists and removals
};

}  // namespace qdrantd::cluster
