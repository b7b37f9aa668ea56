// SPDX-License-Identifier: Apache-2.0
// The leader's view of one follower's log, and the flow control state for that follower:
// - kProbe: the match point is unknown. The leader sends one append and waits for a response to it
//   or to a heartbeat.
// - kReplicate: the follower keeps up. Appends are pipelined within the in-flight window.
// - kSnapshot: a snapshot is in flight, and no appends are sent.
//
// Invariants: match < next. In kProbe and kReplicate, any of [match + 1, next) may be in flight.
#pragma once

#include <qdrantd/raft/raw_node.hpp>

#include "raft/tracker/inflights.hpp"

namespace qdrantd::raft {

class Progress {
  public:
    Progress(Index next, Inflights window) : next_(next), inflights_(std::move(window)) {}

    Index match() const { return match_; }
    Index next() const { return next_; }
    ProgressState state() const { return state_; }
    const Inflights& inflights() const { return inflights_; }
    Index pending_snapshot() const { return pending_snapshot_; }

    /// Returns true if no entries may be sent now.
    bool paused() const;
    /// A full window still admits an empty append, which detects whether the window was lost.
    bool window_full() const { return state_ == ProgressState::kReplicate && inflights_.full(); }

    void become_probe();
    void become_replicate();
    void become_snapshot(Index index);
    /// Returns to probing from the match index after a snapshot was not delivered.
    void abort_snapshot();

    /// Records an append of `count` entries, `bytes` in total, starting at next().
    void sent_entries(std::size_t count, std::size_t bytes);
    /// Allows another probe, because the follower has responded.
    void resume_probe() { probe_sent_ = false; }

    /// Records that the follower's log matches up to `index`. Returns false if that was known.
    bool acknowledged(Index index);
    /// Records that the follower rejected the append that follows index `rejected`; `hint` is the
    /// last index that may match. Returns false if the response is stale.
    bool rejected(Index rejected, Index hint);
    /// Restarts replication after `hint` for a learner that lost its log.
    void regress(Index hint);

    /// Counts one tick. Returns true once a snapshot has been in flight for `limit` ticks.
    bool snapshot_timed_out(std::uint32_t limit);

    bool recently_active = false;
    /// The latest read round that the peer has acknowledged in this term.
    std::uint64_t acked_round = 0;
    /// The commit index in the last append to the peer.
    Index sent_commit = 0;
    /// The entry of this term that added the peer. Responses below that index may come from an
    /// earlier incarnation with the same id, so they prove nothing.
    Index added_at = 0;
    /// The peer's current incarnation has reported in this term that it has finished joining.
    bool can_vote = false;
    /// Returns whether the match index is known to describe the peer's current incarnation.
    bool trusted() const { return match_ >= added_at; }

  private:
    Index match_ = 0;
    Index next_;
    ProgressState state_ = ProgressState::kProbe;
    bool probe_sent_ = false;
    Index pending_snapshot_ = 0;
    std::uint32_t snapshot_ticks_ = 0;
    Inflights inflights_;
};

}  // namespace qdrantd::raft
