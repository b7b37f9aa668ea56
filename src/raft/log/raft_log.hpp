// SPDX-License-Identifier: Apache-2.0
// The log as the protocol sees it: the durable part (LogReader), the unstable part (UnstableLog),
// and the commit and apply indexes.
// Invariants: first_index() - 1 <= applied <= committed <= last_index().
#pragma once

#include <qdrantd/base/result.hpp>
#include <qdrantd/raft/log_reader.hpp>

#include "raft/log/unstable_log.hpp"

namespace qdrantd::raft {

struct LogPosition {
    Index index = 0;
    Term term = 0;
    bool operator==(const LogPosition&) const = default;
};

class RaftLog {
  public:
    /// REQUIRES: applied <= committed <= log.last_index().
    RaftLog(const LogReader& log, Index committed, Index applied);

    Index first_index() const;
    Index last_index() const;
    Term last_term() const;
    /// The last index up to which the log is durable.
    Index stable_index() const { return unstable_.offset() - 1; }
    Index committed() const { return committed_; }
    Index applied() const { return applied_; }
    const UnstableLog& unstable() const { return unstable_; }

    /// Returns nullopt for compacted indexes (below first_index() - 1) and beyond last_index().
    std::optional<Term> term(Index index) const;
    bool matches(LogPosition position) const { return term(position.index) == position.term; }
    /// Returns whether a log that ends at `last` is at least as up to date as this one.
    bool up_to_date(LogPosition last) const;

    /// Returns the entries in [low, last], limited to `max_bytes` but at least one if any exist.
    Result<std::vector<Entry>> entries(Index low, Index last, std::size_t max_bytes) const;
    Result<std::shared_ptr<const Snapshot>> snapshot() const;

    /// Returns the index of the first of `entries` that is not in the log, or 0 if all are.
    Index find_conflict(const std::vector<Entry>& entries) const;
    /// Returns the last position at or below `index` whose term is at most `term`. The logs may
    /// still match there.
    LogPosition last_at_or_below(Index index, Term term) const;

    /// REQUIRES: the first entry is above committed() and leaves no gap.
    void append(const std::vector<Entry>& entries);
    /// Returns false if the commit index did not advance. REQUIRES: index <= last_index().
    bool commit_to(Index index);
    void applied_to(Index index);
    void stable_to(LogPosition position) { unstable_.stable_to(position.index, position.term); }
    void snapshot_stable_to(Index index) { unstable_.snapshot_stable_to(index); }
    void restore(std::shared_ptr<const Snapshot> snapshot);
    /// Restores the snapshot but keeps the entries after it. Only a mutant calls this.
    void restore_keeping_tail(const std::shared_ptr<const Snapshot>& snapshot);

  private:
    const LogReader* log_;
    UnstableLog unstable_;
    Index committed_;
    Index applied_;
};

}  // namespace qdrantd::raft
