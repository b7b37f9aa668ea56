// SPDX-License-Identifier: Apache-2.0
// Client for a replicated shard; see docs/internals/replication.md.
// Writes go to the primary under one operation id and are retried across failovers until their
// deadline. Reads go to the local replica if it can prove that it has every acknowledged write, and
// otherwise to a replica that can, the primary first; during a failover they wait. Only a peer that
// is partitioned from the majority serves stale reads, and only if its log has no uncommitted tail.
// Thread safety: all methods.
// Ownership: in-flight requests share the Dependencies, until Dependencies::in_flight is closed.
// Errors: those of the replicas; kUnavailable if no primary accepts a write, if no replica is
// provably current and the caller forbids stale reads, or on shutdown.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/cluster/routing/in_flight_requests.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::cluster {

class ReplicaRouter final : public collection::ShardClient {
  public:
    struct Dependencies {
        PeerId self;
        ShardId shard;
        /// Returns the replica set from the locally applied metadata, never null.
        std::function<std::shared_ptr<const replication::ReplicaSet>()> set;
        /// Returns the client for a peer's replica, or null if there is none. Must not block.
        std::function<std::shared_ptr<collection::ShardClient>(PeerId)> replica_on;
        std::function<bool(PeerId)> connection_refused;  // the peer's process is down
        /// Whether the peer ignores heartbeats; see PeerCalls.
        std::function<bool(PeerId)> unresponsive = [](PeerId) { return false; };
        std::function<OperationId()> next_id;
        /// Whether this peer knows of a Raft leader that has a quorum.
        std::function<bool()> majority;
        /// Whether this peer has been without a serving lease for so long that it serves stale
        /// reads.
        std::function<bool()> is_partitioned;
        /// Called when a write has stayed uncommitted for a while, or when a read waits for the
        /// local uncommitted tail. Without quorum, a replica may then become degraded primary, and
        /// `set` names it from then on.
        std::function<void()> on_commit_stalled = [] {};
        /// Explains why there is no degraded primary. Returns nullopt while there is one or may yet
        /// be one, and an empty string if the reason is unknown.
        std::function<std::optional<std::string>()> why_no_degraded_primary = [] {
            return std::string();
        };
        /// Whether the local replica has appended entries that it cannot serve yet, although they
        /// may have been acknowledged.
        std::function<bool()> has_uncommitted_tail = [] { return false; };
        /// Whether the replica on that peer was reported as corrupt and closed.
        std::function<bool(PeerId)> is_corrupt = [](PeerId) { return false; };
        Executor* retries = nullptr;  // runs the retries
        /// Everything above is used only under a pass from this object, which must be closed before
        /// the rest is destroyed. If it is null, the router creates one.
        std::shared_ptr<InFlightRequests> in_flight;
        Duration write_check_interval = std::chrono::milliseconds(250);
        /// A remote read that is outstanding for this long is also sent to another replica.
        Duration read_hedge_delay = std::chrono::seconds(1);
        /// How long a read waits for a provably current replica. It must exceed the failover time.
        Duration read_retry_timeout = std::chrono::seconds(30);
        Duration read_backoff_max = std::chrono::milliseconds(200);
        Duration no_quorum_timeout = std::chrono::seconds(10);
        /// How much longer than `no_quorum_timeout` a write waits for a degraded primary.
        Duration degraded_primary_timeout = std::chrono::seconds(6);
        /// Within this time, a replica with free disk space becomes primary, if there is one.
        Duration disk_full_failover_timeout = std::chrono::seconds(5);
        /// A report of corruption is renewed within this time, unless the replica was repaired.
        Duration corruption_report_interval = std::chrono::seconds(4);
        /// Within this time, replicas that delay commits are removed from the in-sync set.
        Duration lagging_replica_timeout = std::chrono::seconds(10);
    };
    explicit ReplicaRouter(Dependencies deps);

    /// Fails if every in-sync replica is on a peer that is down or unresponsive.
    [[nodiscard]] Status usable() const override;
    void update(model::WriteBatch batch, collection::WriteOptions options,
                Reply<model::UpdateResult> reply) override;
    void read(collection::SharedRequest request, collection::ReadOptions options,
              Reply<collection::ShardResponse> reply) override;
    /// Waits for every in-sync replica except those whose peer is down, which build the index when
    /// they return. Fails with kTimeout if a replica does not respond.
    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Deadline deadline, Reply<OpSeq> reply) override;

    /// The state that requests share: the dependencies, and what recent attempts revealed about
    /// peers.
    struct Shared {
        explicit Shared(Dependencies dependencies) : deps(std::move(dependencies)) {}
        const Dependencies deps;
        [[nodiscard]] Gate::Pass enter() const { return deps.in_flight->enter(); }
        // Peers that are tried last until the given time.
        Guarded<std::map<PeerId, TimePoint>> suspects;
        std::atomic<std::uint32_t> redirected_reads{0};  // in flight; see redirect_to_primary()
        /// When the primary of an epoch first and last rejected a write for exceeding its quota.
        struct OverQuota {
            Epoch epoch;
            TimePoint since;
            TimePoint last;
        };
        Guarded<OverQuota> over_quota;
    };

  private:
    const std::shared_ptr<Shared> shared_;
};

/// Whether calling `peer` is pointless. A peer that refused the last connection does not count,
/// because it may have restarted since.
bool is_unresponsive(const ReplicaRouter::Dependencies& deps, PeerId peer);
/// Whether `peer` is known to be down or unresponsive.
bool is_unreachable(const ReplicaRouter::Dependencies& deps, PeerId peer);
/// Returns an error that names the in-sync replicas if all of them are unreachable, and otherwise
/// nullopt. Failover is impossible in that state; one of them has to return.
std::optional<Error> all_unreachable_error(const ReplicaRouter::Dependencies& deps);
/// Qdrant's error for a shard that has lost its last replica.
Error no_active_replica(const ReplicaRouter::Dependencies& deps);

}  // namespace qdrantd::cluster
