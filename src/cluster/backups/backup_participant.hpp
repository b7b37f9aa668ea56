// SPDX-License-Identifier: Apache-2.0
// What one peer does for a backup that any peer leads: holds its writes, links the files of the
// shards over which it reigns, stores them, and restores shards. How to use: the door gives calls
// of kind kBackup to handle(); who leads asks its own part the same way. Thread safety: all
// methods; begin_shutdown() and stop() in this order. Ownership: borrows what Parts names until stop()
// returned; owns the folders of linked files. Errors: those of the shards and of the target.
// Limits: a run that nobody asks for is forgotten with its files; the pause ends by itself.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/shard/write_pause.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

#include "cluster/backups/store/backup_store.hpp"
#include "cluster/backups/backup_wire.hpp"
#include "cluster/backups/linked_replicas.hpp"
#include "cluster/backups/repository/stored_shard.hpp"

namespace qdrantd::cluster {

class BackupParticipant : public std::enable_shared_from_this<BackupParticipant> {
  public:
    struct Dependencies {
        PeerId self;
        std::string directory;  // for unfinished work, on the file system of the shards
        BackupStore* target = nullptr;
        const CollectionRegistry* registry = nullptr;
        consensus::MetaLog* log = nullptr;
        LocalSnapshots* snapshots = nullptr;
        storage::SharedResources* shared = nullptr;
        std::shared_ptr<shard::WritePause> pause;
        /// Whether this process leads that run.
        std::function<bool(std::uint64_t run)> leads;
    };
    explicit BackupParticipant(Dependencies parts);
    ~BackupParticipant() { stop(); }
    BackupParticipant(const BackupParticipant&) = delete;
    BackupParticipant& operator=(const BackupParticipant&) = delete;

    void handle(std::string body, Reply<std::string> reply);
    /// Ends what runs, soon.
    void begin_shutdown() { stopping_.store(true); }
    void stop();

    /// For others that move much, too.
    [[nodiscard]] ThreadPool& transfer_pool() { return transfer_pool_; }

  private:
    /// What is done here of one run.
    struct Session {
        std::string directory;
        std::atomic<std::uint64_t> pause{0};  // its number; 0: none
        std::unique_ptr<LinkedReplicas> replicas;
        std::atomic<std::uint64_t> done{0}, total{0}, uploaded_bytes{0};
        std::mutex mutex;  // guards the rest
        TimePoint last_request_at{};
        Deadline pause_end = Deadline::never();
        bool working = false;
        Status status;
        std::vector<BackedUpShard> stored;
    };
    using SessionPtr = std::shared_ptr<Session>;

    Result<std::string> dispatch(const BackupRequest& call);
    [[nodiscard]] SessionPtr session(std::uint64_t run, bool make);
    void forget(std::uint64_t run);
    void schedule_session_expiry(std::uint64_t run);
    Status check_same_target(std::uint64_t run) const;
    Result<std::vector<BackedUpShard>> ready(const BackupRequest& call, Session& session);
    Result<std::uint64_t> pause(const BackupRequest& call, Session& session);
    Status link(const BackupRequest& call, Session& session);
    Status begin(const SessionPtr& session, std::function<Status()> work);
    Status store(std::uint64_t run, Session& session);
    Error reject_corrupt(std::uint64_t run, const ShardAddress& shard, const Error& reason);
    Status restore(Session& session, const std::vector<ShardToRestore>& shards);
    Status restore_one(Session& session, const ShardToRestore& shard, const std::string& directory);
    [[nodiscard]] Status check_cancelled(Session& session) const;

    const Dependencies deps_;
    std::atomic<bool> stopping_{false};
    std::mutex mutex_;
    std::map<std::uint64_t, SessionPtr> sessions_;
    /// The replicas that the newest run found corrupt. Its next attempt reads others.
    std::uint64_t corrupt_run_ = 0;
    std::vector<ShardAddress> corrupt_;
    TableDigestCache tables_;  // of the thread of work_
    ThreadPool calls_;    // answers
    ThreadPool link_pool_;  // short work on many shards
    ThreadPool transfer_pool_;   // parts of files
    ThreadPool work_;     // what takes long
};

}  // namespace qdrantd::cluster
