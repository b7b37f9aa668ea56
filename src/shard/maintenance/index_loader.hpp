// SPDX-License-Identifier: Apache-2.0
// Loads the payload indexes of a shard's segment on several threads after the shard has opened, and
// holds the requests that need an index meanwhile.
// Usage: call opened() whenever the shard opens, reject() when it fails, and end() before waiting
// for its users to finish.
// Thread safety: all methods are thread-safe.
// Ownership: borrows what the constructor takes. Nothing runs after the task group has stopped.
// Errors: read errors go to ShardHost::fail(), after which the shard must be reopened.
#pragma once

#include <deque>
#include <memory>
#include <mutex>

#include "shard/maintenance/vacuum.hpp"
#include "shard/shard_state.hpp"
#include "shard/task_group.hpp"
#include "shard/timed_reply.hpp"

namespace qdrantd::shard {

class IndexLoader {
  public:
    /// Gives `vacuum` a chance once the indexes are loaded.
    IndexLoader(ShardHost& shard, TaskGroup& tasks, Vacuum& vacuum)
        : shard_(shard), tasks_(tasks), vacuum_(vacuum) {}

    void opened();
    [[nodiscard]] bool loading() const;
    /// Replies once all indexes are loaded, or kTimeout at the deadline. The reply may come inline
    /// or on any thread.
    void when_loaded(Deadline deadline, Reply<void> reply);
    /// Fails the current waiters with the reason why the shard is not open.
    void reject(const Error& reason) { complete_all(reason); }
    /// Fails all current and future waiters, because the shard is stopping.
    void end();

  private:
    void complete_all(const Status& status);
    void work();

    ShardHost& shard_;
    TaskGroup& tasks_;
    Vacuum& vacuum_;
    std::mutex mutex_;
    std::deque<std::shared_ptr<TimedReply<void>>> waiters_;
    bool ended_ = false;
};

}  // namespace qdrantd::shard
