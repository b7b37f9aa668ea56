// SPDX-License-Identifier: Apache-2.0
// Checkpoints a shard when its log has grown or it has become idle. A checkpoint writes the
// segment's files, commits the manifest to the store, and compacts the log. A crash between any two
// steps leaves either the old or the new checkpoint intact. The Checkpointer also syncs the log for
// Durability::kInterval, and flushes the memtables of an idle shard to shorten recovery.
// Usage: call on_write() after each batch. make_checkpoint() checkpoints synchronously.
// Thread safety: all methods are thread-safe.
// Ownership: borrows everything in Options. Nothing runs after the task group has stopped.
// Errors: reported to Options::on_error, except that a lack of disk space or descriptors is
// retried.
#pragma once

#include <functional>
#include <mutex>
#include <optional>

#include "shard/shard_data.hpp"
#include "shard/task_group.hpp"

namespace qdrantd::shard {

/// With `stopping`, graphs are saved even if they have hardly grown. The log tail that is retained
/// for absent replicas starts no earlier than `tail_first`.
Status make_checkpoint(ShardData& data, std::uint64_t log_tail_bytes, bool stopping,
                       OpSeq tail_first = OpSeq(0));

class Checkpointer {
  public:
    struct Options {
        TaskGroup* background = nullptr;
        std::function<std::shared_ptr<ShardData>()> data;  // null while the shard is failed
        std::function<void(const Error&)> on_error;
        /// Called after each checkpoint, and regularly while writes postpone the next one.
        std::function<void()> on_done;
        std::uint64_t log_bytes_max = 0;
        std::uint64_t log_tail_bytes = 0;
        Duration sync_interval{};  // zero disables periodic syncs
    };
    explicit Checkpointer(Options options) : options_(std::move(options)) {}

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

    const Options options_;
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
