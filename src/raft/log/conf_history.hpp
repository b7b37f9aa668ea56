// SPDX-License-Identifier: Apache-2.0
// The memberships in the log: the newest committed one, and the ones behind it that may still be
// cut off. A membership holds from the moment its entry is in the log; when the entry is cut off,
// the one before holds again. Invariant: indexes grow strictly; the first one is committed.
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
    /// The newest one known to be committed.
    const IndexedConf& committed() const { return confs_.front(); }
    bool latest_is_committed() const { return confs_.size() == 1; }
    /// Member of any membership that may come to hold.
    bool contains_peer(PeerId peer) const;

    void reset(Index index, ConfState conf);
    /// REQUIRES: index > latest().index.
    void append(Index index, ConfState conf);
    /// The log was cut off from `index` on. False if no membership went with it.
    bool truncate_from(Index index);
    /// Everything up to `index` is committed.
    void commit_to(Index index);

  private:
    std::deque<IndexedConf> confs_;
};

}  // namespace qdrantd::raft
