// SPDX-License-Identifier: Apache-2.0
// Rebuilds a shard's segment without its tombstoned slots. The next generation is built next to the
// old one, from the live points and then from the log. It is indexed, checkpointed, and activated
// by one batch. A crash leaves one of the two intact, and the next open removes the other. While
// the disk is full, a rebuild runs only if it fits into the write reserve.
// Usage: call start_if_needed() after checkpoints.
// Thread safety: all methods are thread-safe.
// Ownership: borrows what the constructor takes. Nothing runs after the task group and the writer
// have stopped. Errors: reported to ShardHost::fail(), except that a full disk is retried later.
#pragma once

#include <atomic>
#include <functional>
#include <optional>

#include "shard/maintenance/optimization_log.hpp"
#include "shard/shard_state.hpp"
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
    /// Calls `on_done` after it has activated a new segment, and again after removing the old one.
    Vacuum(ShardHost& shard, TaskGroup& tasks, OptimizationLog& log, std::function<void()> on_done)
        : shard_(shard), tasks_(tasks), log_(log), on_done_(std::move(on_done)) {}

    void start_if_needed();
    [[nodiscard]] bool running() const { return running_; }

  private:
    void run_and_report();
    Status run(const std::shared_ptr<ShardData>& data);
    /// Runs `work` on the writer's strand and waits. Returns kCancelled if `data` was closed.
    Status between_batches(const ShardData& data, const std::function<Status()>& work);
    /// Calls `catch_up` first, so that little is left to do on the writer's strand.
    Status switch_over(ShardData& data, SegmentRebuild& rebuild,
                       const std::function<Status()>& catch_up);
    void remove_old(const std::weak_ptr<ShardData>& data, std::uint32_t number,
                    const std::weak_ptr<segment::Segment>& old);

    ShardHost& shard_;
    TaskGroup& tasks_;
    OptimizationLog& log_;
    const std::function<void()> on_done_;
    std::atomic<bool> running_{false};
};

}  // namespace qdrantd::shard
