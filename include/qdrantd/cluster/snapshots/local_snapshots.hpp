// SPDX-License-Identifier: Apache-2.0
// SnapshotService of this peer: snapshots of the shards here, as archives in a folder, and back.
// Making links the shards' files beside their storage and packs them; recovery unpacks there,
// verifies and opens everything beside what serves, and exchanges the shards' folders at the end.
// Thread safety: all methods; refuse() and stop() in this order, restore_at_start() before requests
// come. Ownership: borrows what Parts names until stop() returned. Errors: see the facade.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <set>

#include <qdrantd/cluster/calls/long_work.hpp>
#include <qdrantd/cluster/calls/registry.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/cluster/snapshots/collection_archive.hpp>
#include <qdrantd/cluster/snapshots/snapshot_files.hpp>
#include <qdrantd/cluster/snapshots/snapshot_manifest.hpp>
#include <qdrantd/cluster/snapshots/snapshot_options.hpp>
#include <qdrantd/common/executor.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

class LocalSnapshots final : public SnapshotService {
  public:
    struct Parts {
        PeerId self;
        std::string storage_path;
        SnapshotOptions options;
        const Registry* registry = nullptr;
        CollectionService* collections = nullptr;
        consensus::MetaLog* log = nullptr;
        /// Replies once the shards here are as of that entry of the metadata, or a later one.
        std::function<void(std::uint64_t uid, std::uint64_t index, Deadline deadline,
                           Reply<bool> reply)>
            when_settled;
        /// Copies of a shard get the state of the one that reigns, whatever they hold.
        bool copies_follow = false;
    };
    explicit LocalSnapshots(Parts parts);
    ~LocalSnapshots() override;

    /// Removes what was left unfinished when the process ended.
    Status tidy() const;

    void create(SnapshotSubject subject, Reply<SnapshotDescription> reply) override;
    void list(SnapshotSubject subject, Reply<std::vector<SnapshotDescription>> reply) override;
    void remove(SnapshotSubject subject, std::string name, Reply<bool> reply) override;
    void find(SnapshotSubject subject, std::string name, Reply<StoredSnapshot> reply) override;
    void make_passing(SnapshotSubject subject, Reply<StoredSnapshot> reply) override;
    void recover(SnapshotSubject subject, std::string location, SnapshotRecovery how,
                 Reply<bool> reply) override;
    void recover_upload(SnapshotSubject subject, UploadedSnapshot file, SnapshotRecovery how,
                        Reply<bool> reply) override;
    void manifest(SnapshotSubject subject, Reply<std::string> reply) override;
    void make_difference(SnapshotSubject subject, std::string manifest,
                         Reply<std::optional<StoredSnapshot>> reply) override;
    void recover_difference(SnapshotSubject subject, UploadedSnapshot file, SnapshotRecovery how,
                            Reply<PartialRecovery> reply) override;
    void recover_from(SnapshotSubject subject, std::string url, std::string api_key,
                      Reply<PartialRecovery> reply) override;
    std::map<std::string, SnapshotCounts> counts() override;
    Result<std::string> new_upload() override;

    /// As recover() with the priority `snapshot`, for a shard whose snapshot is unpacked in a
    /// folder on the disk of the storage. The folder is the caller's to remove.
    void recover_shard(std::string collection, ShardId shard, std::string folder,
                       Reply<bool> reply);

    /// Blocks until everything is restored.
    Status restore_at_start(const StartSnapshots& wanted);

    /// Ends what runs, soon.
    void refuse() { stopping_.store(true); }
    void stop();

  private:
    using CollectionPtr = Registry::CollectionPtr;
    /// Counts something as running until it goes.
    class Running {
      public:
        Running(LocalSnapshots& owner, const SnapshotSubject& subject,
                std::uint64_t SnapshotCounts::*what)
            : owner_(owner), name_(owner.name_of(subject)), what_(what) {
            const std::lock_guard lock(owner_.mutex_);
            ++(owner_.counts_[name_].*what_);
        }
        Running(const Running&) = delete;
        Running& operator=(const Running&) = delete;
        ~Running() {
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
    [[nodiscard]] Status keep_going() const { return keep_going(deadline_); }
    [[nodiscard]] Status keep_going(const Deadline& until) const;
    /// Its collection's, or what it calls one that is not there.
    [[nodiscard]] std::string name_of(const SnapshotSubject& subject) const;
    [[nodiscard]] Status has_room() const;
    void keep_upload(const SnapshotSubject& subject, const UploadedSnapshot& file);
    /// The subject under the collection's real name; kNotFound where it is not there.
    [[nodiscard]] Result<SnapshotSubject> resolve(SnapshotSubject subject) const;
    [[nodiscard]] Result<CollectionPtr> open_subject(const SnapshotSubject& subject) const;
    /// A new name in the folder for unfinished work, which is made.
    [[nodiscard]] Result<std::string> work_path(const std::string& folder) const;
    [[nodiscard]] std::string storage_work() const { return parts_.storage_path + "/tmp"; }
    [[nodiscard]] std::string snapshots_work() const;
    [[nodiscard]] std::string download_work() const;

    Result<SnapshotDescription> make(const SnapshotSubject& subject);
    /// `have`: what need not be packed.
    Result<StoredSnapshot> pack_passing(const SnapshotSubject& subject,
                                        collection::Collection& collection,
                                        const SnapshotManifest* have);
    static void let_settle(const collection::Collection& collection, ShardId shard);
    [[nodiscard]] Result<std::uint64_t> last_resharding(const std::string& name) const;
    [[nodiscard]] Result<ArchiveHead> head_of(const std::string& name,
                                              const collection::Collection& collection) const;
    /// An error that says why, where copies here stay closed: they would be missing.
    [[nodiscard]] Status check_open(const SnapshotSubject& subject,
                                    const collection::Collection& collection) const;
    Status pack(const SnapshotSubject& subject, collection::Collection& collection,
                store::ArchiveWriter& archive, const SnapshotManifest* have = nullptr) const;
    Status pack_everything(store::ArchiveWriter& archive, std::int64_t now_sec) const;
    /// A collection into an archive of its own.
    [[nodiscard]] Result<store::ArchiveSummary> pack_apart(const SnapshotSubject& subject,
                                                           collection::Collection& collection,
                                                           const std::string& path) const;
    /// Whether `collection` was deleted, even if another collection has its name by now.
    [[nodiscard]] bool is_gone(const std::string& name,
                               const collection::Collection& collection) const;
    [[nodiscard]] std::vector<std::string> warn_of_remote_shards(
        const SnapshotSubject& subject) const;

    /// The file that `location` names, which is no remote one.
    [[nodiscard]] Result<std::string> file_of(const SnapshotSubject& subject,
                                              const std::string& location) const;
    Status recover_path(const SnapshotSubject& subject, const std::string& path,
                        const SnapshotRecovery& how);
    [[nodiscard]] Status check_upload(const std::string& path, const SnapshotRecovery& how) const;
    Status recover_file(const SnapshotSubject& subject, const std::string& path,
                        const SnapshotRecovery& how);
    /// The files of a shard here as they are now, in a folder that goes with it.
    struct Linked {
        std::unique_ptr<Leftover> folder;
        std::string path;
        shard::SnapshotList list;
    };
    Result<Linked> link_shard(const SnapshotSubject& subject) const;
    [[nodiscard]] std::optional<shard::StateDigest> state_of(const SnapshotSubject& subject) const;
    [[nodiscard]] Result<SnapshotManifest> manifest_of(const SnapshotSubject& subject,
                                                       const Linked& linked) const;
    [[nodiscard]] bool is_copy(const SnapshotSubject& subject, const SnapshotManifest& have) const;
    using PartialAnswer = std::shared_ptr<Reply<PartialRecovery>>;
    PartialAnswer begin_partial(SnapshotSubject& subject, Reply<PartialRecovery> reply);
    /// Puts in what the difference lacks.
    Status complete(const std::string& folder, const Linked& own) const;
    Status recover_parts(const SnapshotSubject& subject, const std::string& path,
                         const Linked* own);
    /// An archive in a folder that goes with it.
    struct Unpacked {
        std::unique_ptr<Leftover> folder;
        UnpackedArchive archive;
    };
    Result<Unpacked> unpack(const std::string& path, std::optional<ShardId> shard);
    Status recover_unpacked(const SnapshotSubject& subject, const Unpacked& unpacked,
                            SnapshotPriority priority);
    using ShardFolders = collection::ShardFolders;
    /// A shard's folder as it was unpacked.
    [[nodiscard]] Status verify(const std::string& folder) const;
    Status recover_into(const std::string& name, const UnpackedArchive& archive,
                        SnapshotPriority priority);
    Result<meta::CollectionPtr> make_collection(const std::string& name, const ArchiveHead& head);
    void undo_creation(const std::string& name, const meta::CollectionRecord& made);
    [[nodiscard]] bool may_hold_points(const std::string& name) const;
    Status remove_collection(const std::string& name);
    /// Copies that were made here for a recovery, and which peer reigned over each shard then.
    struct Joined {
        std::uint64_t incarnation = 0;
        std::map<ShardId, PeerId> reigned;
    };
    Status join(const std::string& name, const UnpackedArchive& archive, SnapshotPriority priority,
                Joined& joined);
    [[nodiscard]] bool awaits(const replication::ReplicaSet& set, SnapshotPriority priority) const;
    void leave(const std::string& name, const Joined& joined);
    void trim(const std::string& name, const Joined& joined);
    void drop_copy(const std::string& name, ShardId shard, PeerId peer);
    Status replace(const std::string& name, const ShardFolders& shards, SnapshotPriority priority,
                   collection::Collection& collection);
    struct Wanted {
        std::uint64_t incarnation = 0;
        ShardFolders here;        // take the places of shards here
        ShardFolders lost;        // no peer has them in sync
        ShardFolders others_win;  // copies on other peers count more than the snapshot
        /// Of those that have copies elsewhere: in which they begin anew. It is that of the
        /// promotion before the one by which they will reign, so that no copy has ever logged in
        /// it; some are left free before it, for the reign may go to another copy meanwhile.
        std::map<ShardId, Epoch> epochs;
        bool operator==(const Wanted&) const = default;
    };
    [[nodiscard]] Result<Wanted> divide(const std::string& name, const ShardFolders& shards,
                                        SnapshotPriority priority) const;
    Status divide_copied(ShardId id, const std::string& folder, const replication::ReplicaSet& set,
                         SnapshotPriority priority, Wanted& wanted) const;
    Status let_reign(const std::string& name, const Wanted& wanted);
    Result<bool> try_to_reign(const std::string& name, const Wanted& wanted, bool again);
    /// Brings shards that no peer has in sync here, and makes this peer's their only copies in
    /// sync.
    Status adopt(const std::string& name, const ShardFolders& shards,
                 collection::Collection& collection);
    static Status check_adopted(ShardId shard, collection::Collection& collection);
    struct ToRestore {
        std::string collection;
        Unpacked unpacked;
    };
    /// `twice`: an earlier one is to be restored under the same name.
    [[nodiscard]] Status check_name(const std::string& collection, bool twice, bool force) const;
    [[nodiscard]] Status check_contents(const FullContents& contents, bool force) const;
    /// Unpacks and verifies.
    Result<ToRestore> make_ready(const std::string& path, const std::string& collection,
                                 bool twice);
    [[nodiscard]] Status check_alone(const std::string& collection) const;
    Status restore_one(const ToRestore& one, bool force);
    Status restore_everything(const std::string& path, bool force);

    const Parts parts_;
    const SnapshotFiles files_;
    std::mutex mutex_;  // guards the next two
    std::map<std::string, SnapshotCounts> counts_;
    std::set<std::pair<std::string, ShardId>> partial_;  // are recovered from differences
    std::atomic<bool> stopping_{false};
    Deadline deadline_ = Deadline::never();  // of the work under way
    ThreadPool work_;                        // one after another
    ThreadPool asking_;                      // waits for other servers
    ThreadPool quick_;                       // lists and removals
};

}  // namespace qdrantd::cluster
