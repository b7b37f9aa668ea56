// SPDX-License-Identifier: Apache-2.0
// Checkpoints a shard when its log has grown or it has become idle. A checkpoint writes the
// segment's files, commits the manifest to the store, and compacts the log. A crash between any two
// steps leaves either the old or the new checkpoint intact. The Checkpointer also syncs the log for
// Durability::kInterval, and flushes the memtables of an idle shard to shorten recovery.
// Usage: call on_write() after each batch. make_checkpoint() checkpoints synchronously.
// Thread safety: all methods are thread-safe.
// Ownership: borrows what the constructor takes. Nothing runs after the task group has stopped.
// Errors: reported to ShardHost::fail(), except that a lack of disk space or descriptors is
// retried.
#pragma once

#include <mutex>
#include <optional>

#include "shard/maintenance/vacuum.hpp"
#include "shard/shard_state.hpp"
#include "shard/task_group.hpp"

namespace qdrantd::shard {

/// A lack of disk space or descriptors leaves the shard intact. A failed allocation does not count,
/// because it may have left in-memory state partially updated (decision 0007).
bool is_lack_of_resources(const Error& error);

/// With `stopping`, graphs are saved even if they have hardly grown. The log tail that is retained
/// for absent replicas starts no earlier than `tail_first`.
Status make_checkpoint(ShardData& data, std::uint64_t log_tail_bytes, bool stopping,
                       OpSeq tail_first = OpSeq(0));

class Checkpointer {
  public:
    /// Gives `vacuum` a chance after each checkpoint, and regularly while writes postpone one.
    Checkpointer(ShardHost& shard, TaskGroup& tasks, Vacuum& vacuum, const ShardOptions& options)
        : shard_(shard), tasks_(tasks), vacuum_(vacuum), options_(options) {}

    void set_flush_interval(Duration interval);
    void on_write();
    /// Requests a checkpoint as soon as the shard has been idle for the flush interval.
    void request();

  private:
    void arm(Duration time);
    void poll();
    void start();
    void run(bool is_idle);
    void sync();

    ShardHost& shard_;
    TaskGroup& tasks_;
    Vacuum& vacuum_;
    const ShardOptions& options_;
    std::mutex mutex_;
    Duration flush_interval_ = std::chrono::seconds(5);
    bool dirty_ = false;
    bool armed_ = false;
    bool running_ = false;
    bool sync_armed_ = false;
    TimePoint last_write_{};
    std::optional<TimePoint> postponed_since_;
};

}  // namespace qdrantd::shard
