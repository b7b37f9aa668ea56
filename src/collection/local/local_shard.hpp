// SPDX-License-Identifier: Apache-2.0
// A shard in this process. It opens on first use and may be evicted while idle, unless it has other
// replicas (an evicted replica keeps reporting its last state). Reads run on the search pool, after
// the read barrier if the shard is replicated. Writes go to the shard's own writer.
// Thread safety: all methods.
// Ownership: owns the shard and borrows the pools. Call stop() before destroying it.
//
// Every user holds a pass of the gate from before it reads `opened_` until it is done. Eviction
// clears `opened_` while the gate is empty and then closes the shard under `mutex_`, which open()
// also takes. A request that arrives during an eviction therefore waits in open() and is not
// rejected.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

#include <qdrantd/base/concurrency/event_thread.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/collection/open_shard_cache.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/collection/shard_replica.hpp>
#include <qdrantd/collection/usage_observer.hpp>
#include <qdrantd/shard/shard.hpp>

#include "collection/local/rate_limits.hpp"
#include "collection/local/write_fence.hpp"

namespace qdrantd::collection {

class LocalShard final : public ShardClient,
                         public ShardReplica,
                         public ClosableShard,
                         public std::enable_shared_from_this<LocalShard> {
  public:
    /// Called when the shard opens. Null if the shard is not replicated.
    using Replication = std::function<std::optional<shard::ReplicationOptions>()>;

    /// If `open_shards` is null, the shard is never evicted. `observer` may be null.
    LocalShard(shard::ShardOptions options, Replication replication, Executor& searchers,
               std::shared_ptr<OpenShardCache> open_shards,
               std::shared_ptr<UsageObserver> observer);
    ~LocalShard() override;

    [[nodiscard]] bool has_unapplied_entries() override;
    void update(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply) override;
    void reserve(const model::UpdateOperation& operation, Deadline deadline,
                 Reply<std::unique_ptr<shard::UpdatePermit>> reply) override;
    void query(model::QueryRequest request, ReadOptions options,
               Reply<std::vector<model::ScoredPoint>> reply) override;
    void term_statistics(model::QueryRequest request, ReadOptions options,
                         Reply<model::TermStatistics> reply) override;
    void retrieve(model::RetrieveRequest request, ReadOptions options,
                  Reply<std::vector<model::Record>> reply) override;
    void scroll(model::ScrollRequest request, ReadOptions options,
                Reply<model::ScrollPage> reply) override;
    void count(model::CountRequest request, ReadOptions options,
               Reply<std::uint64_t> reply) override;
    void facet(model::FacetRequest request, ReadOptions options,
               Reply<std::vector<model::FacetHit>> reply) override;
    void info(ReadOptions options, Reply<shard::ShardInfo> reply) override;
    void sizes(ReadOptions options, Reply<model::StoredSizes> reply) override;
    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Deadline deadline, Reply<OpSeq> reply) override;

    void receive(replication::Message message) override;
    void set_replicas(const replication::ReplicaSet& set) override;
    void set_quorum_available(bool available) override;
    [[nodiscard]] std::optional<replication::ReplicaReport> report() override;
    Result<shard::ChangedPoints> changed_since(OpSeq seq) override;
    [[nodiscard]] std::optional<std::uint64_t> unindexed_vectors() override;
    void transfer_leadership(PeerId target, Reply<void> reply) override;
    void pin(PeerId target, Reply<replication::SnapshotPosition> reply) override;
    void unpin(PeerId target) override;
    void become_degraded_primary(Epoch epoch, Reply<void> reply) override;
    [[nodiscard]] std::optional<shard::DegradedStatus> degraded_mode() override;
    [[nodiscard]] std::optional<replication::DivergentRange> divergence() override;
    Result<shard::DivergentLogPage> read_divergent_log(shard::DivergentLogCursor from,
                                                       std::size_t bytes) override;
    void divergence_merged() override;
    void merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
               Reply<shard::MergeOutcome> reply) override;
    void digest(Reply<shard::StateDigest> reply) override;
    void digest_at(OpSeq seq, Reply<shard::StateDigest> reply) override;
    [[nodiscard]] std::optional<shard::ReplicaCorruption> corruption() override;
    void report_corruption(const Error& reason) override;
    [[nodiscard]] std::optional<shard::ReplicaFault> fault() override;

    bool close_if_idle() override;
    [[nodiscard]] std::uint64_t last_used() const override {
        return last_used_.load(std::memory_order_relaxed);
    }
    [[nodiscard]] std::size_t open_files() override;
    [[nodiscard]] bool is_pinned_open() const override;

    void set_field_indexes(const std::map<model::JsonPath, model::FieldSchema>& fields);
    void set_config(const model::CollectionConfig& config);
    void memory(Deadline deadline, Reply<model::MemoryReport> reply);
    /// The fence for writes to this replica.
    [[nodiscard]] WriteFence& fence() { return *fence_; }

    /// Returns the shard, opening it if necessary. Blocks on disk I/O.
    Result<shard::Shard*> open();
    /// See Collection::snapshot().
    Result<shard::SnapshotFileList> snapshot(const std::string& directory,
                                             const std::function<Status()>& check_cancelled);
    Status checkpoint_for_snapshot();
    Status link_snapshot(const std::string& directory, Deadline deadline);
    /// See Collection::install().
    /// REQUIRES: prepare_snapshot() succeeded.
    Status install(const std::string& snapshot, const replication::SnapshotPosition& mark,
                   const shard::SnapshotTarget& target);
    /// Rejects new calls, waits for running ones, and closes the shard.
    void stop();
    /// Like stop(), for a shard whose files are about to be removed.
    void abandon();

  private:
    class QueuePermit;
    struct Cost;
    /// Enters the gate and records the use of the shard.
    [[nodiscard]] Gate::Pass enter();
    template <typename T>
    Reply<T> awaited(Reply<T> reply);
    /// Calls `call(shard, reply)` for an operation whose reply may take a long time.
    template <typename T, typename Call>
    void call_shard(Reply<T> reply, Call call);
    // The following methods run `work` on the executor `on`.
    template <typename T, typename Work>
    void run(Executor& on, Deadline deadline, Reply<T> reply, Work work);
    template <typename T, typename Work>
    void read(Executor& on, ReadOptions options, Reply<T> reply, Work work);
    template <typename T, typename Work>
    void reply_when_loaded(shard::Shard& shard, Deadline deadline,
                           const std::shared_ptr<Reply<T>>& shared_reply, Work work);
    /// Like read(), but charges `cost` against the rate limit and measures the call `work(shard,
    /// request, options, report)`.
    template <typename T, typename Request, typename Work>
    void metered(Executor& on, std::string_view name, std::uint64_t cost, Request request,
                 ReadOptions options, Reply<T> reply, Work work);
    /// REQUIRES: the caller is an EventThread.
    [[nodiscard]] bool is_short_query(const model::QueryRequest& request);
    template <typename T, typename Work>
    void read_after_barrier(shard::Shard& shard, Deadline deadline,
                            const std::shared_ptr<Reply<T>>& shared_reply, Work work);
    /// Calls `action(shard)` if the shard is open, and keeps it open during the call.
    template <typename Action>
    bool if_open(Action action);
    /// REQUIRES (for both): `mutex_` is held and `shard_` is set.
    [[nodiscard]] bool is_only_replica() const;
    void publish_shard();
    /// Opens the shard in the background.
    void wake();
    [[nodiscard]] bool is_leased() const;
    void submit(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply);
    void reserve_queue_permit(std::size_t bytes, Deadline deadline,
                              Reply<std::unique_ptr<shard::UpdatePermit>> reply);
    [[nodiscard]] Cost cost_of(const model::UpdateOperation& operation) const;
    void charge(Cost cost, Deadline deadline, UniqueFunction<void(Status)> then);

    Executor& searchers_;
    InlineExecutor inline_executor_;
    std::atomic<TimePoint> stalled_until_{TimePoint{}};  // no inline searches before this time
    /// Shared with writes, whose replies may outlive this object.
    const std::shared_ptr<WriteFence> fence_ = std::make_shared<WriteFence>();
    const Replication replication_;
    const std::shared_ptr<OpenShardCache> open_shards_;
    const std::shared_ptr<UsageObserver> observer_;
    std::atomic<bool> has_indexes_{false};  // payload indexes
    Gate gate_;
    std::atomic<std::uint64_t> last_used_{0};
    /// Counts outstanding replies, which may outlive this object.
    const std::shared_ptr<std::atomic<std::size_t>> awaited_ =
        std::make_shared<std::atomic<std::size_t>>(0);
    std::atomic<bool> idle_closed_{false};  // evicted, or about to be
    std::atomic<bool> wake_again_{false};
    RateLimits rates_;
    std::atomic<shard::Shard*> opened_{nullptr};
    /// Like `opened_`, but published earlier, for replication messages.
    std::atomic<shard::Shard*> replication_shard_{nullptr};
    std::mutex mutex_;  // guards opening and the members below
    shard::ShardOptions options_;
    OpenShardCache::Registration registration_;
    std::unique_ptr<shard::Shard> shard_;
    /// The last report of an evicted replica.
    Guarded<std::optional<replication::ReplicaReport>> report_;
    /// The info at the time of eviction; null once it may be out of date.
    Guarded<std::shared_ptr<const shard::ShardInfo>> cached_info_;
    Guarded<std::optional<shard::ReplicaFault>> open_failure_;  // of the last attempt to open
};

}  // namespace qdrantd::collection
