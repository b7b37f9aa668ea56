// SPDX-License-Identifier: Apache-2.0
// Reconciles the payload indexes of a shard's segment with the desired ones. It drops and builds
// them one at a time on the background pool. A later set_desired() supersedes an earlier one, and
// cancels builds that are no longer desired.
// Usage: construct it with the initial schema, call opened() whenever the segment has been opened,
// and stop() after the task group has stopped.
// Thread safety: all methods are thread-safe.
// Ownership: borrows what the constructor takes.
// Errors: a failed build is remembered, and retried only when a caller waits for it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>

#include "shard/shard_state.hpp"
#include "shard/task_group.hpp"

namespace qdrantd::shard {

class FieldIndexBuilder {
  public:
    using Fields = std::map<model::JsonPath, model::FieldSchema>;
    /// `on_changed` runs after each index that was built or dropped.
    FieldIndexBuilder(ShardHost& shard, TaskGroup& tasks, Fields desired,
                      std::function<void()> on_changed)
        : shard_(shard),
          tasks_(tasks),
          on_changed_(std::move(on_changed)),
          desired_(std::move(desired)) {}

    /// Reports that the shard has been opened with all of `fields` indexed.
    void opened(const Fields& fields);
    void set_desired(Fields fields);
    /// Replies once `path` is indexed as `schema` or that index is no longer desired, or with the
    /// build's error. A build that failed earlier is retried.
    void when_built(const model::JsonPath& path, const model::FieldSchema& schema,
                    Reply<OpSeq> reply);
    /// Returns the errors of desired indexes whose build failed.
    [[nodiscard]] std::map<model::JsonPath, std::string> failures() const;
    /// Returns whether no index is being built or dropped, and no caller is waiting.
    [[nodiscard]] bool idle() const;
    /// Fails all waiters. REQUIRES: the task group has stopped.
    void stop();

  private:
    struct Built {
        model::FieldSchema schema;
        std::optional<Error> failure;
    };
    struct Waiter {
        model::JsonPath path;
        model::FieldSchema schema;
        Reply<OpSeq> reply;
    };
    /// Builds the index on `path`, or drops it if `schema` is empty.
    struct Step {
        model::JsonPath path;
        std::optional<model::FieldSchema> schema;
    };
    using Responses = std::vector<std::pair<Reply<OpSeq>, Result<OpSeq>>>;

    /// Starts the worker if there is work and it is not running. Consumes the held lock.
    void work_if_needed(std::unique_lock<std::mutex> lock);
    void work();
    [[nodiscard]] std::optional<Step> next_step() const;
    [[nodiscard]] bool is_desired(const model::JsonPath& path,
                                  const model::FieldSchema& schema) const;
    Status build(ShardData& data, const Step& step);
    Responses take_completed();

    ShardHost& shard_;
    TaskGroup& tasks_;
    const std::function<void()> on_changed_;
    mutable std::mutex mutex_;
    Fields desired_;
    std::map<model::JsonPath, Built> built_;
    std::vector<Waiter> waiting_;
    OpSeq applied_;
    bool working_ = false;
    bool stopped_ = false;
};

}  // namespace qdrantd::shard
