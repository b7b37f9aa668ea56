// SPDX-License-Identifier: Apache-2.0
// A model of consensus, reduced to what replication depends on: one order of entries that peers
// apply at different times, a leader that needs a majority, entries of a deposed leader that may or
// may not commit, lease grants and the failover controller. Raft has its own simulation.
// Thread safety: none.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include <qdrantd/base/random.hpp>
#include <qdrantd/replication/failover.hpp>
#include <qdrantd/replication/serving_lease.hpp>

namespace qdrantd::replication::sim {

class Consensus {
  public:
    struct Environment {
        std::function<bool(PeerId)> running;
        std::function<bool(PeerId, PeerId)> linked;  // from, to
        std::function<TimePoint(PeerId)> clock;
        std::function<std::uint64_t(PeerId)> applied;
        std::function<void(const SetChange&, bool done)> committed;
        /// Returns whether the process is new or has had no lease for 3 s. A leader on such a peer
        /// first waits for all reports, because there may be a degraded primary. If unset, there
        /// never is one.
        std::function<bool(PeerId)> was_partitioned = {};
    };
    Consensus(std::vector<PeerId> peers, ReplicaSet first, Random& random, Environment environment);

    /// Runs the elections, commits and grants of one turn. `grant` sends a grant to a peer.
    void turn(std::uint64_t now, const std::function<void(PeerId, LeaseGrant)>& grant);
    /// The following inputs have reached the leader.
    void on_proposal(const SetChange& change, bool screened);
    /// An empty report means that the process is running but the shard is not open.
    void on_report(PeerId from, const std::optional<ReplicaReport>& report);
    void on_lease_request(const LeaseRequest& request, std::uint64_t now);
    void on_refused(PeerId peer, bool refused);
    void depose(std::uint64_t now);

    [[nodiscard]] std::uint64_t commit() const { return states_.size() - 1; }
    [[nodiscard]] const ReplicaSet& state(std::uint64_t index) const { return states_[index]; }
    [[nodiscard]] const ReplicaSet& newest() const { return states_.back(); }
    [[nodiscard]] PeerId leader() const { return leader_ ? leader_->peer : kNoPeer; }
    [[nodiscard]] bool majority() const { return leader_ && has_majority(leader_->peer); }
    /// Returns the change that the leader's controller would propose, given its applied state.
    [[nodiscard]] std::optional<SetChange> plan_now() const;

  private:
    struct View {
        PeerView view;
        TimePoint last_contact;
        std::optional<TimePoint> absent;
    };
    struct Leader {
        PeerId peer;
        LeaseGrantor grantor;
        std::uint64_t term_start_index = 0;  // The leader's first entry.
        std::map<PeerId, View> views;
        std::uint64_t awaits_reports_until = 0;  // A turn.
    };
    struct UncommittedEntry {
        SetChange change;
        std::uint64_t at = 0;  // The turn in which it commits, if the leader survives.
        std::vector<PeerId> removes;
    };
    struct PendingLease {
        LeaseRequest request;
        std::uint64_t at = 0;
    };
    [[nodiscard]] bool has_majority(PeerId peer) const;
    [[nodiscard]] PeerViews views() const;
    [[nodiscard]] bool awaits_reports() const;
    [[nodiscard]] bool grants() const;
    void append(SetChange change);
    void commit_one(const UncommittedEntry& entry);
    void elect(std::uint64_t now);

    std::vector<PeerId> peers_;
    std::vector<ReplicaSet> states_;  // By index; a void entry repeats the previous state.
    Random& random_;
    Environment environment_;
    std::optional<Leader> leader_;
    std::deque<UncommittedEntry> uncommitted_;
    std::deque<PendingLease> pending_leases_;
    std::uint64_t now_ = 0;
    std::uint64_t elect_at_ = 0;
    std::uint64_t lost_since_ = 0;
};

}  // namespace qdrantd::replication::sim
