// SPDX-License-Identifier: Apache-2.0
// One shard on this peer: an operation log, the segment built from it, and the single writer that
// appends and applies. Reads run on the caller's thread, and maintenance on background pools.
// Usage: open(), then update() and read from any thread. Call stop() before destruction.
// Thread safety: all methods are thread-safe.
// Ownership: owns its directory; borrows the executors and the shared store resources.
// Errors: a shard whose files are corrupt, missing or those of another shard opens in the failed
// state, in which every call returns kInternal with the reason. Writes return kUnavailable if too
// many wait for the queue, kIo while the disk is nearly full, and kTimeout past the deadline.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/memory/byte_budget.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/point/write_batch.hpp>
#include <qdrantd/model/query/referenced_fields.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/model/report/optimization.hpp>
#include <qdrantd/model/report/read_report.hpp>
#include <qdrantd/replication/replica.hpp>
#include <qdrantd/shard/changed_points.hpp>
#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/shard/replica_corruption.hpp>
#include <qdrantd/shard/replica_fault.hpp>
#include <qdrantd/shard/replication_port.hpp>
#include <qdrantd/shard/resource_quota.hpp>
#include <qdrantd/shard/shard_info.hpp>
#include <qdrantd/shard/shard_registry.hpp>
#include <qdrantd/shard/snapshot.hpp>
#include <qdrantd/shard/state_digest.hpp>
#include <qdrantd/shard/update_permit.hpp>
#include <qdrantd/shard/write_pause.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::shard {

/// When a write is synced: before its response, within an interval, or whenever the kernel decides.
enum class Durability : std::uint8_t { kDisk, kInterval, kOs };

struct ShardOptions {
    std::string directory;
    std::string collection;  // the name that errors and log events show
    ShardId id;
    /// Records whether this shard was created, in which case its files must exist. Null in tests.
    std::shared_ptr<ShardRegistry> registry;
    /// The shard's files must exist, regardless of the registry.
    bool must_exist = false;
    /// If so, an in-sync replica without files counts as corrupt, provided that another is in sync.
    bool predates_process = false;
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    Durability durability = Durability::kDisk;
    std::uint32_t sync_interval_ms = 5000;   // for Durability::kInterval
    std::size_t queue_operations_max = 200;  // updates waiting for the writer
    std::size_t queue_bytes_max = 256UL << 20;
    std::size_t queue_waiting_max = 1000;       // updates waiting to enter that queue
    std::shared_ptr<ByteBudget> update_budget;  // for all shards' queues; may be null
    std::shared_ptr<WritePause> pause;          // shared by all shards; may be null
    std::shared_ptr<ResourceQuota> growth;      // shared by all shards; may be null
    /// The most that one update writes atomically. Larger updates are split between points.
    std::size_t atomic_bytes = 64UL << 20;
    std::size_t mutation_bytes_max = 4UL << 20;       // per log record, unless one point is larger
    std::size_t mutation_points_max = 4096;           // per log record of partial updates
    std::uint64_t log_tail_bytes = 64UL << 20;        // kept after a checkpoint, for catch-up
    std::uint64_t checkpoint_log_bytes = 32UL << 20;  // log growth that forces a checkpoint
    Executor* writers = nullptr;                      // runs the writer; may block on the disk
    Executor* background = nullptr;                   // low-priority indexing and vacuum
    Executor* checkpoints = nullptr;                  // null selects `background`
    Executor* scrub_executor = nullptr;               // runs digest_at(); null selects `background`
    storage::SharedResources* shared = nullptr;
    /// Set if the shard is replicated (docs/internals/replication.md), and empty on a standalone
    /// server.
    std::optional<ReplicationOptions> replication;
};

class ShardLifecycle;

class Shard {
  public:
    /// Opens the shard, or creates it if the registry does not list it. Corruption yields a shard
    /// in the failed state, not an error. Returns kIo if the directory is unusable.
    static Result<std::unique_ptr<Shard>> open(ShardOptions options);
    ~Shard();
    /// Removes the files of a shard that is not open.
    static Status destroy(const std::string& directory);

    /// With `wait`, replies kCompleted once the update is applied, or kWaitTimeout at the deadline
    /// while it stays queued. Otherwise replies kAcknowledged once it is logged, and drops client
    /// errors. A full queue always makes the caller wait, up to kTimeout with nothing written.
    /// Missing explicit ids yield kNotFound after the existing points have been changed.
    void update(model::WriteBatch batch, WriteOptions options, Reply<model::UpdateResult> reply);
    /// Reserves queue capacity for an update (see update_bytes()). The shard outlives the permit.
    void reserve(std::size_t bytes, Deadline deadline, Reply<std::unique_ptr<UpdatePermit>> reply);

    /// segment::Segment documents the parameters of these reads.
    [[nodiscard]] Result<std::vector<model::ScoredPoint>> query(
        const model::QueryRequest& request, Deadline deadline,
        ResponseReservation* reservation = nullptr, model::ReadReport* report = nullptr) const;
    [[nodiscard]] bool is_cheap(const model::QueryRequest& request) const;
    [[nodiscard]] Result<model::TermStatistics> term_statistics(const model::QueryRequest& request,
                                                                Deadline deadline) const;
    [[nodiscard]] Result<std::vector<model::Record>> retrieve(
        const model::RetrieveRequest& request, Deadline deadline,
        ResponseReservation* reservation = nullptr, bool include_deferred = false,
        model::ReadReport* report = nullptr) const;
    [[nodiscard]] Result<model::ScrollPage> scroll(const model::ScrollRequest& request,
                                                   Deadline deadline,
                                                   ResponseReservation* reservation = nullptr,
                                                   bool include_deferred = false,
                                                   model::ReadReport* report = nullptr) const;
    [[nodiscard]] Result<std::uint64_t> count(const model::CountRequest& request, Deadline deadline,
                                              bool include_deferred = false,
                                              model::ReadReport* report = nullptr) const;
    /// Releases all current and future waiters for visibility or index loading, before a stop.
    void stop_waiting_for_index();
    [[nodiscard]] Result<std::vector<model::FacetHit>> facet(
        const model::FacetRequest& request, Deadline deadline,
        ResponseReservation* reservation = nullptr, model::ReadReport* report = nullptr) const;
    /// Payload indexes load after open(). A read calls when_loaded() for as long as it needs one.
    [[nodiscard]] bool needs_loading_index(const model::ReferencedFields& fields) const;
    void when_loaded(Deadline deadline, Reply<void> reply);
    /// Builds missing payload indexes in the background, and drops or stops building all others.
    void set_field_indexes(const std::map<model::JsonPath, model::FieldSchema>& fields);
    /// Replies once `path` is indexed as `schema` or that index is no longer desired, or with the
    /// build's error. A build that failed earlier is retried.
    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Reply<OpSeq> reply);
    void set_config(const model::CollectionConfig& config);
    [[nodiscard]] ShardInfo info() const;
    /// Returns cheap size estimates, or the failure of the shard.
    [[nodiscard]] Result<model::StoredSizes> sizes() const;
    /// Returns the memory and disk usage per component. It inspects every file.
    [[nodiscard]] Result<model::MemoryReport> memory() const;

    // The methods below are for replicated shards. A standalone shard ignores the notifications and
    // replies kPreconditionFailed.
    //
    // On a replicated shard, only the primary accepts update(). A retryable failure is a
    // WriteFailure, and retries with the same WriteOptions::id take effect once. Without `wait`,
    // the reply comes on commit. After kTimeout, the outcome is unknown.

    [[nodiscard]] bool replicated() const;
    /// Delivers a message from another replica. It is dropped if the inbox is full.
    void receive(replication::Message message);
    /// Delivers the replica set from this peer's consensus; older versions are ignored. Call it
    /// before anything that was committed with or after that set counts as applied.
    void set_replicas(const replication::ReplicaSet& set);
    void set_quorum_available(bool available);
    /// Returns nullopt while the shard is not open, so that other peers treat it as absent.
    [[nodiscard]] std::optional<replication::ReplicaReport> report() const;
    /// Returns the number of vectors that await indexing, or nullopt while the shard is not open.
    [[nodiscard]] std::optional<std::uint64_t> unindexed_vectors() const;
    /// A read barrier. Replies true once the applied state has every write acknowledged before the
    /// call, and false if this replica cannot know that within limits.read_ticks. May reply inline.
    void wait_until_applied(Deadline deadline, Reply<bool> reply);
    /// Whether wait_until_applied() would have to wait.
    [[nodiscard]] bool has_unapplied_entries() const;
    /// Briefly stops accepting writes and has `target` promoted. Replies once that has started.
    void transfer_leadership(PeerId target, Reply<void> reply);

    /// Accepts writes without quorum, and reads without a lease, until consensus changes the set.
    /// For `epoch`, see replication::Replica::become_degraded_primary(). Replies
    /// kPreconditionFailed if this replica is corrupt, fenced or out of sync.
    void become_degraded_primary(Epoch epoch, Reply<void> reply);
    /// Returns a status while this replica is a degraded primary.
    [[nodiscard]] std::optional<DegradedStatus> degraded_mode() const;
    /// Returns the log suffix that must be merged because another replica's log was adopted. Pass
    /// its pages in order to the primary's merge(), then call divergence_merged() to allow a
    /// resync.
    [[nodiscard]] std::optional<replication::DivergentRange> divergence() const;
    /// Reads a page of about `bytes` (or one larger point). It waits for the writer, so do not call
    /// it on the writers' pool. The page's cursor equals `from` only at the end of the log.
    [[nodiscard]] Result<DivergentLogPage> read_divergent_log(DivergentLogCursor from,
                                                              std::size_t bytes) const;
    void divergence_merged();
    /// On the primary, merges divergent entries by last write wins and replies once they are
    /// applied. It is idempotent and fails like update(). Retries use the same `id`.
    void merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
               Reply<MergeOutcome> reply);

    /// Returns the applied position and retains the log from there until unpin(). A snapshot taken
    /// afterwards may be further ahead. Replies kUnavailable unless this replica is the primary.
    void pin(PeerId target, Reply<replication::SnapshotPosition> reply);
    void unpin(PeerId target);
    /// Closes the files for a snapshot to replace them, and replies once they are unused or the
    /// snapshot is rejected. A closed, corrupt replica accepts any snapshot once its self-removal
    /// has committed. end_install() then reopens the files; `done` is false if they are the old
    /// ones.
    void begin_install(const replication::SnapshotPosition& position, Reply<void> reply);
    void end_install(bool done, Reply<void> reply);
    /// Returns the points changed by applied operations after `seq`, reading a few MiB of log at
    /// most. Returns kNotFound if the log starts later. It blocks, and also works when standalone.
    [[nodiscard]] Result<ChangedPoints> changed_since(OpSeq seq) const;
    [[nodiscard]] std::optional<ReplicaCorruption> corruption() const;
    /// Marks this replica as corrupt, for example because it differs from the others.
    void report_corruption(const Error& reason);
    /// Digests the state right after operation `seq` and verifies the files. Replies kUnavailable
    /// if `seq` has passed, is not reached within 5 s, or another digest is requested first.
    void digest_at(OpSeq seq, Reply<StateDigest> reply);
    /// Digests the applied state in the background. It also works when standalone.
    void digest(Reply<StateDigest> reply);

    /// Writes a snapshot to a new directory on the same file system while writes continue. It
    /// blocks, calls `check_cancelled` between blocks, and leaves nothing behind on error.
    Result<SnapshotFileList> snapshot(const std::string& directory,
                                      const std::function<Status()>& check_cancelled = {});

    /// Returns the current problem of this shard, if any. The call is cheap.
    [[nodiscard]] std::optional<ReplicaFault> fault() const;
    /// snapshot() in steps, followed by list_snapshot(). Linking is quick or returns kTimeout.
    Status checkpoint_for_snapshot();
    Status link_snapshot(const std::string& directory, Deadline deadline);

    /// Returns whether the shard is healthy, has no writes or maintenance in progress, and has the
    /// disk space to reopen. The caller must track reads itself.
    [[nodiscard]] bool can_close_idle() const;
    /// Estimates the number of open file descriptors.
    [[nodiscard]] std::size_t open_files() const;

    /// Rejects new work, drains the queue, checkpoints and closes. Idempotent.
    void stop();
    /// Like stop(), but leaves nothing to replay. REQUIRES: can_close_idle(), and no other users.
    void close_idle();
    /// Like stop(), but without a checkpoint, for a shard that is about to be removed.
    void abandon();

  private:
    explicit Shard(ShardOptions options);
    const std::unique_ptr<ShardLifecycle> shard_;
};

}  // namespace qdrantd::shard
