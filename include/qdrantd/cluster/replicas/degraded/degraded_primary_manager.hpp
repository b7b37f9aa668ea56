// SPDX-License-Identifier: Apache-2.0
// Has copies here take writes alone while no majority of the cluster's peers is there
// (stand_in_rule.hpp): where a write waits that nobody can confirm, where a read needs what is
// logged and not confirmed, and where one did so before a restart. Finds out who is within reach,
// and where one of their copies serves. How to use: register_handlers() while the node is put together;
// tick() four times a second, on one thread; wanted() for each write that waits. Thread safety: all
// methods; none blocks. Ownership: borrows what Parts names; late answers find it by a weak
// pointer. Errors: none; why nobody takes writes is told by unavailable_reason(). Format:
// docs/formats/peer-wire.md. Source: docs/replication.md, writes without a majority.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/cluster/replicas/degraded/degraded_write_policy.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

/// A shard that one copy here serves alone.
struct DegradedShardInfo {
    std::string collection;
    ShardId shard;
    PeerId peer;
    std::int64_t since = 0;        // microseconds since the Unix epoch; 0: unknown
    std::uint64_t operations = 0;  // that may have one copy
};

class DegradedPrimaryManager : public std::enable_shared_from_this<DegradedPrimaryManager> {
  public:
    struct Dependencies {
        PeerId self;
        PeerCalls* calls = nullptr;
        const consensus::Consensus* consensus = nullptr;
        ReplicaDirectory* directory = nullptr;
        bool allowed = true;  // by the operator
    };
    static std::shared_ptr<DegradedPrimaryManager> make(const Dependencies& parts) {
        return std::shared_ptr<DegradedPrimaryManager>(new DegradedPrimaryManager(parts));
    }

    void register_handlers(CallTable& table);

    /// A write to the shard waits, and nobody has confirmed it for a moment; or a read of what the
    /// copy here has logged.
    void wanted(const GlobalShardId& shard);
    /// Why no copy takes writes alone; nothing while one does, or may yet.
    [[nodiscard]] std::optional<std::string> unavailable_reason(const GlobalShardId& shard) const;

    /// `leader_known`: a leader answered since the last turn. `cut_off`: see QuorumLossDetector.
    void tick(bool leader_known, bool cut_off);
    /// Nothing is done any more, also by answers that come late.
    void stop();

    /// Of this peer, now.
    [[nodiscard]] std::vector<DegradedShardInfo> states() const;

  private:
    struct PeerContact {
        TimePoint at{};
        bool request_pending = false;
        PeerId leader;  // whom it follows; 0: nobody
    };
    /// A shard for which somebody is to take writes.
    struct ShardState {
        TimePoint wanted{};  // last, by a write
        TimePoint started_at{};   // the last try
        std::string unavailable_reason;
        TimePoint evaluated_at{};  // last
    };

    explicit DegradedPrimaryManager(const Dependencies& parts) : deps_(parts) {}

    void probe_peers(const std::map<PeerId, std::string>& members, TimePoint now);
    [[nodiscard]] Reachability reachability(const std::map<PeerId, std::string>& members,
                                        TimePoint now) const;
    void check_local_replicas(TimePoint now);
    void follow_chosen_primaries(const Reachability& reachability);
    [[nodiscard]] DegradedWritePolicy policy_for(const GlobalShardId& shard) const;
    void remove_finished(TimePoint now);
    void count(const std::vector<DegradedShardInfo>& now);
    void evaluate(const GlobalShardId& shard, const Reachability& reachability, bool cut_off, TimePoint now);
    std::optional<std::string> start_locally(const GlobalShardId& shard,
                                          const replication::ReplicaSet& set);
    void request_remote_start(const GlobalShardId& shard, const replication::ReplicaSet& set, PeerId peer);

    const Dependencies deps_;
    std::uint64_t operations_ = 0;  // of the last turn
    mutable std::mutex mutex_;      // guards what follows
    bool stopped_ = false;
    std::map<PeerId, PeerContact> contacts_;
    std::map<GlobalShardId, ShardState> shards_;
    struct LocalPrimary {
        Epoch epoch;
        TimePoint started_at{};
    };
    std::map<GlobalShardId, LocalPrimary> local_primaries_;  // copies that serve alone
};

}  // namespace qdrantd::cluster
