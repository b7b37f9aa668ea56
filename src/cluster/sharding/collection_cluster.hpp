// SPDX-License-Identifier: Apache-2.0
// The shards of collections as the API presents them: replicas and their states, shard keys and
// transfers. Changes are proposed here and decided by the metadata state machine.
// Thread safety: all methods.
// Ownership: borrows the dependencies until the control executor has stopped.
// Errors: the same texts as Qdrant's.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>
#include <qdrantd/cluster/replicas/resync/file_transfer.hpp>
#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/consensus/transport.hpp>

#include "cluster/catalog/control_strand.hpp"
#include "cluster/sharding/replica_stats_report.hpp"

namespace qdrantd::cluster {

class CollectionCluster {
  public:
    using MetaSnapshotPtr = std::shared_ptr<const consensus::MetaSnapshot>;
    struct Dependencies {
        PeerId self;
        consensus::MetaLog* log = nullptr;
        const CollectionRegistry* registry = nullptr;
        ControlStrand* strand = nullptr;
        consensus::Transport* transport = nullptr;  // null in standalone mode
        /// Replies once the local shards of collection `uid`, and then the reachable peers, reflect
        /// `metadata`.
        std::function<void(std::uint64_t uid, const MetaSnapshotPtr& metadata, Deadline,
                           Reply<bool>)>
            when_applied_on_peers;
        /// If false, replicas are neither added nor moved.
        bool transfers_enabled = false;
        /// For requests that name no method.
        meta::TransferMethod default_method = meta::TransferMethod::kSnapshot;
        /// Returns the locally known progress of the transfer to peer `to`. May be null.
        std::function<std::optional<TransferStage>(const GlobalShardId&, PeerId to)> stage_of =
            nullptr;
        /// Like `stage_of`, for a point migration to another shard.
        std::function<std::optional<TransferStage>(const GlobalShardId&, ShardId to)>
            points_stage_of = nullptr;
        PeerCalls* calls = nullptr;  // null if there are no other peers
        /// Returns the last anti-entropy check of the local replica. Null without replication.
        std::function<std::optional<ScrubResult>(const GlobalShardId&)> scrub_result_of = nullptr;
        /// Queries the log positions of replicas. May be null.
        ReplicaReportCollector* reports = nullptr;
        bool resharding_enabled = true;  // if false, resharding requests are rejected
        /// Counts the failed transfers to local replicas of collection `uid`. May be null.
        std::function<std::uint64_t(std::uint64_t uid)> failed_transfers_of = nullptr;
    };
    explicit CollectionCluster(Dependencies deps) : deps_(std::move(deps)) {}
    ~CollectionCluster() { gate_->close(); }
    CollectionCluster(const CollectionCluster&) = delete;
    CollectionCluster& operator=(const CollectionCluster&) = delete;

    void info(const std::string& name, Deadline deadline, Reply<CollectionClusterInfo> reply) const;
    /// Wraps a reply for info() so that it adds the digests of the local replicas.
    [[nodiscard]] Reply<CollectionClusterInfo> with_digests(
        const std::string& name, Deadline deadline, Reply<CollectionClusterInfo> reply) const;
    /// Like info(), with the statistics that each replica's peer reports.
    void info_from_all_peers(const std::string& name, Deadline deadline,
                             Reply<CollectionClusterInfo> reply) const;
    /// Replies with this peer's report on its own replicas.
    void report_local_replicas(const CollectionIncarnation& id, Deadline deadline,
                               Reply<ReplicaStatsReport> reply) const;
    void change(const std::string& name, CollectionClusterOperation operation, Deadline deadline,
                Reply<bool> reply);
    /// Replies with the sorted keys, or nullopt for a collection without custom sharding.
    void keys(const std::string& name,
              Reply<std::optional<std::vector<model::ShardKey>>> reply) const;

  private:
    struct ResolvedCollection {
        std::string name;  // never an alias
        meta::CollectionPtr record;
        MetaSnapshotPtr metadata;
    };
    /// Fills in the transfer comments.
    /// REQUIRES: `info` has the statistics of the local replicas.
    void add_transfer_comments(const meta::CollectionRecord& record,
                               CollectionClusterInfo& info) const;
    [[nodiscard]] Result<ResolvedCollection> find(const std::string& name) const;
    /// Fresh reports from the replicas of the affected shard; nullopt if none were requested.
    using CollectedReports = std::optional<ReplicaReportMap>;
    /// Queries the replicas if the change could lose writes that only an unresponsive replica, or
    /// one with a longer log, has.
    void collect_replica_reports(const std::string& name,
                                 const CollectionClusterOperation& operation, Deadline deadline,
                                 UniqueFunction<void(CollectedReports)> on_collected) const;
    [[nodiscard]] Result<meta::Change> plan(const ResolvedCollection& target,
                                            const CollectionClusterOperation& operation,
                                            const CollectedReports& reports_by_peer) const;
    [[nodiscard]] Result<meta::Change> plan_create_shard_key(
        const ResolvedCollection& target, const CreateShardingKey& operation) const;
    [[nodiscard]] Result<meta::Change> plan_replicate_points(
        const ResolvedCollection& target, const ReplicatePoints& operation) const;
    void propose(const std::string& name, const CollectionClusterOperation& operation,
                 const CollectedReports& reports_by_peer, Deadline deadline, Reply<bool> reply);

    /// Calls propose() again after a pause, to poll the progress of resharding.
    void propose_later(const std::string& name, const CollectionClusterOperation& operation,
                       Deadline deadline, Reply<bool> reply);

    /// Returns the comment for a stage without a start time, which is timed from when it was first
    /// observed.
    [[nodiscard]] std::string timed_comment(const GlobalShardId& shard, PeerId to,
                                            std::string_view stage, TimePoint now) const;

    const Dependencies deps_;
    struct SeenStage {
        std::string_view name;
        TimePoint first, last;
    };
    mutable Guarded<std::map<std::pair<GlobalShardId, PeerId>, SeenStage>> seen_stages_;
    const std::shared_ptr<Gate> gate_ = std::make_shared<Gate>();  // guards pending timers
};

/// Returns Qdrant's name for the state of `replica`.
/// REQUIRES: it has not been dropped.
std::string_view replica_state_name(const meta::CollectionRecord& record,
                                    const meta::ShardPlacement& placement,
                                    const replication::ReplicaRecord& replica);

/// Returns the `comment` of a transfer from or to this peer. `points` is the size of the shard.
std::string transfer_comment(const TransferStage& stage, bool incoming, std::uint64_t points,
                             TimePoint metadata);

/// Returns the stage of a shard transfer as far as the metadata shows it, in Qdrant's terms.
/// `is_primary` is true if this peer sends the data.
std::string_view transfer_stage(const meta::Transfer& transfer, const replication::ReplicaSet& set,
                                bool is_primary);

/// Restarts a WAL delta transfer of `shard` to peer `to` with `method`, because the replica turned
/// out to need a full resync.
void switch_transfer_method(consensus::MetaLog& log, const GlobalShardId& shard, PeerId to,
                            meta::TransferMethod method);

/// Returns the peers to which `transport` has recently failed to send.
std::set<PeerId> unresponsive_peers(const meta::State& state,
                                    const consensus::Transport* transport);

}  // namespace qdrantd::cluster
