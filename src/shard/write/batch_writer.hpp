// SPDX-License-Identifier: Apache-2.0
// Builds, writes and publishes the atomic batches of a shard's writer. A batch may append records
// to the log, apply records to the segment, or both.
// Usage: stage changes, then write() or discard() them before the writer's step ends.
// Thread safety: only the writer's strand may use it.
// Ownership: shares the shard's data until reset().
// Errors: kInsufficientStorage means that nothing was written. After any other error of write(),
// and if write() throws std::bad_alloc, the shard must be reopened.
#pragma once

#include <memory>
#include <optional>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

class BatchWriter {
  public:
    /// A batch that holds several operations is written once it reaches this size.
    static constexpr std::size_t kFullBytes = 8UL << 20;

    explicit BatchWriter(Durability durability) : durability_(durability) {}

    /// Switches to `data`, which may be null, and forgets what is staged.
    void reset(std::shared_ptr<ShardData> data);
    [[nodiscard]] const std::shared_ptr<ShardData>& data() const { return data_; }

    /// Stages the removal of the records after `seq`. It must precede all other changes to the log.
    Status truncate_after(OpSeq seq);
    void append(const LogRecordView& record);
    /// Stages the record's mutation in the segment. An error leaves earlier mutations staged.
    Status apply(const LogRecordView& record);
    void put_meta(std::string_view key, std::string_view row);
    /// Returns the position of the last mutation that is staged, if there is one.
    [[nodiscard]] const std::optional<LogPosition>& staged() const { return applied_; }
    [[nodiscard]] std::size_t bytes() const { return batch_.bytes(); }

    /// Writes the batch and publishes it to readers, or discards it on error. It is synced if the
    /// durability or `force_sync` demands it, unless it only applies records that are in the log.
    Status write(bool force_sync = false);
    void discard();

  private:
    Status write_log(bool sync);
    void clear();

    const Durability durability_;
    std::shared_ptr<ShardData> data_;
    storage::WriteBatch batch_;
    std::optional<LogPosition> log_end_;  // set if the batch changes the log or the metadata
    std::optional<LogPosition> applied_;
};

}  // namespace qdrantd::shard
