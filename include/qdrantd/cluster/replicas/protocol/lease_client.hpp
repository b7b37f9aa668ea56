// SPDX-License-Identifier: Apache-2.0
// A peer's side of the heartbeat exchange with the Raft leader: it chooses the shard reports to
// send and holds the serving lease; see docs/internals/replication.md.
// How to use: every kLeaseRenewalInterval, send the result of make_request() for all local shards.
// Pass the grant to on_grant(), or call on_report_lost() if no response arrived. Check may_serve()
// before serving a read.
// Thread safety: all methods.
// Units: times are on the local monotonic clock.
// Invariants: a heartbeat has at most kReportsMax reports. As long as there are no more shards than
// that, each one is reported at least every kFullReportInterval.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <vector>

#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/replication/serving_lease.hpp>

namespace qdrantd::cluster {

class LeaseClient {
  public:
    static constexpr std::size_t kReportsMax = 2000;
    static constexpr Duration kFullReportInterval = std::chrono::seconds(2);

    LeaseClient(PeerId self, replication::ProcessStart start) : self_(self), start_(start) {}

    /// Builds the next heartbeat for the leader of `term`. `applied` is the locally applied Raft
    /// index.
    PeerHeartbeat make_request(const std::vector<ShardReport>& shards, std::uint64_t term,
                               std::uint64_t applied, TimePoint now);
    void on_grant(const replication::LeaseGrant& grant, TimePoint now);
    /// Makes every further heartbeat announce that the process is shutting down.
    void begin_shutdown();
    /// Reports that the last heartbeat may not have reached the leader.
    void on_report_lost();

    /// `applied` is the Raft index up to which the local replicas know their replica sets.
    [[nodiscard]] bool may_serve(std::uint64_t applied, TimePoint now) const;
    /// Counts the grants that arrived when no lease was running. Two equal readings prove that the
    /// peer was not without a lease in between, provided that it has one at the second reading.
    [[nodiscard]] std::uint64_t lapses() const { return lapses_.load(); }

  private:
    const PeerId self_;
    const replication::ProcessStart start_;
    mutable std::mutex mutex_;
    replication::LeaseHolder holder_;
    std::atomic<std::uint64_t> lapses_ = 0;
    std::map<GlobalShardId, replication::ReplicaReport> last_sent_;
    std::uint64_t term_ = 0;
    bool full_report_due_ = true;
    bool shutting_down_ = false;
    TimePoint last_full_report_{};
    GlobalShardId next_{};  // where the next batch starts if there are too many reports
};

}  // namespace qdrantd::cluster
