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
#include <functional>
#include <memory>
#include <mutex>

#include "shard/shard_state.hpp"
#include "shard/task_group.hpp"
#include "shard/timed_reply.hpp"

namespace qdrantd::shard {

class IndexLoader {
  public:
    /// `on_loaded` starts the background work that needs the indexes.
    IndexLoader(ShardHost& shard, TaskGroup& tasks, std::function<void()> on_loaded)
        : shard_(shard), tasks_(tasks), on_loaded_(std::move(on_loaded)) {}

    void opened();
    [[nodiscard]] bool loading() const;
    /// Replies once more indexes are loaded, or kTimeout at the deadline. Text indexes may still be
    /// loading then. The reply may come inline or on any thread.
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
    const std::function<void()> on_loaded_;
    std::mutex mutex_;
    std::deque<std::shared_ptr<TimedReply<void>>> waiters_;
    bool ended_ = false;
};

}  // namespace qdrantd::shard
