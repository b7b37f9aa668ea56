// SPDX-License-Identifier: Apache-2.0
// Rebuilds a shard's segment without its tombstoned slots. The next generation is built next to the
// old one, from the live points and then from the log. It is indexed, checkpointed, and activated
// by one batch. A crash leaves one of the two intact, and the next open removes the other. While
// the disk is full, a rebuild runs only if it fits into the write reserve.
// Usage: call start_if_needed() after checkpoints.
// Thread safety: all methods are thread-safe.
// Ownership: borrows everything in Options. Nothing runs after the task group and the writer have
// stopped.
// Errors: reported to Options::on_error, except that a full disk is retried later.
#pragma once

#include <functional>
#include <mutex>
#include <optional>

#include "shard/maintenance/optimization_log.hpp"
#include "shard/shard_data.hpp"
#include "shard/task_group.hpp"

namespace qdrantd::shard {

/// The next generation while it is being built. Not thread-safe.
class SegmentRebuild {
  public:
    /// Captures the points to copy and pins the log after them. REQUIRES: the writer is paused.
    explicit SegmentRebuild(std::shared_ptr<ShardData> data);
    /// Unpins the log, and removes the new segment unless it was activated.
    ~SegmentRebuild();
    /// Creates the empty segment.
    Status create();
    /// Copies the live points that the constructor captured.
    Status copy(const std::function<bool()>& stopping);
    /// Replays about `bytes_max` of the operations applied since. Returns true once caught up.
    Result<bool> catch_up(std::size_t bytes_max);
    [[nodiscard]] std::size_t index_some(std::size_t limit) { return segment_->index_some(limit); }
    /// Returns false if the configuration, the payload indexes or the segment have changed.
    [[nodiscard]] bool is_current() const;
    Status checkpoint();
    /// REQUIRES: checkpointed and caught up, with the writer and other checkpoints paused.
    Status activate();
    [[nodiscard]] std::uint32_t old_number() const { return old_number_; }
    [[nodiscard]] std::weak_ptr<segment::Segment> weak_old_segment() const { return old_; }

  private:
    /// Keeps the old segment open for `points`, which must therefore be destroyed first.
    struct Source {
        std::shared_ptr<segment::Segment> segment;
        segment::LivePoints points;
    };
    Status write(storage::WriteBatch& batch);

    const std::shared_ptr<ShardData> data_;
    std::uint32_t old_number_ = 0;
    std::uint32_t number_ = 0;
    std::uint64_t schema_version_ = 0;
    std::weak_ptr<segment::Segment> old_;
    std::shared_ptr<segment::Segment> segment_;
    segment::SegmentManifest manifest_;
    std::optional<Source> source_;  // reset once copied
    OpSeq copied_;                  // the last operation that the source has
    OpSeq reached_;                 // the last operation in the new segment
    bool switching_ = false;
};

class Vacuum {
  public:
    struct Options {
        TaskGroup* background = nullptr;
        std::function<std::shared_ptr<ShardData>()> data;  // null while the shard is failed
        /// Runs a task on the writer's strand between two batches, or destroys it if it cannot.
        std::function<void(Task)> run_between_batches;
        std::function<void(const Error&)> on_error;
        std::function<void()> on_done;
        OptimizationLog* log = nullptr;
    };
    explicit Vacuum(Options options) : options_(std::move(options)) {}

    void start_if_needed();
    [[nodiscard]] bool running() const;

  private:
    Status run(std::shared_ptr<ShardData> data);
    /// Runs `work` on the writer's strand and waits. Returns kCancelled if `data` was closed.
    Status between_batches(const ShardData& data, const std::function<Status()>& work);
    /// Calls `catch_up` first, so that little is left to do on the writer's strand.
    Status switch_over(ShardData& data, SegmentRebuild& rebuild,
                       const std::function<Status()>& catch_up);
    void remove_old(const std::weak_ptr<ShardData>& data, std::uint32_t number,
                    const std::weak_ptr<segment::Segment>& old);

    const Options options_;
    mutable std::mutex mutex_;
    bool running_ = false;
};

}  // namespace qdrantd::shard
