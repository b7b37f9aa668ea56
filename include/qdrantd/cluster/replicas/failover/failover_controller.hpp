// SPDX-License-Identifier: Apache-2.0
// The controller on the consensus leader: who reigns over each shard, which silent copies leave,
// which proposals of copies go into the log, which dead copies begin to catch up, and the serving
// leases. Pure: time and inputs are handed in.
// How to use: make one at each election; feed it reports and proposals; put what next() gives into
// ONE entry and tell on_applied() its outcome; answer requests for leases with grant(), after a
// barrier that began when the request had come. Thread safety: none. Ownership: values.
// Errors: none. Units: times of the leader's monotonic clock. Invariants: a shard has at most one
// change of unknown outcome from here; every removal is held in the grantor from before it is
// proposed until its set has moved, or it is known that the entry never comes. Source:
// docs/replication.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <qdrantd/cluster/replicas/failover/primary_balancer.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/replication/failover.hpp>

namespace qdrantd::cluster {

class FailoverController {
  public:
    struct Options {
        replication::FailoverLimits limits;
        /// A dead copy rests so long before it catches up.
        Duration recovery_delay = std::chrono::seconds(1);
        /// Who is heard again after so long was away.
        Duration absence_threshold = std::chrono::seconds(1);
        /// A copy whose peer refuses connections so long leaves; its process is gone.
        Duration connection_refused_timeout = std::chrono::milliseconds(500);
        /// A catching up whose copy is silent so long is given up.
        Duration catch_up_timeout = std::chrono::seconds(5);
        /// A copy that catches up and whose log does not grow so long leaves room for others.
        Duration progress_window = std::chrono::seconds(5);
        /// It is given up after this time, and rests longer each time until it is in sync.
        Duration stall_timeout = std::chrono::seconds(30);
        Duration recovery_delay_max = std::chrono::minutes(5);
        /// A copy that has everything is active once its index is as complete as those of the
        /// others; at the latest when what is missing did not shrink for the one time, or after the
        /// other, so that constant writes cannot keep a transfer open for ever.
        Duration indexing_stall_timeout = std::chrono::seconds(30);
        Duration indexing_wait_max = std::chrono::minutes(15);
        /// A change whose outcome is unknown is proposed again after this time.
        Duration retry_after = std::chrono::seconds(5);
        /// A change of which nobody told the outcome counts as unknown after this time.
        Duration outcome_timeout = std::chrono::seconds(15);
        std::size_t changes_max = 256;  // of one entry
        /// A leader that hears the others first waits so long for one that is silent.
        Duration initial_report_timeout = std::chrono::seconds(3);
        /// Copies of one collection that catch up at one time, to a peer and from one. 0: never.
        std::uint32_t incoming_max = 1;
        std::uint32_t outgoing_max = 1;
        /// A replica without free space may recover once after a restart if it lacks at most this
        /// many log entries.
        std::uint64_t full_replica_lag_max = 100;
        PrimaryBalancer::Options balance;
    };
    using IsConnectionRefused = std::function<bool(PeerId)>;

    /// `awaits_reports`: copies may have taken writes alone of which this leader has yet to hear.
    /// Until the members of all sets have reported, or are away, nothing is changed and no lease
    /// granted.
    FailoverController(TimePoint elected, Options options, bool awaits_reports = false)
        : awaiting_reports_(awaits_reports),
          options_(options),
          elected_(elected),
          last_tick_(elected),
          grantor_(elected, 0),
          balance_(options.balance) {}

    /// Whether more is to be expected of the peer soon: its process is new, was silent, or is about
    /// to end.
    bool on_report(PeerId from, const PeerHeartbeat& report, const ReplicaSetTable& table, TimePoint now);
    void on_proposals(const std::vector<ShardChange>& changes, const ReplicaSetTable& table);

    /// The changes of the next entry; empty when there is nothing to do. They are open from now on.
    std::vector<ShardChange> next(const ReplicaSetTable& table, const IsConnectionRefused& connection_refused, TimePoint now);
    /// The entry of these changes was applied, by `table` at the latest.
    void on_applied(const std::vector<ShardChange>& changes, const ReplicaSetTable& table);
    /// It is not known whether it was, or will be.
    void outcome_unknown(const std::vector<ShardChange>& changes);
    /// Entries in doubt that keep a peer from its lease. One that is proposed from now on, whatever
    /// it holds, follows them in the log if they are there at all: tell resolve_holds() once it is
    /// applied.
    [[nodiscard]] std::vector<std::uint64_t> unresolved_holds() const;
    void resolve_holds(const std::vector<std::uint64_t>& numbers, const ReplicaSetTable& table);

    /// Shards whose reigning copies are to hand over, so that each peer has its share of the work.
    std::vector<PrimaryMove> plan_rebalance(const ReplicaSetTable& table, const IsConnectionRefused& connection_refused, TimePoint now);

    /// `index` covers everything committed when the request came; the barrier that found it began
    /// after that, in this leader's term, and so proves that the term's first entry is applied.
    std::optional<replication::LeaseGrant> grant(const replication::LeaseRequest& request,
                                                 std::uint64_t index, TimePoint now);

  private:
    struct PeerState {
        TimePoint heard;
        replication::ProcessStart start;  // 0: not heard since the election
        bool shutting_down = false;
        std::map<GlobalShardId, replication::ReplicaReport> reports;
        /// Since when whole reports leave out a copy that the sets name.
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
        std::uint64_t number = 0;  // tells equal changes apart
        bool outcome_unknown = false;
    };
    /// Of a copy that catches up.
    struct RecoveryProgress {
        OpSeq appended;
        TimePoint moved{};
        std::uint32_t aborted_count = 0;  // in a row
        bool catching_up = false;
    };
    /// Of a copy in the set whose index catches up.
    struct IndexingProgress {
        TimePoint since;
        TimePoint last_progress;
        std::uint64_t unindexed_min = UINT64_MAX;
    };
    using ReplicaId = std::pair<GlobalShardId, PeerId>;
    /// Transfers under way of one collection, at one peer.
    using Load = std::map<std::pair<std::uint64_t, PeerId>, std::uint32_t>;

    [[nodiscard]] bool all_members_reported(const ReplicaSetTable& table, const std::map<PeerId, bool>& refusing,
                                 TimePoint now) const;
    void record_degraded_primary(PeerId from, const ShardReport& report, const replication::ReplicaSet& set);
    void expire_degraded_primaries(const std::map<PeerId, bool>& refusing, TimePoint now);
    static void record_missing_replicas(PeerId peer, PeerState& seen, const ReplicaSetTable& table, TimePoint now);
    void compensate_own_pause(TimePoint now);
    [[nodiscard]] std::map<PeerId, bool> record_refused_connections(const ReplicaSetTable& table,
                                                       const IsConnectionRefused& connection_refused, TimePoint now);
    void drop_obsolete_changes(const ReplicaSetTable& table);
    void release(const std::vector<ShardChange>& changes, const ReplicaSetTable& table);
    void fenced(const GlobalShardId& shard, const replication::SetChange& change);
    /// Ends the holds that `is_over`: their entries are applied by `table`, or never will be.
    template <typename IsOver>
    void end_holds(const ReplicaSetTable& table, IsOver is_over);
    [[nodiscard]] replication::PeerViews views_of(const GlobalShardId& shard,
                                                  const replication::ReplicaSet& set,
                                                  const IsConnectionRefused& connection_refused, TimePoint now) const;
    [[nodiscard]] bool primary_restarted(const GlobalShardId& shard,
                                        const replication::ReplicaSet& set) const;
    [[nodiscard]] std::optional<replication::SetChange> change_for(
        const GlobalShardId& shard, const replication::ReplicaSet& set, const IsConnectionRefused& connection_refused,
        TimePoint now);
    [[nodiscard]] std::optional<replication::SetChange> proposed_for(
        const GlobalShardId& shard, const replication::ReplicaSet& set,
        const replication::PeerViews& views);
    [[nodiscard]] std::optional<replication::SetChange> activation_for(
        const GlobalShardId& shard, const replication::ReplicaSet& set,
        const replication::PeerViews& views, TimePoint now);
    [[nodiscard]] std::optional<replication::SetChange> recovery_for(
        const GlobalShardId& shard, const replication::ReplicaSet& set,
        const replication::PeerViews& views, TimePoint now);
    /// REQUIRES: the replica and the primary have reported.
    [[nodiscard]] bool has_space_to_recover(const ReplicaId& name, PeerId primary,
                                            const replication::PeerViews& views) const;
    [[nodiscard]] bool has_transfer_slot(const GlobalShardId& shard, PeerId from, PeerId to) const;
    void count_transfers(const ReplicaSetTable& table, TimePoint now);
    /// Whether its log grew, or a whole state came to it, within that time.
    bool is_progressing(const ReplicaId& name, Duration within, TimePoint now) const;
    void update_recovery_progress(const ReplicaSetTable& table, TimePoint now);
    [[nodiscard]] Duration backoff_of(const ReplicaId& name) const;
    void open(const GlobalShardId& shard, const replication::ReplicaSet& set,
              replication::SetChange& change, TimePoint now);

    /// A member that took writes alone; nobody has a lease until it is adopted.
    struct DegradedPrimary {
        PeerId peer;
        replication::SetVersion version;  // of the set that has it
    };

    bool awaiting_reports_ = false;
    std::map<GlobalShardId, DegradedPrimary> degraded_primaries_;
    std::set<ReplicaId> recover_immediately_;  // of adopted shards: they catch up at once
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
    PrimaryBalancer balance_;
    Load incoming_;
    Load outgoing_;
};

}  // namespace qdrantd::cluster
