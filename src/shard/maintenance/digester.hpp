// SPDX-License-Identifier: Apache-2.0
// Computes a StateDigest. It captures the set of live points between two batches, then scans them
// in the background, one point at a time, while writes continue (decision 0010).
// Usage: run the task of make_capture_task() at the position to digest. The reply
// may come on any thread, and also comes if the task is destroyed without running.
// Thread safety: all methods are thread-safe.
// Ownership: borrows what the constructor takes. Nothing runs after the task group and the writer
// have stopped. Errors: kUnavailable if the shard is closed or stopping, and kChecksum if its files
// are corrupt.
#pragma once

#include <memory>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/shard/state_digest.hpp>

#include "shard/shard_state.hpp"
#include "shard/task_group.hpp"

namespace qdrantd::shard {

class Digester {
  public:
    /// With `verifies_files`, it also verifies the files on disk and reports their corruption.
    Digester(ShardHost& shard, TaskGroup& tasks, bool verifies_files)
        : shard_(shard), tasks_(tasks), verifies_files_(verifies_files) {}

    /// The task must run on the writer's strand between two batches.
    [[nodiscard]] Task make_capture_task(Reply<StateDigest> reply);

  private:
    struct Job;
    void capture_points(const std::shared_ptr<Job>& job);
    void compute_digest(Job& job);
    Status add_all(Job& job) const;

    ShardHost& shard_;
    TaskGroup& tasks_;
    const bool verifies_files_;
};

}  // namespace qdrantd::shard
