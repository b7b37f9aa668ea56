// SPDX-License-Identifier: Apache-2.0
// The leader's view of all peers. Quorums are always computed from the membership passed in, so a
// removed peer never counts, although it stays tracked until it can be told of its removal.
#pragma once

#include <map>
#include <span>

#include <qdrantd/raft/config.hpp>

#include "raft/tracker/progress.hpp"

namespace qdrantd::raft {

class ProgressTracker {
  public:
    explicit ProgressTracker(const Config& config) : config_(&config) {}

    /// Resets the tracker to the members of `conf`, each to be probed after `last_index`.
    void reset(const ConfState& conf, Index last_index);
    /// Starts tracking the new members of `conf`, which the entry at `added_at` added.
    void add_members(const ConfState& conf, Index last_index, Index added_at);
    /// Stops tracking the peers that are not members of `conf`.
    void keep_only(const ConfState& conf);
    void clear() { peers_.clear(); }

    Progress* find(PeerId peer);
    const Progress* find(PeerId peer) const;
    std::map<PeerId, Progress>& peers() { return peers_; }
    const std::map<PeerId, Progress>& peers() const { return peers_; }

    /// Returns the highest index that is durable on a majority of the voters.
    Index committed(const ConfState& conf) const;
    /// Returns the latest read round that a majority of the voters has acknowledged. The leader
    /// implicitly acknowledges every round.
    std::uint64_t confirmed_round(const ConfState& conf, PeerId self) const;
    /// Returns whether a majority of the voters responded since the last call, and resets the
    /// flags.
    bool quorum_active(const ConfState& conf, PeerId self);
    /// Returns the voter other than `self` with the highest match index, or kNoPeer.
    PeerId most_up_to_date_voter(const ConfState& conf, PeerId self) const;

  private:
    Progress initial_progress(Index last_index) const;

    const Config* config_;
    std::map<PeerId, Progress> peers_;
};

}  // namespace qdrantd::raft
