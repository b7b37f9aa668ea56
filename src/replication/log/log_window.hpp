// SPDX-License-Identifier: Apache-2.0
// The logical state of a replica's log, and how much of it is durable. Entries stay in memory until
// they are both durable and applied. append() and truncate_after() take effect immediately. When
// needs_write() is true, call take_write() and later written() or on_write_failed(); at most one
// write is outstanding.
// Thread safety: none.
// Invariants: durable() <= last(). Everything up to durable() is on disk, and no pending or
// outstanding write will truncate it.
#pragma once

#include <deque>
#include <map>

#include <qdrantd/replication/ready.hpp>

#include "replication/log/epoch_history.hpp"
#include "replication/log/operation_ids.hpp"
#include "replication/state_hash.hpp"

namespace qdrantd::replication {

class LogWindow {
  public:
    LogWindow(OpSeq first, LogPosition last, EpochHistory history);

    void append(Entry entry);
    /// REQUIRES: `seq` lies within the retained log.
    void truncate_after(OpSeq seq);
    /// Records that the entries before `first` were deleted from the disk.
    void set_first(OpSeq first) { first_ = first; }
    /// Replaces the log with a snapshot at `last`. REQUIRES: no write is outstanding.
    void reset(LogPosition last, EpochHistory history);
    /// Frees the entries that are durable and at or below `applied`.
    void release(OpSeq applied);

    [[nodiscard]] bool needs_write() const;
    Write take_write();
    void written();
    void on_write_failed();
    [[nodiscard]] bool write_inflight() const { return outstanding_.has_value(); }

    [[nodiscard]] OpSeq first() const { return first_; }
    [[nodiscard]] LogPosition last() const { return last_; }
    [[nodiscard]] OpSeq durable() const { return durable_; }
    [[nodiscard]] const EpochHistory& history() const { return history_; }
    [[nodiscard]] bool holds(LogPosition position) const;
    /// Returns the entry if it is in memory, or null.
    [[nodiscard]] const Entry* find(OpSeq seq) const;
    /// Returns the first sequence number in memory, or the last + 1 if there is none.
    [[nodiscard]] OpSeq memory_first() const;
    [[nodiscard]] std::size_t memory_bytes() const { return memory_bytes_; }
    [[nodiscard]] std::optional<OpSeq> find_id(OperationId id) const { return ids_.find(id); }
    /// Copies the entries in [low, high] up to the limits, but at least one.
    /// REQUIRES: low >= memory_first().
    [[nodiscard]] std::vector<Entry> copy(OpSeq low, OpSeq high, std::size_t bytes_max,
                                          std::size_t entries_max) const;

    void add_to(StateHash& hash) const;

  private:
    struct InflightWrite {
        std::optional<OpSeq> truncate_after;
        OpSeq last;   // The end of the log on disk once the write completes.
        OpSeq valid;  // The last of those entries that has not been truncated since.
    };
    OpSeq first_;
    LogPosition last_;
    EpochHistory history_;
    std::deque<Entry> memory_;  // Ends at last_.
    std::size_t memory_bytes_ = 0;
    OperationIds ids_;  // The ids of the entries in memory.
    OpSeq durable_;
    OpSeq disk_last_;  // The end of the log on disk, which may include truncated entries.
    std::optional<OpSeq> pending_truncation_;
    std::optional<InflightWrite> outstanding_;
};

}  // namespace qdrantd::replication
