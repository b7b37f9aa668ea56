// SPDX-License-Identifier: Apache-2.0
// Rebuilds a shard's segment without its tombstoned slots. The next generation is built next to the
// old one, from the live points and then from the log. It takes over the old graphs, is
// checkpointed, and is activated by one batch. A crash leaves one of the two intact, and the next
// open removes the other. While the disk is full, a rebuild runs only if it fits into the write
// reserve.
//
// Usage: call start_if_needed() after checkpoints.
// Thread safety: all methods are thread-safe.
// Ownership: borrows what the constructor takes. Nothing runs after the task group and the writer
// have stopped.
// Errors: reported to ShardHost::fail(), except that a full disk is retried later.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <vector>

#include <qdrantd/segment/live_points.hpp>
#include <qdrantd/segment/segment_compaction.hpp>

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
    /// Copies the live points that the constructor captured, and starts to carry the graphs over.
    Status copy(const std::function<bool()>& stopping);
    /// See SegmentCompaction::work(). This method and index_some() are thread-safe.
    bool carry_graphs() { return compaction_->work(); }
    /// REQUIRES: carry_graphs() has returned false.
    Status finish_graphs();
    /// Replays about `bytes_max` of the operations applied since. Returns true once caught up.
    Result<bool> catch_up(std::size_t bytes_max);
    [[nodiscard]] std::size_t index_some(std::size_t limit) { return segment_->index_some(limit); }
    /// Returns false if the configuration, the payload indexes or the segment have changed.
    [[nodiscard]] bool is_current() const;
    Status checkpoint();
    /// REQUIRES: checkpointed and caught up, with the writer and other checkpoints paused.
    Status activate();
    [[nodiscard]] std::uint32_t old_number() const { return old_number_; }
    [[nodiscard]] std::shared_ptr<segment::Segment> old_segment() const { return old_; }

  private:
    Status write(storage::WriteBatch& batch);

    const std::shared_ptr<ShardData> data_;
    std::uint32_t old_number_ = 0;
    std::uint32_t number_ = 0;
    std::uint64_t schema_version_ = 0;
    const std::shared_ptr<segment::Segment> old_;
    std::shared_ptr<segment::Segment> segment_;
    segment::SegmentManifest manifest_;
    // These two borrow the segments, and are reset once their work is done.
    std::optional<segment::LivePoints> source_;
    std::optional<segment::SegmentCompaction> compaction_;
    OpSeq copied_;   // the last operation that the source has
    OpSeq reached_;  // the last operation in the new segment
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
    /// Schedules another start_if_needed().
    void wait_for_memory(std::uint64_t needed);
    void run_and_report();
    Status run(const std::shared_ptr<ShardData>& data);
    /// Completes the graphs of the new segment on several threads, and keeps calling `catch_up`.
    Status index(const ShardData& data, SegmentRebuild& rebuild,
                 const std::function<Status()>& catch_up);
    /// Runs `work` on the writer's strand and waits. Returns kCancelled if `data` was closed.
    Status between_batches(const ShardData& data, const std::function<Status()>& work);
    /// Calls `catch_up` first, so that little is left to do on the writer's strand.
    Status switch_over(ShardData& data, SegmentRebuild& rebuild,
                       const std::function<Status()>& catch_up);
    /// Frees the old segment on this thread, unless a reader keeps it for long.
    void free_old(std::shared_ptr<segment::Segment> old) const;
    void remove_old(const std::weak_ptr<ShardData>& data, std::uint32_t number,
                    const std::weak_ptr<segment::Segment>& old);

    ShardHost& shard_;
    TaskGroup& tasks_;
    OptimizationLog& log_;
    const std::function<void()> on_done_;
    std::atomic<bool> running_{false};
    std::atomic<bool> retry_scheduled_{false};
    std::atomic<bool> reported_wait_{false};
};

}  // namespace qdrantd::shard
