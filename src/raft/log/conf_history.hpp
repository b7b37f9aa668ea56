// SPDX-License-Identifier: Apache-2.0
// The memberships in the log: the latest committed one and any uncommitted successors. A membership
// applies as soon as its entry is in the log. Truncating the entry restores the previous one.
// Invariants: indexes strictly increase, and the first membership is committed.
#pragma once

#include <deque>

#include <qdrantd/raft/message.hpp>

namespace qdrantd::raft {

struct IndexedConf {
    Index index = 0;
    ConfState conf;
};

class ConfHistory {
  public:
    ConfHistory(Index index, ConfState conf) { reset(index, std::move(conf)); }

    const IndexedConf& latest() const { return confs_.back(); }
    /// The latest membership that is known to be committed.
    const IndexedConf& committed() const { return confs_.front(); }
    bool latest_is_committed() const { return confs_.size() == 1; }
    /// Returns whether `peer` belongs to any membership that may still take effect.
    bool contains_peer(PeerId peer) const;

    void reset(Index index, ConfState conf);
    /// REQUIRES: index > latest().index.
    void append(Index index, ConfState conf);
    /// Drops the memberships at or after `index`. Returns false if there were none.
    bool truncate_from(Index index);
    /// Marks the memberships up to `index` as committed.
    void commit_to(Index index);

  private:
    std::deque<IndexedConf> confs_;
};

}  // namespace qdrantd::raft
