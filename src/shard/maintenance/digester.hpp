// SPDX-License-Identifier: Apache-2.0
// Computes a StateDigest. It captures the set of live points between two batches, then scans them
// in the background, one point at a time, while writes continue (decision 0010).
// Usage: call start(), or run the task of make_capture_task() at the position to digest. The reply
// may come on any thread, and also comes if the task is destroyed without running.
// Thread safety: all methods are thread-safe.
// Ownership: borrows everything in Options. Nothing runs after the task group and the writer have
// stopped.
// Errors: kUnavailable if the shard is closed or stopping, and kChecksum if its files are corrupt.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/shard/state_digest.hpp>

#include "shard/shard_data.hpp"
#include "shard/task_group.hpp"

namespace qdrantd::shard {

class Digester {
  public:
    struct Options {
        TaskGroup* background = nullptr;
        std::function<std::shared_ptr<ShardData>()> data;  // null while the shard is failed
        /// Runs a task on the writer's strand between two batches, or destroys it if it cannot.
        std::function<void(Task)> run_between_batches;
        bool verifies_files = false;  // whether to verify the files on disk too
        std::function<void(const Error&)> on_corruption = {};
    };
    explicit Digester(Options options) : options_(std::move(options)) {}

    void start(Reply<StateDigest> reply);
    /// The task must run on the writer's strand between two batches.
    [[nodiscard]] Task make_capture_task(Reply<StateDigest> reply);

  private:
    class Job;
    void capture_points(const std::shared_ptr<Job>& job);
    void compute_digest(Job& job);
    Status add_all(Job& job) const;

    const Options options_;
};

}  // namespace qdrantd::shard
