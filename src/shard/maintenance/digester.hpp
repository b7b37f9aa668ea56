// SPDX-License-Identifier: Apache-2.0
// Makes a StateDigest: fixes the live points between two batches, then walks them in the
// background, one point in memory at a time, while writes go on
// (docs/decisions/0010-digest-by-a-walk.md). How to use: start(), or make_capture_task(), whose task fixes
// the points where it is run; the answer comes on any thread, also where the task is destroyed.
// Thread safety: all methods. Ownership: borrows what Options names; nothing runs after the
// background and the writer stopped. Errors: kUnavailable where the shard is not open or stops;
// kChecksum where the files turn out to be damaged.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/shard/state_digest.hpp>

#include "shard/task_group.hpp"
#include "shard/shard_data.hpp"

namespace qdrantd::shard {

class Digester {
  public:
    struct Options {
        TaskGroup* background = nullptr;
        std::function<std::shared_ptr<ShardData>()> data;  // null while the shard is failed
        /// Runs a task on the writer's lane between two batches; destroys it where it cannot.
        std::function<void(Task)> run_between_batches;
        bool verifies_files = false;  // those that hold the state, too
        std::function<void(const Error&)> on_corruption = {};
    };
    explicit Digester(Options options) : options_(std::move(options)) {}

    void start(Reply<StateDigest> reply);
    /// To be run on the writer's lane between two batches.
    [[nodiscard]] Task make_capture_task(Reply<StateDigest> reply);

  private:
    class Job;
    void capture_points(const std::shared_ptr<Job>& job);
    void compute_digest(Job& job);
    Status add_all(Job& job) const;

    const Options options_;
};

}  // namespace qdrantd::shard
