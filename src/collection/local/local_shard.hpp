// SPDX-License-Identifier: Apache-2.0
// A shard in this process, opened on first use, and closed for others while nobody uses it, unless
// it has copies elsewhere (a copy that was closed shows the others what it was): reads run on the
// search pool, once a copy of a replicated shard can show that it has every acknowledged write;
// writes go to the shard's own writer. Thread safety: all methods. Ownership: owns the shard,
// borrows the pools. stop() before destroying.
//
// Who uses the shard is inside the gate from before it looks at `opened_` until it is done. The
// shard is closed under `mutex_`, which open() takes, too, after `opened_` was emptied while nobody
// was inside: who comes then waits in open(), and is not refused.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

#include <qdrantd/collection/open_shard_cache.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/collection/shard_replica.hpp>
#include <qdrantd/collection/usage_observer.hpp>
#include <qdrantd/base/concurrency/event_thread.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/shard/shard.hpp>

#include "collection/local/rate_limits.hpp"
#include "collection/local/write_fence.hpp"

namespace qdrantd::collection {

class LocalShard final : public ShardClient,
                         public ShardReplica,
                         public ClosableShard,
                         public std::enable_shared_from_this<LocalShard> {
  public:
    /// Asked when the shard is opened; null: it has no other copies.
    using Replication = std::function<std::optional<shard::ReplicationOptions>()>;

    /// `open_shards`: null where it is never closed for others. `watch`: may be null.
    LocalShard(shard::ShardOptions options, Replication replication, Executor& searchers,
               std::shared_ptr<OpenShardCache> open_shards, std::shared_ptr<UsageObserver> watch);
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
    void set_quorum_available(bool seen) override;
    [[nodiscard]] std::optional<replication::ReplicaReport> report() override;
    Result<shard::ChangedPoints> changed_since(OpSeq seq) override;
    [[nodiscard]] std::optional<std::uint64_t> unindexed_vectors() override;
    void transfer_leadership(PeerId target, Reply<void> reply) override;
    void pin(PeerId target, Reply<replication::SnapshotPosition> reply) override;
    void unpin(PeerId target) override;
    void become_degraded_primary(Epoch epoch, Reply<void> reply) override;
    [[nodiscard]] std::optional<shard::DegradedStatus> degraded_mode() override;
    [[nodiscard]] std::optional<replication::DivergentRange> divergence() override;
    Result<shard::DivergentLogPage> read_divergent_log(shard::DivergentLogCursor from, std::size_t bytes) override;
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
    /// Of writes to this copy.
    [[nodiscard]] WriteFence& fence() { return *fence_; }

    /// The shard, opened if need be. Blocks on the disk.
    Result<shard::Shard*> open();
    /// See collection.hpp.
    Result<shard::SnapshotFileList> snapshot(const std::string& directory,
                                         const std::function<Status()>& check_cancelled);
    Status checkpoint_for_snapshot();
    Status link_snapshot(const std::string& directory, Deadline deadline);
    /// See collection.hpp. REQUIRES: prepare_snapshot() succeeded.
    Status install(const std::string& snapshot, const replication::SnapshotPosition& mark,
                   const shard::SnapshotTarget& home);
    /// Refuses new calls, waits for the running ones, closes the shard.
    void stop();
    /// stop() where the files are removed next.
    void abandon();

  private:
    class QueuePermit;
    struct Cost;
    /// Into the gate, as one who uses the shard.
    [[nodiscard]] Gate::Pass enter();
    template <typename T>
    Reply<T> awaited(Reply<T> reply);
    /// Calls `ask(shard, reply)` for an answer that may take long.
    template <typename T, typename Ask>
    void call_shard(Reply<T> reply, Ask call_shard);
    // The following read on `on`.
    template <typename T, typename Work>
    void run(Executor& on, Deadline deadline, Reply<T> reply, Work work);
    template <typename T, typename Work>
    void read(Executor& on, ReadOptions options, Reply<T> reply, Work work);
    template <typename T, typename Work>
    void reply_when_loaded(shard::Shard& shard, Deadline deadline,
                       const std::shared_ptr<Reply<T>>& answer, Work work);
    /// read() of a request that is charged and measured. `work(shard, request, options, report)`.
    template <typename T, typename Request, typename Work>
    void metered(Executor& on, std::string_view name, std::uint64_t cost, Request request,
                 ReadOptions options, Reply<T> reply, Work work);
    /// REQUIRES: an EventThread.
    [[nodiscard]] bool is_short_query(const model::QueryRequest& request);
    template <typename T, typename Work>
    void read_after_barrier(shard::Shard& shard, Deadline deadline,
                      const std::shared_ptr<Reply<T>>& answer, Work work);
    /// `tell(shard)` if it is open and stays so meanwhile.
    template <typename Tell>
    bool if_open(Tell tell);
    /// REQUIRES: `mutex_` is held and the shard there, as for the next.
    [[nodiscard]] bool is_only_replica() const;
    void publish_shard();
    /// Opens it soon.
    void wake();
    [[nodiscard]] bool is_leased() const;
    void submit(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply);
    void reserve_queue_permit(std::size_t bytes, Deadline deadline,
                      Reply<std::unique_ptr<shard::UpdatePermit>> reply);
    [[nodiscard]] Cost cost_of(const model::UpdateOperation& operation) const;
    void charge(Cost cost, Deadline deadline, UniqueFunction<void(Status)> then);

    Executor& searchers_;
    InlineExecutor inline_budget_;
    std::atomic<TimePoint> stalled_until_{TimePoint{}};  // searches do, probably
    /// Shared with the writes, which may be answered when this is gone.
    const std::shared_ptr<WriteFence> fence_ = std::make_shared<WriteFence>();
    const Replication replication_;
    const std::shared_ptr<OpenShardCache> open_shards_;
    const std::shared_ptr<UsageObserver> observer_;
    std::atomic<bool> has_indexes_{false};  // of payloads
    Gate gate_;
    std::atomic<std::uint64_t> last_used_{0};
    /// Shared with the answers, which may come when this is gone.
    const std::shared_ptr<std::atomic<std::size_t>> awaited_ =
        std::make_shared<std::atomic<std::size_t>>(0);
    std::atomic<bool> idle_closed_{false};  // closed for others, or about to be
    std::atomic<bool> wake_again_{false};
    RateLimits rates_;
    std::atomic<shard::Shard*> opened_{nullptr};
    std::atomic<shard::Shard*> replication_shard_{nullptr};  // the same, a little earlier: for what it is told
    std::mutex mutex_;                          // guards opening and what follows
    shard::ShardOptions options_;
    OpenShardCache::Registration registration_;
    std::unique_ptr<shard::Shard> shard_;
    /// Of a copy that was closed for others.
    Guarded<std::optional<replication::ReplicaReport>> report_;
    /// What it was when it was closed for others; null once that may have changed.
    Guarded<std::shared_ptr<const shard::ShardInfo>> cached_info_;
    Guarded<std::optional<shard::ReplicaFault>> open_failure_;  // by the last try
};

}  // namespace qdrantd::collection
