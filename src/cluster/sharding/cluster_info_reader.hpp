// SPDX-License-Identifier: Apache-2.0
// Reports the shards of a collection as the API presents them: the replicas with their states and
// statistics, and the progress of transfers.
// Thread safety: all methods.
// Ownership: borrows its arguments, and must outlive the requests.
// Errors: kNotFound with Qdrant's text.
#pragma once

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/replicas/resync/resync_manager.hpp>
#include <qdrantd/cluster/services/cluster_context.hpp>

#include "cluster/sharding/replica_stats_report.hpp"

namespace qdrantd::cluster {

class ReplicationSubsystem;

class ClusterInfoReader {
  public:
    /// `replication` is null if shards have no replicas on other peers.
    ClusterInfoReader(const ClusterContext& cluster, const CollectionRegistry& registry,
                      ReplicationSubsystem* replication)
        : cluster_(cluster), registry_(registry), replication_(replication) {}

    void register_handlers(CallTable& table);

    /// With `digests`, scans the local replicas, so that a client can compare them with others.
    void read(const std::string& name, bool digests, const Deadline& deadline,
              Reply<CollectionClusterInfo> reply);
    /// Like read(), with the statistics that each replica's peer reports.
    void read_from_all_peers(const std::string& name, const Deadline& deadline,
                             Reply<CollectionClusterInfo> reply);

  private:
    void add_digests(const meta::CollectionRecord& record, const collection::Collection& local,
                     CollectionClusterInfo info, const Deadline& deadline,
                     Reply<CollectionClusterInfo> reply) const;
    /// Replies with this peer's report on its own replicas. Never fails.
    void report_local_replicas(const CollectionIncarnation& id, const Deadline& deadline,
                               Reply<ReplicaStatsReport> reply);
    /// REQUIRES: `info` has the statistics of the local replicas.
    void add_transfer_comments(const meta::CollectionRecord& record, CollectionClusterInfo& info);
    /// Returns the comment for a stage without a start time, which is timed from when it was first
    /// observed.
    std::string timed_comment(const GlobalShardId& shard, PeerId to, std::string_view stage,
                              TimePoint now);

    const ClusterContext cluster_;
    const CollectionRegistry& registry_;
    ReplicationSubsystem* const replication_;
    struct SeenStage {
        std::string_view name;
        TimePoint first, last;
    };
    Guarded<std::map<std::pair<GlobalShardId, PeerId>, SeenStage>> seen_stages_;
};

/// Returns Qdrant's name for the state of `replica`.
/// REQUIRES: it has not been dropped.
std::string_view replica_state_name(const meta::CollectionRecord& record,
                                    const meta::ShardPlacement& placement,
                                    const replication::ReplicaRecord& replica);

/// Returns the `comment` of a transfer from or to this peer. `points` is the size of the shard.
std::string transfer_comment(const TransferStage& stage, bool incoming, std::uint64_t points,
                             TimePoint now);

/// Returns the stage of a shard transfer as far as the metadata shows it, in Qdrant's terms.
/// `is_primary` is true if this peer sends the data.
std::string_view transfer_stage(const meta::Transfer& transfer, const replication::ReplicaSet& set,
                                bool is_primary);

}  // namespace qdrantd::cluster
