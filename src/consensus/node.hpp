// SPDX-License-Identifier: Apache-2.0
// One peer's consensus as a step function: process_ready() performs the work that follows from the
// inputs, in the order that raft/ready.hpp requires. A Node has no thread, clock or entropy of its
// own, so tests can drive several of them deterministically.
//
// After create(), call set_time(), tick() and the other inputs, then process_ready(); inputs that
// precede one process_ready() share its sync. If process_ready() fails or removed() is true, call
// fail_all() and destroy the node. After a failure, call DurableMeta::reopen() and create a new
// one.
// Thread safety: none.
// Ownership: everything in NodeDependencies must outlive the node.
// Errors: process_ready() returns the store's errors, and kFormat for an entry that it cannot
// apply.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include <qdrantd/consensus/consensus.hpp>
#include <qdrantd/raft/raw_node.hpp>

#include "consensus/applier.hpp"
#include "consensus/durable_meta.hpp"
#include "consensus/event_log.hpp"
#include "consensus/membership_job.hpp"
#include "consensus/meta_snapshot_cell.hpp"
#include "consensus/proposals.hpp"

namespace qdrantd::consensus {

struct NodeDependencies {
    DurableMeta& store;
    Transport& transport;
    MetaObserver& observer;
    MetaSnapshotCell& published;
};

class Node {
  public:
    /// `seed` must differ at each start. REQUIRES: the store has Raft state.
    static Result<std::unique_ptr<Node>> create(NodeDependencies deps,
                                                const ConsensusOptions& options,
                                                std::uint64_t seed);

    void set_time(TimePoint now) { now_ = now; }
    void tick();
    void receive(const raft::Message& message);
    void report_unreachable(PeerId peer);
    void report_reachable(PeerId peer);
    void report_peer_down(PeerId peer);

    void propose(meta::Change change, Deadline deadline, Reply<bool> reply);
    void barrier(Deadline deadline, Reply<std::uint64_t> reply);
    void wait_applied(raft::Index index, Deadline deadline, Reply<std::uint64_t> reply);
    void admit(JoinRequest request, Deadline deadline, Reply<JoinResult> reply);
    void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply);
    void announce(std::string uri, Deadline deadline, Reply<bool> reply);
    void step_down(Deadline deadline, Reply<bool> reply);
    void request_snapshot();

    Status process_ready();
    void fail_all(const Error& error);

    /// Returns whether this peer has applied its own removal.
    [[nodiscard]] bool removed() const { return removed_; }
    /// Returns whether a Ready was processed since the last call.
    bool take_progress() { return std::exchange(progress_, false); }
    void describe(ConsensusStatus& status) const;
    [[nodiscard]] raft::NodeStatus raft_status() const { return raft_->status(); }

  private:
    struct ReadWaiter {
        Deadline deadline;
        std::int64_t seconds = 0;
        Reply<std::uint64_t> reply;
    };
    struct AppliedWaiter {
        raft::Index index = 0;
        ReadWaiter waiter;
    };
    struct StepDown {
        Deadline deadline;
        Reply<bool> reply;
    };

    Node(NodeDependencies deps, const ConsensusOptions& options, std::uint64_t seed);

    // node.cpp
    void start_work();
    void request_read_indexes();
    Status process_one_ready();
    Status apply_all(const raft::Ready& ready, AppliedBatch& batch) const;
    Status write(const raft::Ready& ready, const AppliedBatch& batch);
    void publish(const raft::Ready& ready, AppliedBatch batch);
    [[nodiscard]] bool is_own_removal_known() const;
    void handle_read_states(const raft::Ready& ready);
    void handle_soft_state(const raft::SoftState& soft);
    void notify_applied_waiters();
    Status compact();
    void send_all(std::vector<raft::Message> messages);
    void handle_snapshot_request(const raft::Message& message);
    template <typename Waiters>
    void expire(Waiters& waiters);

    // node_membership.cpp
    void run_jobs();
    /// Returns true once the job has replied.
    bool run(MembershipJob& job);
    bool run_admission(MembershipJob& job);
    bool run_removal(MembershipJob& job);
    bool clear_address(MembershipJob& job, bool& must_wait);
    /// Returns true if this call proposed the change.
    bool change_membership(MembershipJob& job, const raft::ConfChange& change);
    void expire_jobs();
    void promote_learner();
    void record_removed_peers(const AppliedBatch& batch);
    [[nodiscard]] std::uint64_t rejoin_allowed_at(PeerId peer) const;
    void set_addresses();

    [[nodiscard]] const meta::State& state() const { return deps_.store.state(); }
    [[nodiscard]] const raft::ConfState& members() const { return deps_.store.membership().conf; }
    [[nodiscard]] bool exceeds_limit(std::size_t count) const {
        return count >= options_.proposals_max;
    }

    const NodeDependencies deps_;
    const ConsensusOptions options_;
    const PeerId self_;
    EventLog events_;
    std::unique_ptr<raft::RawNode> raft_;
    TimePoint now_{};
    std::uint64_t ticks_ = 0;
    raft::SoftState soft_;
    bool removed_ = false;
    bool progress_ = false;

    Proposals proposals_;
    std::vector<ReadWaiter> unsent_reads_;
    bool retry_reads_ = true;
    std::map<raft::ReadId, std::vector<ReadWaiter>> pending_reads_;
    std::vector<AppliedWaiter> applied_waiters_;
    std::vector<StepDown> step_downs_;
    std::set<PeerId> down_peers_;  // Peers whose ports refuse connections.

    std::vector<std::shared_ptr<MembershipJob>> jobs_;
    bool jobs_due_ = false;
    /// The tick at which each member's removal was applied here, and the tick since which that
    /// record is complete.
    std::map<PeerId, std::uint64_t> removed_at_;
    std::uint64_t history_since_ = 0;
    /// Removed peers stay known to the transport for a while, so that they learn of their removal.
    std::map<PeerId, std::pair<std::string, std::uint64_t>> departing_;
    std::map<PeerId, std::string> addresses_;
    std::map<PeerId, std::uint64_t> snapshot_requests_;
};

}  // namespace qdrantd::consensus
