// SPDX-License-Identifier: Apache-2.0
// One shard on this peer: an operation log, the segments made from it, and the one writer that
// appends and applies. How to use: open(), then update() and reads from any thread; stop() before
// destroying. With one replica, log record and application are one atomic batch. Reads run in the
// caller's thread. Indexing, checkpoints and rebuilding run on the background pool. Thread safety:
// all methods. Ownership: owns the folder; borrows pools and shared store resources. Errors: a
// shard whose files are damaged opens in the failed state: every call answers kInternal naming the
// reason, other shards go on; so does one whose files are missing though it was made, or are those
// of another shard. kUnavailable where too many wait for room in a full queue; kIo for writes that
// add data when the disk is nearly full (resumes by itself); kTimeout past the deadline.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/memory/byte_budget.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/query/referenced_fields.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/model/report/optimization.hpp>
#include <qdrantd/model/report/read_report.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/replication/replica.hpp>
#include <qdrantd/shard/changed_points.hpp>
#include <qdrantd/shard/replica_corruption.hpp>
#include <qdrantd/shard/replica_fault.hpp>
#include <qdrantd/shard/resource_quota.hpp>
#include <qdrantd/shard/shard_registry.hpp>
#include <qdrantd/shard/replication_port.hpp>
#include <qdrantd/shard/shard_info.hpp>
#include <qdrantd/shard/snapshot.hpp>
#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/shard/state_digest.hpp>
#include <qdrantd/shard/update_permit.hpp>
#include <qdrantd/shard/write_pause.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::shard {

/// When an acknowledged write is on the disk: before the answer, within the interval, or when the
/// kernel writes it.
enum class Durability : std::uint8_t { kDisk, kInterval, kOs };

struct ShardOptions {
    std::string directory;
    ShardId id;
    /// Says whether this shard was made: then its files must be there. Null: for tests.
    std::shared_ptr<ShardRegistry> made;
    /// The shard was made in any case, whatever `made` says: its files must be there.
    bool must_exist = false;
    /// Older than this process: without files a copy in sync is damaged, where there are others.
    bool predates_process = false;
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    Durability durability = Durability::kDisk;
    std::uint32_t sync_interval_ms = 5000;   // of Durability::kInterval
    std::size_t queue_operations_max = 200;  // updates waiting for the writer
    std::size_t queue_bytes_max = 256UL << 20;
    std::size_t queue_waiting_max = 1000;  // who wait for room in that queue; then kUnavailable
    std::shared_ptr<ByteBudget> update_budget;  // of all shards' waiting updates; null: none
    std::shared_ptr<WritePause> pause;          // of all shards' new writes; null: never
    std::shared_ptr<ResourceQuota> growth;        // of the whole process; null: none
    /// Log records and rows of one update that are written in one atomic batch; a larger update is
    /// applied in parts of this size, of whole points.
    std::size_t atomic_bytes = 64UL << 20;
    std::size_t mutation_bytes_max = 4UL << 20;   // of one log record; one point may pass it
    std::size_t mutation_points_max = 4096;       // whose payload or vectors one log record changes
    std::uint64_t log_tail_bytes = 64UL << 20;  // behind a checkpoint, for replicas that catch up
    std::uint64_t checkpoint_log_bytes = 32UL << 20;  // a checkpoint after this much, or when idle
    Executor* writers = nullptr;                      // runs the writer; may block on the disk
    Executor* background = nullptr;                   // indexing, rebuilding; low priority
    Executor* checkpoints = nullptr;  // not behind what takes long; null: `background`
    Executor* scrub_executor = nullptr;  // runs what digest_at() does; null: `background`
    storage::SharedResources* shared = nullptr;
    /// This is one of the shard's copies (docs/replication.md). None: the only copy there will be.
    std::optional<ReplicationOptions> replication;
};

class Shard {
  public:
    /// Opens the shard, or makes it when `options.made` does not have it. Damage gives a shard in
    /// the failed state, not an error; kIo when the folder cannot be used at all.
    static Result<std::unique_ptr<Shard>> open(ShardOptions options);
    ~Shard();
    /// Removes the files of a shard that is not open.
    static Status destroy(const std::string& directory);

    /// `wait`: answers once applied (kCompleted), or at the deadline with kWaitTimeout, the
    /// operation staying queued; else once logged (kAcknowledged), and errors found while resolving
    /// are dropped after that. Where the queue is full it waits for room, whatever `wait` says;
    /// kTimeout at the deadline, nothing written. Explicit ids that are missing give kNotFound
    /// after the existing ones were changed (spec data.md §3.8).
    void update(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply);
    /// Room for an update of update_bytes(). The shard outlives it.
    void reserve(std::size_t bytes, Deadline deadline, Reply<std::unique_ptr<UpdatePermit>> reply);

    /// The reads are those of segment::Segment, which documents their parameters.
    [[nodiscard]] Result<std::vector<model::ScoredPoint>> query(
        const model::QueryRequest& request, Deadline deadline, ResponseReservation* room = nullptr,
        model::ReadReport* report = nullptr) const;
    [[nodiscard]] bool is_cheap(const model::QueryRequest& request) const;  // as of its Segment
    [[nodiscard]] Result<model::TermStatistics> term_statistics(const model::QueryRequest& request,
                                                                Deadline deadline) const;
    [[nodiscard]] Result<std::vector<model::Record>> retrieve(
        const model::RetrieveRequest& request, Deadline deadline, ResponseReservation* room = nullptr,
        bool include_deferred = false, model::ReadReport* report = nullptr) const;
    [[nodiscard]] Result<model::ScrollPage> scroll(const model::ScrollRequest& request,
                                                   Deadline deadline, ResponseReservation* room = nullptr,
                                                   bool include_deferred = false,
                                                   model::ReadReport* report = nullptr) const;
    [[nodiscard]] Result<std::uint64_t> count(const model::CountRequest& request, Deadline deadline,
                                              bool include_deferred = false,
                                              model::ReadReport* report = nullptr) const;
    /// Nobody is kept waiting until what was written is shown, now or later: before it is stopped.
    void stop_waiting_for_index();
    [[nodiscard]] Result<std::vector<model::FacetHit>> facet(
        const model::FacetRequest& request, Deadline deadline, ResponseReservation* room = nullptr,
        model::ReadReport* report = nullptr) const;
    /// Payload indexes are loaded after the opening. Reads that ask for one meanwhile are to wait.
    [[nodiscard]] bool needs_loading_index(const model::ReferencedFields& asked) const;
    void when_loaded(Deadline deadline, Reply<void> reply);
    /// Builds missing payload indexes in the background, and drops or stops building all others.
    void set_field_indexes(const std::map<model::JsonPath, model::FieldSchema>& fields);
    /// Replies once `path` is indexed as `schema`, or is not wanted so any more; with the error of
    /// its building. A building that failed before is tried again.
    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Reply<OpSeq> reply);
    void set_config(const model::CollectionConfig& config);
    [[nodiscard]] ShardInfo info() const;
    /// What it holds, as estimates that cost little to make; the reason where the shard has failed.
    [[nodiscard]] Result<model::StoredSizes> sizes() const;
    /// What its parts take; the reason where the shard has failed. Looks at every file.
    [[nodiscard]] Result<model::MemoryReport> memory() const;

    // --- A replicated shard; others ignore what is told, and answer kPreconditionFailed. ---
    //
    // update() logs where this copy is the primary, and answers WriteFailure::to_error() for what
    // another copy, or this one later, may still do; write_failure.hpp tells those apart. Retries
    // carry the same WriteOptions::id and are done once. `wait`: applied here; else confirmed. The
    // deadline passed: kTimeout, outcome unknown.

    [[nodiscard]] bool replicated() const;
    /// A message of another copy. Dropped where too many wait.
    void receive(replication::Message message);
    /// The set as applied by this peer's consensus: to be told before anything that was committed
    /// with or after it counts as applied. Older ones are ignored.
    void set_replicas(const replication::ReplicaSet& set);
    void set_quorum_available(bool seen);
    /// Nothing while the shard is not open: then it is not there for the others.
    [[nodiscard]] std::optional<replication::ReplicaReport> report() const;
    /// Vectors that are to be linked by a graph and are not yet; nothing while the shard is not
    /// open.
    [[nodiscard]] std::optional<std::uint64_t> unindexed_vectors() const;
    /// True: the applied state, now or later, has every write that was acknowledged before this
    /// call. False: this copy cannot know, or its log did not settle in time (at most
    /// limits.read_ticks). Answers in the caller's thread where nothing is under way.
    void wait_until_applied(Deadline deadline, Reply<bool> reply);
    /// Whether wait_until_applied() would have to wait.
    [[nodiscard]] bool has_unapplied_entries() const;
    /// Stops taking writes for a moment and has `target` promoted; answers when that was begun.
    void transfer_leadership(PeerId target, Reply<void> reply);

    /// From now on this copy takes writes alone, until consensus changes the set; reads of it need
    /// no lease then. `epoch`: see replication::Replica::become_degraded_primary(). kPreconditionFailed where it
    /// may not: damaged, in doubt, or not in the set.
    void become_degraded_primary(Epoch epoch, Reply<void> reply);
    /// While it does so.
    [[nodiscard]] std::optional<DegradedStatus> degraded_mode() const;
    /// What it took alone and is to be merged elsewhere, now that another line of the shard went
    /// on: to be read in order, given to the primary's merge(), and after the last answer
    /// divergence_merged(), which lets this copy be filled anew.
    [[nodiscard]] std::optional<replication::DivergentRange> divergence() const;
    /// The next page of it, of about `bytes` at most, but for one larger point. Waits for the
    /// shard's writer, so it must not be called from the writers' pool. The cursor of the page
    /// equals `from` only at the end of the log.
    [[nodiscard]] Result<DivergentLogPage> read_divergent_log(DivergentLogCursor from, std::size_t bytes) const;
    void divergence_merged();
    /// At the primary: carries out what of a copy's branch is later than what is here, point by
    /// point, and answers once that is applied. Errors as those of update(). What comes twice
    /// changes nothing; `id` is the same in every try.
    void merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
               Reply<MergeOutcome> reply);

    /// The position of what is applied, whose log is kept from there until unpin(). kUnavailable
    /// where this copy does not reign. A state read later may stand at a later position.
    void pin(PeerId target, Reply<replication::SnapshotPosition> reply);
    void unpin(PeerId target);
    /// Closes the shard's files so that a whole state takes their place; answers when nobody holds
    /// them any more, or why the state is refused. A damaged copy that is closed takes any state
    /// once it is released from its promises. Then end_install(), which opens what is there. `done`
    /// false: the files are the old ones.
    void begin_install(const replication::SnapshotPosition& mark, Reply<void> reply);
    void end_install(bool done, Reply<void> reply);
    /// The points that applied operations behind `seq` touched, of some MiB of log at most; of any
    /// shard. kNotFound where the log does not reach back so far. Blocks on the disk.
    [[nodiscard]] Result<ChangedPoints> changed_since(OpSeq seq) const;
    /// What is wrong with this copy, while that is so.
    [[nodiscard]] std::optional<ReplicaCorruption> corruption() const;
    /// Somebody found that this copy is not what the others are: see ReplicaCorruption.
    void report_corruption(const Error& reason);
    /// Of the state right after operation `seq`, which is waited for 5 s, with its files verified.
    /// kUnavailable where `seq` has passed, does not come, or another digest is asked for before.
    void digest_at(OpSeq seq, Reply<StateDigest> reply);
    /// Of the applied state, of any shard. Runs in the background.
    void digest(Reply<StateDigest> reply);

    /// The shard as of one operation, in a new folder on its file system; writes go on. Blocks on
    /// the disk; `check_cancelled` is asked between blocks. Nothing is left after an error.
    Result<SnapshotFileList> snapshot(const std::string& directory,
                                  const std::function<Status()>& check_cancelled = {});

    /// What keeps it from being well, of any shard; cheap.
    [[nodiscard]] std::optional<ReplicaFault> fault() const;
    /// snapshot() in steps, of which linking is short, or kTimeout; then list_snapshot().
    Status checkpoint_for_snapshot();
    Status link_snapshot(const std::string& directory, Deadline deadline);

    /// Nothing waits, is applied, built, rebuilt or checkpointed, it has not failed, and the disk
    /// has what opening it again takes. Reads are the callers' to count.
    [[nodiscard]] bool can_close_idle() const;
    /// Descriptors that it holds, roughly.
    [[nodiscard]] std::size_t open_files() const;

    /// Refuses new work, ends the queue, makes a checkpoint, closes. May be called more than once.
    void stop();
    /// stop() that leaves nothing to be replayed later. REQUIRES: can_close_idle(), and nobody uses it.
    void close_idle();
    /// stop() where the files are removed next: makes no checkpoint.
    void abandon();

  private:
    class Impl;
    class Permit;
    explicit Shard(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::shard
