// SPDX-License-Identifier: Apache-2.0
// One peer's share of a backup or restore that any peer coordinates. It pauses writes, hard-links
// the files of its assigned replicas, uploads them, and restores shards.
// How to use: route kBackupMethod to handle(); the coordinator calls its own participant the same
// way. Call expire_idle_sessions() periodically.
// Thread safety: all methods. Call begin_shutdown() before stop().
// Ownership: borrows its Dependencies until stop() has returned; owns the directories of links.
// Errors: those of the shards and of the target.
// Limits: an idle session expires and its files are removed. The write pause ends by itself.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>
#include <qdrantd/cluster/transfer/object_store.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/shard/write_pause.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

#include "cluster/backups/backup_wire.hpp"
#include "cluster/backups/linked_replicas.hpp"
#include "cluster/backups/repository/stored_shard.hpp"

namespace qdrantd::cluster {

class BackupParticipant {
  public:
    struct Dependencies {
        PeerId self;
        std::string directory;  // for temporary files; on the same file system as the shards
        ObjectStore* target = nullptr;
        const CollectionRegistry* registry = nullptr;
        consensus::MetaLog* log = nullptr;
        LocalSnapshots* snapshots = nullptr;
        storage::SharedResources* shared = nullptr;
        std::shared_ptr<shard::WritePause> pause;
        /// Whether this process coordinates the run.
        std::function<bool(std::uint64_t run)> is_coordinator;
    };
    explicit BackupParticipant(Dependencies dependencies) : deps_(std::move(dependencies)) {}
    ~BackupParticipant() { stop(); }
    BackupParticipant(const BackupParticipant&) = delete;
    BackupParticipant& operator=(const BackupParticipant&) = delete;

    void handle(BackupRequest request, Reply<BackupResponse> reply);
    /// Ends the sessions whose coordinators have stopped polling.
    void expire_idle_sessions();
    /// Cancels running work without waiting for it.
    void begin_shutdown() { stopping_.store(true); }
    void stop();

  private:
    /// This peer's state for one run.
    struct Session {
        std::string directory;
        std::atomic<std::uint64_t> pause{0};  // the id of the write pause, or 0
        std::unique_ptr<LinkedReplicas> replicas;
        std::atomic<std::uint64_t> done{0}, total{0}, uploaded_bytes{0};
        std::mutex mutex;  // guards the members below
        TimePoint last_request_at{};
        Deadline pause_end = Deadline::never();
        bool working = false;
        Status status;
        std::vector<BackedUpShard> stored;

        void keep_alive_from(TimePoint moment);
        [[nodiscard]] bool is_idle();
    };
    using SessionPtr = std::shared_ptr<Session>;

    Result<BackupResponse> dispatch(const BackupRequest& request);
    [[nodiscard]] SessionPtr session(std::uint64_t run, bool create);
    void forget(std::uint64_t run);
    [[nodiscard]] Status check_running() const;
    Status check_same_target(std::uint64_t run) const;
    Result<std::vector<BackedUpShard>> prepare(const BackupRequest& request, Session& session);
    Result<std::uint64_t> pause(const BackupRequest& request, Session& session);
    Status link(const BackupRequest& request, Session& session);
    Status begin(const SessionPtr& session, std::function<Status()> work);
    Status store(std::uint64_t run, Session& session);
    Error reject_corrupt(std::uint64_t run, const ShardAddress& shard, const Error& reason);
    Status restore(std::uint64_t run, Session& session, const std::vector<ShardToRestore>& shards);
    Status restore_shard(Session& session, const ShardToRestore& shard,
                         const std::optional<model::VectorGenerations>& source_generations);
    Status wait_until_open(Session& session, const ShardToRestore& shard) const;
    [[nodiscard]] Status check_cancelled(Session& session) const;

    const Dependencies deps_;
    std::atomic<bool> stopping_{false};
    std::mutex mutex_;
    std::map<std::uint64_t, SessionPtr> sessions_;
    /// The replicas that the newest run found corrupt. Its next attempt reads others.
    std::uint64_t corrupt_run_ = 0;
    std::vector<ShardAddress> corrupt_;
    TableDigestCache tables_;  // used only on `work_`
    TaskQueue calls_{{.name = "backup-call", .concurrency = 3, .queue_capacity = 100}};
    TaskQueue work_{
        {.name = "backup-transfer", .queue_capacity = 10, .priority = TaskPriority::kLow}};
};

}  // namespace qdrantd::cluster
