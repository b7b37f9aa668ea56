// SPDX-License-Identifier: Apache-2.0
// Lets other threads of the background pool join a job that one thread is working on. The job must
// not depend on them, because the pool may be busy.
// Thread safety: `step` runs concurrently with itself.
// Ownership: borrows the task group. `step` does not run after the destructor has returned.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/model/config/collection_config.hpp>

#include "shard/task_group.hpp"

namespace qdrantd::shard {

/// Returns how many threads may index one shard. The size of the pool caps it further.
std::size_t indexing_workers(const model::CollectionConfig& config);

class ExtraWorkers {
  public:
    /// Each of `count` workers calls `step` until it returns false, and yields to other tasks of
    /// the pool between two calls.
    ExtraWorkers(TaskGroup& tasks, std::size_t count, std::function<bool()> step);
    ExtraWorkers(const ExtraWorkers&) = delete;
    ExtraWorkers& operator=(const ExtraWorkers&) = delete;
    ~ExtraWorkers() { job_->gate.close(); }

  private:
    struct Job {
        std::function<bool()> step;
        Gate gate;
    };
    static void post(TaskGroup& tasks, const std::shared_ptr<Job>& job);

    const std::shared_ptr<Job> job_ = std::make_shared<Job>();
};

}  // namespace qdrantd::shard
