// SPDX-License-Identifier: Apache-2.0
// The core's read-only view of the durable log. The driver implements it over the log store; it
// reflects everything that the last advanced Ready made durable.
// Thread safety: called only from within RawNode's functions, on the caller's thread.
// Ownership: must outlive the RawNode. Entries are returned by value; the core does not cache
// durable entries.
// Errors: kNotFound for compacted indexes, kIo or kChecksum from the disk, and kUnavailable from
// snapshot().
// Invariants: the log has no gaps from first_index() to last_index(). It changes only between
// ready() and advance(), as that Ready prescribes, or by compaction, which may happen between any
// two calls.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/raft/message.hpp>

namespace qdrantd::raft {

struct InitialState {
    HardState hard_state;
    /// The membership at `conf_index`, which lies in [first_index() - 1, hard_state.commit]. A
    /// bootstrapping peer starts as the only voter at index 0; a joining peer starts with an empty
    /// membership. A peer may reuse the id of a former member once that member's removal is
    /// committed and the messages and leaders from that time have expired (two election timeouts).
    ConfState conf;
    Index conf_index = 0;
    /// The last entry that the state machine has applied; delivery of committed entries resumes
    /// after it. It is at least first_index() - 1, so a snapshot that was written before a crash
    /// must be installed before the node starts.
    Index applied = 0;
};

class LogReader {
  public:
    virtual ~LogReader() = default;

    /// Called once, by RawNode::create.
    virtual InitialState initial_state() const = 0;

    /// The first retained entry: one past the last compacted or snapshotted index, initially 1.
    virtual Index first_index() const = 0;
    /// The last retained entry, or first_index() - 1 if the log is empty.
    virtual Index last_index() const = 0;
    /// Must answer without disk I/O for every index in [first_index() - 1, last_index()]. The term
    /// of index 0 is 0.
    virtual std::optional<Term> term(Index index) const = 0;
    /// Returns the entries in [low, high), limited to `max_bytes` (by entry_bytes()) but at least
    /// one.
    /// REQUIRES: first_index() <= low < high <= last_index() + 1.
    virtual Result<std::vector<Entry>> entries(Index low, Index high,
                                               std::size_t max_bytes) const = 0;
    /// Returns the latest snapshot, whose index is at least first_index() - 1. Returns kUnavailable
    /// while the snapshot is being built; the core retries later.
    virtual Result<std::shared_ptr<const Snapshot>> snapshot() const = 0;
};

}  // namespace qdrantd::raft
