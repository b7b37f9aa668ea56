// SPDX-License-Identifier: Apache-2.0
// The shards of collections as the API sees them: copies and their states, shard keys, transfers.
// Changes are proposed; the metadata decides. Thread safety: all methods. Ownership: borrows what
// Parts names, until the control executor has ended. Errors: texts of spec cluster.md §2.6.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>
#include <qdrantd/cluster/replicas/resync/file_transfer.hpp>
#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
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
        consensus::Transport* transport = nullptr;  // null in a process that stands alone
        /// Replies once the shards here of collection `uid`, then reachable peers, are as of `now`.
        std::function<void(std::uint64_t uid, const MetaSnapshotPtr& now, Deadline, Reply<bool>)>
            when_applied_on_peers;
        /// False: copies are neither added nor moved.
        bool transfers_enabled = false;
        /// Of requests that name none.
        meta::TransferMethod default_method = meta::TransferMethod::kSnapshot;
        /// How far the filling of the copy on `to` is, as known here; null: nothing is known.
        std::function<std::optional<TransferStage>(const GlobalShardId&, PeerId to)> stage_of = nullptr;
        /// The same of points that are copied to another shard.
        std::function<std::optional<TransferStage>(const GlobalShardId&, ShardId to)> points_stage_of =
            nullptr;
        PeerCalls* calls = nullptr;  // to other peers; null where there are none
        /// The last comparison of the copy here with the others; null: there are no others.
        std::function<std::optional<ScrubResult>(const GlobalShardId&)> scrub_result_of = nullptr;
        /// Asks copies what they have (ReplicaReportCollector); null: they cannot be asked.
        ReplicaReportCollector* reports = nullptr;
        bool resharding_enabled = true;  // false: refused, as the settings say
        /// Tries to fill a copy here of collection `uid` that failed; null: none ever do.
        std::function<std::uint64_t(std::uint64_t uid)> failed_transfers_of = nullptr;
    };
    explicit CollectionCluster(Dependencies parts) : deps_(std::move(parts)) {}
    ~CollectionCluster() { gate_->close(); }
    CollectionCluster(const CollectionCluster&) = delete;
    CollectionCluster& operator=(const CollectionCluster&) = delete;

    void info(const std::string& name, Deadline deadline, Reply<CollectionClusterInfo> reply) const;
    /// A reply to info() that adds digests of the copies here.
    [[nodiscard]] Reply<CollectionClusterInfo> with_digests(
        const std::string& name, Deadline deadline, Reply<CollectionClusterInfo> reply) const;
    /// info() with what every copy's own peer tells.
    void info_from_all_peers(const std::string& name, Deadline deadline,
                         Reply<CollectionClusterInfo> reply) const;
    /// What this peer tells of its own copies.
    void report_local_replicas(const CollectionIncarnation& life, Deadline deadline, Reply<ReplicaStatsReport> reply) const;
    void change(const std::string& name, CollectionClusterOperation operation, Deadline deadline,
                Reply<bool> reply);
    /// Sorted; nothing for a collection without custom sharding.
    void keys(const std::string& name,
              Reply<std::optional<std::vector<model::ShardKey>>> reply) const;

  private:
    struct ResolvedCollection {
        std::string name;  // no alias
        meta::CollectionPtr record;
        MetaSnapshotPtr now;
    };
    /// REQUIRES: what the copies here say of themselves is in `info`.
    void comment(const meta::CollectionRecord& record, CollectionClusterInfo& info) const;
    [[nodiscard]] Result<ResolvedCollection> find(const std::string& name) const;
    /// What the copies of the shard that the change is about told just now; nothing: not asked.
    using CollectedReports = std::optional<ReplicaReportMap>;
    /// Asks them where the change may lose what only silent or longer copies have.
    void collect_replica_reports(const std::string& name, const CollectionClusterOperation& operation,
                     Deadline deadline, UniqueFunction<void(CollectedReports)> then) const;
    [[nodiscard]] Result<meta::Change> plan(const ResolvedCollection& target,
                                            const CollectionClusterOperation& operation,
                                            const CollectedReports& heard) const;
    [[nodiscard]] Result<meta::Change> plan_create_shard_key(const ResolvedCollection& target,
                                                const CreateShardingKey& operation) const;
    [[nodiscard]] Result<meta::Change> plan_replicate_points(const ResolvedCollection& target,
                                                   const ReplicatePoints& operation) const;
    void propose(const std::string& name, const CollectionClusterOperation& operation,
                 const CollectedReports& heard, Deadline deadline, Reply<bool> reply);

    /// Looks again how far resharding is.
    void propose_later(const std::string& name, const CollectionClusterOperation& operation,
                       Deadline deadline, Reply<bool> reply);

    /// The comment of a stage that has no clock of its own; its time counts from its first
    /// sighting.
    [[nodiscard]] std::string timed_comment(const GlobalShardId& shard, PeerId to,
                                            std::string_view stage, TimePoint now) const;

    const Dependencies deps_;
    struct SeenStage {
        std::string_view name;
        TimePoint first, last;
    };
    mutable Guarded<std::map<std::pair<GlobalShardId, PeerId>, SeenStage>> seen_stages_;
    const std::shared_ptr<Gate> gate_ = std::make_shared<Gate>();  // of what waits
};

/// The name of §5.1 that shows what `copy` does. REQUIRES: it is not gone.
std::string_view replica_state_name(const meta::CollectionRecord& record,
                             const meta::ShardPlacement& placement,
                             const replication::ReplicaRecord& copy);

/// `comment` of a transfer from here or to here (§2.5); `points`: of the shard.
std::string transfer_comment(const TransferStage& stage, bool to_here, std::uint64_t points,
                             TimePoint now);

/// The stage of a shard transfer as far as the metadata shows it, in Qdrant's terms. `is_primary`:
/// this peer is the one that sends the data.
std::string_view transfer_stage(const meta::Transfer& transfer, const replication::ReplicaSet& set,
                                bool is_primary);

/// The peers that `transport` could not send to lately.
std::set<PeerId> unresponsive_peers(const meta::State& state, const consensus::Transport* transport);

}  // namespace qdrantd::cluster
