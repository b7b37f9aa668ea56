// SPDX-License-Identifier: Apache-2.0
// Makes local replicas degraded primaries while the cluster has no quorum, by the rules of
// degraded_write_policy.hpp. That happens when a write cannot commit, when a read needs an
// uncommitted tail, or when the replica was degraded primary before a restart. The manager also
// probes which peers are reachable and routes to a degraded primary on one of them. See
// docs/internals/replication.md and docs/formats/peer-wire.md.
// How to use: register_handlers() during start-up, tick() four times a second on one thread, and
// on_stalled() for each stalled write.
// Thread safety: all methods; none blocks.
// Ownership: borrows the Dependencies; late responses hold it weakly.
// Errors: none; unavailable_reason() explains why a shard has no degraded primary.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/replicas/degraded/degraded_write_policy.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class DegradedPrimaryManager : public std::enable_shared_from_this<DegradedPrimaryManager> {
  public:
    struct Dependencies {
        PeerId self;
        PeerCalls* calls = nullptr;
        const consensus::Consensus* consensus = nullptr;
        ReplicaDirectory* directory = nullptr;
        bool allowed = true;  // by the operator
    };
    static std::shared_ptr<DegradedPrimaryManager> make(const Dependencies& dependencies) {
        return std::shared_ptr<DegradedPrimaryManager>(new DegradedPrimaryManager(dependencies));
    }

    void register_handlers(CallTable& table);

    /// Reports that a write to the shard has stayed uncommitted for a while, or that a read needs
    /// the local uncommitted tail.
    void on_stalled(const GlobalShardId& shard);
    /// Explains why the shard has no degraded primary; nullopt while it has one or may yet get one.
    [[nodiscard]] std::optional<std::string> unavailable_reason(const GlobalShardId& shard) const;

    /// `leader_known` says whether a leader has responded since the last tick. `partitioned` comes
    /// from QuorumLossDetector.
    void tick(bool leader_known, bool partitioned);
    /// Stops all activity, including the handling of late responses.
    void stop();

  private:
    struct PeerContact {
        TimePoint at{};
        bool request_pending = false;
        PeerId leader;  // the leader that the peer follows; 0 if none
    };
    /// A shard that needs a degraded primary.
    struct ShardState {
        TimePoint stalled_at{};  // the last request for one
        TimePoint started_at{};  // the last attempt to start one
        std::string unavailable_reason;
        TimePoint evaluated_at{};
    };

    explicit DegradedPrimaryManager(const Dependencies& dependencies) : deps_(dependencies) {}

    void probe_peers(const std::map<PeerId, std::string>& members, TimePoint now);
    [[nodiscard]] Reachability reachability(const std::map<PeerId, std::string>& members,
                                            TimePoint now) const;
    void check_local_replicas(TimePoint now);
    void follow_chosen_primaries(const Reachability& reachability);
    [[nodiscard]] DegradedWritePolicy policy_for(const GlobalShardId& shard) const;
    /// Forgets the local degraded primaries that have ended, and updates the metrics.
    void review_local_primaries(TimePoint now);
    void evaluate(const GlobalShardId& shard, const Reachability& reachability, bool partitioned,
                  TimePoint now);
    std::optional<std::string> start_locally(const GlobalShardId& shard,
                                             const replication::ReplicaSet& set,
                                             const Reachability& reachability);
    void request_remote_start(const GlobalShardId& shard, const replication::ReplicaSet& set,
                              PeerId peer);

    const Dependencies deps_;
    std::uint64_t operations_ = 0;  // as of the last tick
    mutable std::mutex mutex_;      // guards the rest
    bool stopped_ = false;
    std::map<PeerId, PeerContact> contacts_;
    std::map<GlobalShardId, ShardState> shards_;
    struct LocalPrimary {
        Epoch epoch;
        TimePoint started_at{};
    };
    std::map<GlobalShardId, LocalPrimary> local_primaries_;
};

}  // namespace qdrantd::cluster
