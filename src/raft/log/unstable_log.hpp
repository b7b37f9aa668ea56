// SPDX-License-Identifier: Apache-2.0
// The log suffix that is not durable yet, and any snapshot that is not installed yet.
// Invariants: entries_[i].index == offset_ + i. Everything below offset_ is durable or covered by
// the snapshot.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/raft/message.hpp>

namespace qdrantd::raft {

class UnstableLog {
  public:
    explicit UnstableLog(Index offset) : offset_(offset) {}

    Index offset() const { return offset_; }
    const std::vector<Entry>& entries() const { return entries_; }
    const std::shared_ptr<const Snapshot>& snapshot() const { return snapshot_; }

    std::optional<Index> last_index() const;
    std::optional<Term> term(Index index) const;

    /// Appends `entries`, replacing the log from their first index on, including durable entries.
    void append(const std::vector<Entry>& entries);
    void restore(std::shared_ptr<const Snapshot> snapshot);

    /// Marks the log as durable up to (index, term), unless that entry has since been replaced.
    void stable_to(Index index, Term term);
    void snapshot_stable_to(Index index);

  private:
    Index offset_;
    std::vector<Entry> entries_;
    std::shared_ptr<const Snapshot> snapshot_;
};

}  // namespace qdrantd::raft
