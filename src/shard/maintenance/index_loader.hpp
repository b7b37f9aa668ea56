// SPDX-License-Identifier: Apache-2.0
// Has the payload indexes of a shard's segment loaded once it is open, by several threads, and
// keeps those who ask for one that is not there yet. How to use: opened() when the shard has data
// again, when_loaded() to wait, reject() when it has none any more, end() before its users are
// waited for. Thread safety: all methods. Ownership: borrows what Options names; nothing runs after
// the background stopped. Errors: on_error gets those of reading; the shard is to be opened anew.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

#include "shard/task_group.hpp"
#include "shard/shard_data.hpp"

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
    /// Replies once everything is loaded, perhaps at once; kTimeout at the deadline. The reply may
    /// come on any thread.
    void when_loaded(Deadline deadline, Reply<void> reply);
    /// Tells those who wait why the shard is not open.
    void reject(const Error& reason);
    /// The same, and whoever comes later: it stops.
    void end();

  private:
    class Waiting;
    void start_worker();
    void work();

    const Options options_;
    const std::shared_ptr<Waiting> waiting_;  // timers hold it weakly
};

}  // namespace qdrantd::shard
