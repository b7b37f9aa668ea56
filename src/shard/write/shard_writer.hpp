// SPDX-License-Identifier: Apache-2.0
// The single writer of a shard. It queues updates and processes them in steps on one strand. Each
// step switches to the shard's current data, admits a group of updates, and has the Committer
// resolve, log, apply and acknowledge them.
// Usage: reserve() a permit, then submit() the update with it. Call stop() before destruction.
// Thread safety: all methods are thread-safe. The strand must not call stop().
// Ownership: borrows the shard and its options.
// Errors: go to the callers' replies. A disk failure also fails the shard, and nothing is written
// until it has been reopened.
#pragma once

#include <memory>
#include <vector>

#include "shard/replica/replicated_committer.hpp"
#include "shard/write/committer.hpp"

namespace qdrantd::shard {

class ShardWriter {
  public:
    ShardWriter(ShardHost& shard, const ShardOptions& options,
                std::shared_ptr<VisibilityWaiters> visibility_waiters);

    [[nodiscard]] UpdateQueue& queue() { return queue_; }
    /// Returns null for a standalone shard.
    [[nodiscard]] ReplicatedCommitter* replicated() const { return replicated_; }
    void submit(model::WriteBatch batch, WriteOptions options, UpdateQueue::Permit permit,
                Reply<model::UpdateResult> reply);
    /// Rejects new updates, processes the queued ones, and fails those that are not committed yet.
    void stop();

  private:
    void enqueue(model::WriteBatch batch, const WriteOptions& options, UpdateQueue::Permit permit,
                 Reply<model::UpdateResult> reply);
    void step(std::vector<PendingUpdate> group);
    Status follow_shard_data();
    Status process(PendingUpdate update);
    /// Runs part of a step, and fails the shard if that part fails.
    template <typename Work>
    Status run_or_fail(const Work& work);

    ShardHost& shard_;
    const ShardOptions& options_;
    const std::shared_ptr<VisibilityWaiters> visibility_waiters_;
    // Only the strand uses these members.
    BatchWriter batch_;
    SpaceGuard space_;
    std::unique_ptr<Committer> committer_;

    ReplicatedCommitter* replicated_ = nullptr;  // points to `committer_`
    UpdateQueue queue_;
};

}  // namespace qdrantd::shard
