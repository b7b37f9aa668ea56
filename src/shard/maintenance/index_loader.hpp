// SPDX-License-Identifier: Apache-2.0
// Loads the payload indexes of a shard's segment on several threads after the shard has opened, and
// holds the requests that need an index meanwhile.
// Usage: call opened() whenever the shard opens, reject() when it fails, and end() before waiting
// for its users to finish.
// Thread safety: all methods are thread-safe.
// Ownership: borrows everything in Options. Nothing runs after the task group has stopped.
// Errors: read errors go to Options::on_error, after which the shard must be reopened.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>

#include "shard/shard_data.hpp"
#include "shard/task_group.hpp"

namespace qdrantd::shard {

class IndexLoader {
  public:
    struct Options {
        TaskGroup* background = nullptr;
        std::function<std::shared_ptr<ShardData>()> data;  // null while the shard is failed
        std::function<void(const Error&)> on_error;
        std::function<void()> on_done;
    };
    explicit IndexLoader(Options options);
    ~IndexLoader();

    void opened();
    [[nodiscard]] bool loading() const;
    /// Replies once all indexes are loaded, or kTimeout at the deadline. The reply may come inline
    /// or on any thread.
    void when_loaded(Deadline deadline, Reply<void> reply);
    /// Fails the current waiters with the reason why the shard is not open.
    void reject(const Error& reason);
    /// Fails all current and future waiters, because the shard is stopping.
    void end();

  private:
    class Waiters;
    void start_worker();
    void work();

    const Options options_;
    const std::shared_ptr<Waiters> waiters_;  // timers hold it weakly
};

}  // namespace qdrantd::shard
