// SPDX-License-Identifier: Apache-2.0
// The failover controller, which runs on the Raft leader; see docs/internals/replication.md. It
// chooses the primary of each shard, removes unresponsive replicas from in-sync sets, screens the
// changes that replicas propose, starts the recovery of dead replicas, and grants serving leases.
// It is pure: time and all other inputs are arguments.
// How to use: create one per election and feed it heartbeats and proposals. Put the result of
// next() into a single Raft entry and report the outcome with on_applied() or outcome_unknown().
// Call grant() only after a read barrier that began after the lease request arrived.
// Thread safety: none.
// Units: times are on the leader's monotonic clock.
// Invariants: each shard has at most one pending change from this controller. The grantor holds
// every removal from before it is proposed until the replica set has moved on, or until the entry
// is known never to commit.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/cluster/replicas/failover/primary_balancer.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/replication/failover.hpp>

namespace qdrantd::cluster {

class FailoverController {
  public:
    struct Options {
        replication::FailoverLimits limits;
        /// How long a dead replica waits before it starts to catch up.
        Duration recovery_delay = std::chrono::seconds(1);
        /// A peer that reports after a gap of this length counts as having been absent.
        Duration absence_threshold = std::chrono::seconds(1);
        /// A replica is removed once its peer has refused connections for this long.
        Duration connection_refused_timeout = std::chrono::milliseconds(500);
        /// A catch-up is aborted once the replica has been unresponsive for this long.
        Duration catch_up_timeout = std::chrono::seconds(5);
        /// A replica whose log has not grown for this long gives up its transfer slot.
        Duration progress_window = std::chrono::seconds(5);
        /// A catch-up without progress is aborted after this time. The recovery delay then grows
        /// with each abort, until the replica is in sync.
        Duration stall_timeout = std::chrono::seconds(30);
        Duration recovery_delay_max = std::chrono::minutes(5);
        /// An in-sync replica becomes active once its index is as complete as those of the others.
        /// It also becomes active if its backlog has not shrunk for `indexing_stall_timeout`, or
        /// after `indexing_wait_max`, so that constant writes cannot keep a transfer open forever.
        Duration indexing_stall_timeout = std::chrono::seconds(30);
        Duration indexing_wait_max = std::chrono::minutes(15);
        /// A change whose outcome is unknown is proposed again after this time.
        Duration retry_after = std::chrono::seconds(5);
        /// A change whose outcome was never reported counts as unknown after this time.
        Duration outcome_timeout = std::chrono::seconds(15);
        std::size_t changes_max = 256;  // per Raft entry
        /// With `awaits_reports`, the leader waits this long for an unresponsive peer's report.
        Duration initial_report_timeout = std::chrono::seconds(3);
        /// Limits the concurrent catch-ups of one collection to and from a peer; 0 allows none.
        std::uint32_t incoming_max = 1;
        std::uint32_t outgoing_max = 1;
        /// A replica without free space may recover once after a restart if it lacks at most this
        /// many log entries.
        std::uint64_t full_replica_lag_max = 100;
        PrimaryBalancer::Options balance;
    };
    using IsConnectionRefused = std::function<bool(PeerId)>;

    /// Set `awaits_reports` if there may be degraded primaries that this leader does not know of.
    /// It then changes nothing and grants no lease until every in-sync replica has reported, is
    /// down or has timed out.
    FailoverController(TimePoint elected, Options options, bool awaits_reports = false)
        : awaiting_reports_(awaits_reports),
          options_(options),
          elected_(elected),
          last_tick_(elected),
          grantor_(elected, 0),
          balancer_(options.balance) {}

    /// Returns true if changes are likely to follow soon: the peer has restarted, was absent, or
    /// has begun to shut down.
    bool on_report(PeerId from, const PeerHeartbeat& report, const ReplicaSetTable& table,
                   TimePoint now);
    void on_proposals(const std::vector<ShardChange>& changes, const ReplicaSetTable& table);

    /// Returns the changes for the next entry, if any, and records them as pending.
    std::vector<ShardChange> next(const ReplicaSetTable& table,
                                  const IsConnectionRefused& connection_refused, TimePoint now);
    /// Reports that the entry with these changes was applied. `table` includes its effect.
    void on_applied(const std::vector<ShardChange>& changes, const ReplicaSetTable& table);
    /// Reports that it is unknown whether the entry has committed or will commit.
    void outcome_unknown(const std::vector<ShardChange>& changes);
    /// Returns the holds whose entries have an unknown outcome and keep a peer from its lease. Any
    /// entry proposed after this call follows those entries in the log, if they are in it at all,
    /// so call resolve_holds() once such an entry is applied.
    [[nodiscard]] std::vector<std::uint64_t> unresolved_holds() const;
    void resolve_holds(const std::vector<std::uint64_t>& numbers, const ReplicaSetTable& table);

    /// What is known about the replicas of one shard.
    [[nodiscard]] replication::PeerViews views_of(const GlobalShardId& shard,
                                                  const replication::ReplicaSet& set,
                                                  const IsConnectionRefused& connection_refused,
                                                  TimePoint now) const;

    /// Plans leadership transfers that spread the primaries evenly over the peers.
    std::vector<PrimaryMove> plan_rebalance(const ReplicaSetTable& table,
                                            const IsConnectionRefused& connection_refused,
                                            TimePoint now);

    /// `index` covers everything that was committed when the request arrived. It comes from a read
    /// barrier that began later, in this leader's term, which also proves that the first entry of
    /// the term is applied.
    std::optional<replication::LeaseGrant> grant(const replication::LeaseRequest& request,
                                                 std::uint64_t index, TimePoint now);

  private:
    struct PeerState {
        TimePoint last_heard;
        replication::ProcessStart start;  // 0 if no report has arrived since the election
        bool shutting_down = false;
        std::map<GlobalShardId, replication::ReplicaReport> reports;
        /// When the peer's full reports began to omit each of its in-sync replicas.
        std::map<GlobalShardId, TimePoint> absent;
        /// The replicas that this process has run without free space while they were not dead.
        std::set<GlobalShardId> ran_full;
    };
    struct PendingChange {
        replication::SetChange change;
        TimePoint proposed;
        bool unknown = false;
    };
    struct LeaseHold {
        GlobalShardId shard;
        replication::SetChange change;
        std::vector<PeerId> peers;
        std::uint64_t number = 0;  // distinguishes equal changes
        bool outcome_unknown = false;
    };
    /// The progress of a replica that is catching up.
    struct RecoveryProgress {
        OpSeq appended;
        TimePoint last_progress{};
        std::uint32_t aborted_count = 0;  // in a row
        bool catching_up = false;
    };
    /// The progress of an in-sync replica that is still building its index.
    struct IndexingProgress {
        TimePoint since;
        TimePoint last_progress;
        std::uint64_t unindexed_min = UINT64_MAX;
    };
    using ReplicaId = std::pair<GlobalShardId, PeerId>;
    /// The number of running transfers, by collection uid and peer.
    using Load = std::map<std::pair<std::uint64_t, PeerId>, std::uint32_t>;

    [[nodiscard]] bool all_members_reported(const ReplicaSetTable& table,
                                            const std::map<PeerId, bool>& refusing,
                                            TimePoint now) const;
    void record_degraded_primary(PeerId from, const ShardReport& report,
                                 const replication::ReplicaSet& set);
    void expire_degraded_primaries(const std::map<PeerId, bool>& refusing, TimePoint now);
    static void record_missing_replicas(PeerId peer, PeerState& peer_state,
                                        const ReplicaSetTable& table, TimePoint now);
    void compensate_own_pause(TimePoint now);
    [[nodiscard]] std::map<PeerId, bool> record_refused_connections(
        const ReplicaSetTable& table, const IsConnectionRefused& connection_refused, TimePoint now);
    void drop_obsolete_changes(const ReplicaSetTable& table);
    void mark_hold_unknown(const GlobalShardId& shard, const replication::SetChange& change);
    /// Ends the holds for which `is_over` is true: `table` includes their entries, or those entries
    /// will never commit.
    template <typename IsOver>
    void end_holds(const ReplicaSetTable& table, IsOver is_over);
    [[nodiscard]] bool primary_restarted(const GlobalShardId& shard,
                                         const replication::ReplicaSet& set) const;
    [[nodiscard]] std::optional<replication::SetChange> choose_change(
        const GlobalShardId& shard, const replication::ReplicaSet& set,
        const IsConnectionRefused& connection_refused, TimePoint now);
    [[nodiscard]] std::optional<replication::SetChange> choose_proposal(
        const GlobalShardId& shard, const replication::ReplicaSet& set,
        const replication::PeerViews& views);
    [[nodiscard]] std::optional<replication::SetChange> choose_activation(
        const GlobalShardId& shard, const replication::ReplicaSet& set,
        const replication::PeerViews& views, TimePoint now);
    [[nodiscard]] std::optional<replication::SetChange> choose_recovery(
        const GlobalShardId& shard, const replication::ReplicaSet& set,
        const replication::PeerViews& views, TimePoint now);
    /// The replica and the primary must have reported.
    [[nodiscard]] bool has_space_to_recover(const ReplicaId& name, PeerId primary,
                                            const replication::PeerViews& views) const;
    [[nodiscard]] bool has_transfer_slot(const GlobalShardId& shard, PeerId from, PeerId to) const;
    void count_transfers(const ReplicaSetTable& table, TimePoint now);
    /// Whether the replica's log grew, or a snapshot transfer was running, within that time.
    bool is_progressing(const ReplicaId& name, Duration within, TimePoint now) const;
    void update_recovery_progress(const ReplicaSetTable& table, TimePoint now);
    [[nodiscard]] Duration backoff_of(const ReplicaId& name) const;
    void begin_change(const GlobalShardId& shard, const replication::ReplicaSet& set,
                      replication::SetChange& change, TimePoint now);

    /// An in-sync replica that accepted writes without quorum. No lease is granted until it has
    /// been adopted as the primary.
    struct DegradedPrimary {
        PeerId peer;
        replication::SetVersion version;  // of the replica set that contains it
    };

    bool awaiting_reports_ = false;
    std::map<GlobalShardId, DegradedPrimary> degraded_primaries_;
    std::set<ReplicaId> recover_immediately_;  // of adopted shards; they skip the delay
    const Options options_;
    const TimePoint elected_;
    TimePoint last_tick_;
    replication::LeaseGrantor grantor_;
    std::map<PeerId, PeerState> peers_;
    std::map<GlobalShardId, std::vector<replication::SetChange>> proposals_;
    std::map<GlobalShardId, PendingChange> pending_changes_;
    std::vector<LeaseHold> holds_;
    std::uint64_t next_hold_ = 1;
    std::map<ReplicaId, TimePoint> dead_since_;
    std::map<PeerId, TimePoint> connection_refused_since_;
    std::map<ReplicaId, RecoveryProgress> recovery_progress_;
    std::map<ReplicaId, IndexingProgress> indexing_progress_;
    PrimaryBalancer balancer_;
    Load incoming_;
    Load outgoing_;
};

}  // namespace qdrantd::cluster
