// SPDX-License-Identifier: Apache-2.0
// The log as this replica means it to be, and how far the disk has come with it. Entries stay in
// memory until they are both durable and applied. At most one write is out. How to use: append()
// and truncate_after() at once; take_write() when needs_write(), then written() or on_write_failed().
// Thread safety: none. Ownership: a value. Invariants: durable() <= last(); everything up to
// durable() is on the disk and is not going to be cut by a write that is pending or out.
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
    /// REQUIRES: seq is not in front of what is kept, nor behind the end.
    void truncate_after(OpSeq seq);
    /// The records in front of it are gone from the disk.
    void set_first(OpSeq first) { first_ = first; }
    /// Everything is replaced by a state at `last`. REQUIRES: nothing is out.
    void reset(LogPosition last, EpochHistory history);
    /// Memory of entries that are durable and not behind `applied` is given back.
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
    /// The entry, if it is in memory.
    [[nodiscard]] const Entry* find(OpSeq seq) const;
    /// First number in memory; last + 1 when there is none.
    [[nodiscard]] OpSeq memory_first() const;
    [[nodiscard]] std::size_t memory_bytes() const { return memory_bytes_; }
    [[nodiscard]] std::optional<OpSeq> find_id(OperationId id) const { return ids_.find(id); }
    /// Copies entries from `low` to `high` as far as the limits go; one is always allowed.
    /// REQUIRES: low >= memory_first().
    [[nodiscard]] std::vector<Entry> copy(OpSeq low, OpSeq high, std::size_t bytes_max,
                                          std::size_t entries_max) const;

    void add_to(StateHash& hash) const;

  private:
    struct InflightWrite {
        std::optional<OpSeq> truncate_after;
        OpSeq last;   // end of the disk's log when it is done
        OpSeq valid;  // of that, what is still meant to be there
    };
    OpSeq first_;
    LogPosition last_;
    EpochHistory history_;
    std::deque<Entry> memory_;  // up to last_
    std::size_t memory_bytes_ = 0;
    OperationIds ids_;  // of the entries in memory
    OpSeq durable_;
    OpSeq disk_last_;  // end of the disk's log, which may hold more than is meant to be there
    std::optional<OpSeq> pending_truncation_;
    std::optional<InflightWrite> outstanding_;
};

}  // namespace qdrantd::replication
