// SPDX-License-Identifier: Apache-2.0
// Consensus, reduced to what the protocol rests on: one order of entries that peers apply at
// different times, a leader that needs a majority, entries of a lost leader that may or may not
// come, grants of leases after a round, and the controller. Raft itself has its own simulation.
// Thread safety: none.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include <qdrantd/base/random.hpp>
#include <qdrantd/replication/serving_lease.hpp>
#include <qdrantd/replication/failover.hpp>

namespace qdrantd::replication::sim {

class Consensus {
  public:
    struct Environment {
        std::function<bool(PeerId)> running;
        std::function<bool(PeerId, PeerId)> linked;  // from, to
        std::function<TimePoint(PeerId)> clock;
        std::function<std::uint64_t(PeerId)> applied;
        std::function<void(const SetChange&, bool done)> committed;
        /// Whether the process is new, or had no lease for 3 s. A leader on such a peer hears all
        /// others first: a copy may have stood in. Not set: nobody stands in.
        std::function<bool(PeerId)> was_partitioned = {};
    };
    Consensus(std::vector<PeerId> peers, ReplicaSet first, Random& random, Environment around);

    /// Elections, commits and grants of one turn. `grant` sends an answer to a peer.
    void turn(std::uint64_t now, const std::function<void(PeerId, LeaseGrant)>& grant);
    /// Something reached the leader.
    void on_proposal(const SetChange& change, bool screened);
    /// Without a report: the process is there, its shard is not.
    void on_report(PeerId from, const std::optional<ReplicaReport>& report);
    void on_lease_request(const LeaseRequest& request, std::uint64_t now);
    void on_refused(PeerId peer, bool refused);
    void depose(std::uint64_t now);

    [[nodiscard]] std::uint64_t commit() const { return states_.size() - 1; }
    [[nodiscard]] const ReplicaSet& state(std::uint64_t index) const { return states_[index]; }
    [[nodiscard]] const ReplicaSet& newest() const { return states_.back(); }
    [[nodiscard]] PeerId leader() const { return leader_ ? leader_->peer : kNoPeer; }
    [[nodiscard]] bool majority() const { return leader_ && has_majority(leader_->peer); }
    /// What the leader's controller would do now, by what it has applied.
    [[nodiscard]] std::optional<SetChange> plan_now() const;

  private:
    struct View {
        PeerView view;
        TimePoint heard;
        std::optional<TimePoint> absent;
    };
    struct Leader {
        PeerId peer;
        LeaseGrantor grantor;
        std::uint64_t own_index = 0;  // its first entry
        std::map<PeerId, View> views;
        std::uint64_t awaits_reports_until = 0;  // turn
    };
    struct UncommittedEntry {
        SetChange change;
        std::uint64_t at = 0;  // turn of its commit, if the leader lasts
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
    std::vector<ReplicaSet> states_;  // by index; an entry that changes nothing repeats the state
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
