// SPDX-License-Identifier: Apache-2.0
// The implementation of Shard: the open data, the components that work on it, and the handling of
// disk failures.
// Thread safety: all methods are thread-safe.
// Ownership: owns the components, which borrow each other. None of them runs after stop().
#pragma once

#include <atomic>
#include <mutex>

#include <qdrantd/shard/shard.hpp>

#include "shard/maintenance/checkpoint.hpp"
#include "shard/maintenance/digester.hpp"
#include "shard/maintenance/field_index_builder.hpp"
#include "shard/maintenance/index_loader.hpp"
#include "shard/maintenance/indexer.hpp"
#include "shard/maintenance/optimization_log.hpp"
#include "shard/maintenance/purger.hpp"
#include "shard/maintenance/vacuum.hpp"
#include "shard/replica/corruption_tracker.hpp"
#include "shard/replica/replicated_writer.hpp"
#include "shard/reply_guard.hpp"
#include "shard/shard_data.hpp"
#include "shard/task_group.hpp"
#include "shard/write/update_queue.hpp"
#include "shard/write/visibility_waiters.hpp"

namespace qdrantd::shard {

inline constexpr Duration kReopenPauseMin = std::chrono::milliseconds(200);

class Shard::Impl {
  public:
    explicit Impl(ShardOptions options);
    ~Impl() { stop(StopMode::kCheckpoint); }

    enum class StopMode : std::uint8_t {
        kDiscard,
        kCheckpoint,
        kCheckpointAndFlush,  // leaves no WAL to replay
    };
    Status open();
    void stop(StopMode mode);
    [[nodiscard]] bool can_close_idle() const;
    [[nodiscard]] std::size_t open_files() const;

    void update(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply);
    void reserve(std::size_t bytes, Deadline deadline, Reply<UpdateQueue::Permit> reply) {
        queue_.reserve(bytes, deadline, std::move(reply));
    }
    void submit(model::UpdateOperation operation, WriteOptions options, UpdateQueue::Permit permit,
                Reply<model::UpdateResult> reply);
    /// Like submit(), but ignores the write pause.
    void submit_now(model::UpdateOperation operation, WriteOptions options,
                    UpdateQueue::Permit permit, Reply<model::UpdateResult> reply);
    /// The segment to read from.
    [[nodiscard]] Result<std::shared_ptr<segment::Segment>> segment() const;
    void set_field_indexes(const FieldIndexBuilder::Fields& fields);
    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Reply<OpSeq> reply);
    [[nodiscard]] bool needs_loading_index(const model::ReferencedFields& fields) const;
    void when_loaded(Deadline deadline, Reply<void> reply) {
        loader_.when_loaded(deadline, std::move(reply));
    }
    void set_config(const model::CollectionConfig& config);
    [[nodiscard]] ShardInfo info() const;
    [[nodiscard]] Result<model::StoredSizes> sizes() const;
    [[nodiscard]] Result<model::MemoryReport> memory() const;
    void digest(Reply<StateDigest> reply) { digester_.start(std::move(reply)); }
    Result<SnapshotFileList> snapshot(const std::string& directory,
                                      const std::function<Status()>& check_cancelled);
    Status checkpoint_for_snapshot();
    Status link_snapshot(const std::string& directory, Deadline deadline);

    void stop_waiting_for_index() {
        visibility_waiters_->end();
        loader_.end();
    }

    /// Returns null while the shard is not open.
    [[nodiscard]] std::shared_ptr<ShardData> data() const;

    /// Returns null for a standalone shard.
    [[nodiscard]] ReplicatedWriter* replicated() const { return replicated_; }
    void begin_install(const replication::SnapshotPosition& position, Reply<void> reply);
    void end_install(bool done, Reply<void> reply);
    void set_replicas(const replication::ReplicaSet& set);
    [[nodiscard]] std::optional<replication::ReplicaReport> report() const;
    [[nodiscard]] std::optional<ReplicaCorruption> corruption() const;
    [[nodiscard]] std::optional<ReplicaFault> fault() const;
    void report_corruption(const Error& reason);
    /// A corrupt replica leaves reads to another in-sync replica, if there is one.
    [[nodiscard]] bool others_serve_reads() const { return corruption_.others_serve_reads(); }
    void digest_at(OpSeq seq, Reply<StateDigest> reply);
    /// Passes on the `result` of a read, and reports any corruption or lost page that it met.
    template <typename T>
    Result<T> check_read_result(const segment::Segment& segment, Result<T> result) {
        if (auto mapping_status = segment.mapping_status(); !mapping_status.ok()) {
            close_if_corrupt();
            return std::move(mapping_status).error();
        }
        if (!result.ok() && result.error().code == ErrorCode::kChecksum)
            report_corruption(result.error());
        return result;
    }

  private:
    /// The mutable state. `data` is null while the shard is failed, stopped or not yet open.
    struct State {
        std::shared_ptr<ShardData> data;
        Error failure{ErrorCode::kUnavailable, "the shard is not open"};
        bool failed = false;
        bool replacing = false;  // between begin_install() and end_install()
        ShardSchema schema;
        Duration reopen_pause = kReopenPauseMin;
        std::weak_ptr<storage::KvStore> closing;  // the store that was open before the failure
        std::optional<TimePoint> rejected_since;  // the first of the current disk errors
        std::optional<Error> missing_file;        // of `data`, at the last check
    };

    /// Returns the data, or the reason why the shard is not open.
    [[nodiscard]] Result<std::shared_ptr<ShardData>> open_data() const;
    [[nodiscard]] ShardData::Options data_options(ShardSchema schema) const {
        return {options_.directory,
                options_.id,
                options_.registry,
                options_.must_exist,
                options_.shared,
                std::move(schema),
                options_.replication.has_value(),
                false,
                false};
    }
    std::unique_ptr<ShardWriter> make_writer();
    void install(std::shared_ptr<ShardData> data);
    /// Applies the current configuration to the segment.
    void apply_config(const std::shared_ptr<ShardData>& data);
    void load_vectors_later(std::weak_ptr<ShardData> opened, Duration pause);
    void check_files_later(std::weak_ptr<ShardData> opened);
    void check_files(const std::shared_ptr<ShardData>& data);
    /// Set while a file is missing and no other replica would keep an acknowledged write.
    [[nodiscard]] std::optional<Error> lost_durability() const;
    void fail(const Error& error);
    /// Fails the shard asynchronously if its segment has lost a mapped page.
    void close_if_corrupt();
    void reopen_later(std::weak_ptr<storage::KvStore> closing);
    void reopen();
    void record_rejection(const Error& error);
    /// Returns false if the shard is open or must stay closed.
    [[nodiscard]] bool may_reopen();
    /// Completes `guard` once the store has been closed.
    void notify_when_closed(const std::weak_ptr<storage::KvStore>& closing,
                            const std::shared_ptr<ReplyGuard<void>>& guard);

    const ShardOptions options_;
    const std::shared_ptr<TaskGroup> background_;
    const std::shared_ptr<TaskGroup> maintenance_;  // for checkpoints
    const std::shared_ptr<TaskGroup> scrubbing_;
    const std::shared_ptr<TaskGroup> loading_;  // on the writers' pool, because reads wait for it
    CorruptionTracker corruption_;
    mutable std::mutex mutex_;
    State state_;
    std::atomic<bool> has_missing_file_{false};  // mirrors State::missing_file for the write path
    std::mutex transitions_;  // keeps the writer's data in step with State; taken before `mutex_`
    std::mutex stopping_;     // serializes stop()
    std::mutex reopening_;    // serializes reopening and the replacement of files
    std::mutex config_changes_;  // serializes set_config()
    const std::shared_ptr<VisibilityWaiters> visibility_waiters_;
    OptimizationLog optimizations_;
    Checkpointer checkpointer_;
    Indexer indexer_;
    IndexLoader loader_;
    FieldIndexBuilder field_indexes_;
    Purger purger_;
    Vacuum vacuum_;
    Digester digester_;
    Digester scrub_digester_;
    ReplicatedWriter* replicated_ = nullptr;  // points to writer_ if replicated
    std::unique_ptr<ShardWriter> writer_;
    UpdateQueue queue_;
};

}  // namespace qdrantd::shard
