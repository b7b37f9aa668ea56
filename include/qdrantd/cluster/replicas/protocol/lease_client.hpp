// SPDX-License-Identifier: Apache-2.0
// What a peer owes the leader and gets for it: which reports of its shards are to be sent, and the
// serving lease. How to use: make_request() every kLeaseRenewalInterval, with what all shards here report; send the
// standing; hand the grant to on_grant(), or say on_report_lost() when no answer came; may_serve() before a
// read is answered. Thread safety: all methods. Ownership: values. Errors: none. Units: times of
// the own monotonic clock. Invariants: reports of one standing are bounded; every shard is told at
// least every kFullReportInterval while there are at most kReportsMax. Source: docs/replication.md.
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

    /// What to send now to the leader of `term`. `applied`: consensus index applied here.
    PeerHeartbeat make_request(const std::vector<ShardReport>& shards, std::uint64_t term,
                     std::uint64_t applied, TimePoint now);
    void on_grant(const replication::LeaseGrant& grant, TimePoint now);
    /// From now on every standing says that the process is about to end.
    void begin_shutdown();
    /// The last standing may not have come to the leader.
    void on_report_lost();

    /// `applied`: consensus index up to which the copies here know their sets.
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
    GlobalShardId next_{};  // where the next part of too many reports begins
};

}  // namespace qdrantd::cluster
