// SPDX-License-Identifier: Apache-2.0
// Collects the statistics of a collection's replicas from all peers, for cluster telemetry.
#include <set>

#include <qdrantd/base/concurrency/gather.hpp>

#include "cluster/sharding/collection_cluster.hpp"

namespace qdrantd::cluster {

namespace {

std::string_view status_of(const shard::ShardInfo& info) {
    if (!info.failure.empty()) return "red";
    return info.optimizing ? "yellow" : "green";
}

struct LocalReplicaStats {
    std::optional<ReplicaStats> stats;
    std::vector<shard::CatchUpProgress> catching_up_replicas;
};

/// Estimates the number of vectors by assuming that every point has all `vector_names` of them.
void collect_stats(const std::shared_ptr<collection::ShardClient>& replica,
                   std::size_t vector_names, Deadline deadline, Reply<LocalReplicaStats> reply) {
    replica->info({deadline}, [replica, vector_names, deadline,
                               reply = std::move(reply)](Result<shard::ShardInfo> info) mutable {
        if (!info.ok()) return reply(LocalReplicaStats());
        ReplicaStats stats;
        stats.points = info->points;
        stats.vectors = info->points * vector_names;
        stats.optimized = info->indexed_vectors;
        stats.status = status_of(*info);
        replica->sizes(
            {deadline},
            [stats, catching_up_replicas = std::move(info->catching_up_replicas),
             reply = std::move(reply)](const Result<model::StoredSizes>& sizes) mutable {
                if (sizes.ok()) {
                    stats.vector_bytes = sizes->vector_bytes;
                    stats.payload_bytes = sizes->payload_bytes;
                }
                reply(LocalReplicaStats{std::move(stats), std::move(catching_up_replicas)});
            });
    });
}

}  // namespace

void CollectionCluster::report_local_replicas(const CollectionIncarnation& id, Deadline deadline,
                                              Reply<ReplicaStatsReport> reply) const {
    const auto metadata = deps_.log->published();
    const auto target = deps_.registry->find(id.uid, id.incarnation);
    meta::CollectionPtr current;
    for (const auto& [name, record] : metadata->state.collections()) {
        if (record->uid == id.uid && record->incarnation == id.incarnation) current = record;
    }
    std::vector<ShardId> shards;
    std::size_t vector_names = 0;
    if (target) {
        vector_names = target->config()->params.vectors.by_name.size();
        const auto local_ids = target->local_shards();
        shards.assign(local_ids.begin(), local_ids.end());
    }
    auto gather = Gather<LocalReplicaStats>::make(
        shards.size(), [this, current, shards, reply = std::move(reply)](
                           Result<std::vector<LocalReplicaStats>> collected) mutable {
            if (!collected.ok()) return reply(std::move(collected).error());
            ReplicaStatsReport report;
            CollectionClusterInfo info;
            for (std::size_t i = 0; i < shards.size(); ++i) {
                auto& [stats, catching_up_replicas] = (*collected)[i];
                auto& replica = info.local.emplace_back();
                replica.shard = shards[i];
                replica.catching_up_replicas = std::move(catching_up_replicas);
                if (!stats) continue;
                replica.points = stats->points;
                report.replicas.emplace_back(shards[i], *std::move(stats));
            }
            if (current) {
                info.transfers = current->transfers;
                add_transfer_comments(*current, info);
            }
            for (std::size_t i = 0; i < info.comments.size(); ++i)
                report.comments.emplace_back(info.transfers[i].key, std::move(info.comments[i]));
            reply(std::move(report));
        });
    for (std::size_t i = 0; i < shards.size(); ++i) {
        if (const auto replica = target->here(shards[i])) {
            collect_stats(replica, vector_names, deadline, gather->part(i));
        } else {
            gather->part(i)(LocalReplicaStats());
        }
    }
}

void CollectionCluster::info_from_all_peers(const std::string& name, Deadline deadline,
                                            Reply<CollectionClusterInfo> reply) const {
    const auto found = find(name);
    if (!found.ok()) return reply(found.error());
    const CollectionIncarnation id{found->record->uid, found->record->incarnation};
    info(name, deadline,
         [this, id, deadline,
          reply = std::move(reply)](Result<CollectionClusterInfo> local_info) mutable {
             if (!local_info.ok()) return reply(std::move(local_info));
             local_info->comments.clear();  // the reports below include them
             std::set<PeerId> peer_set{deps_.self};
             for (const auto& replica : local_info->remote)
                 peer_set.insert(replica.peer);
             const std::vector<PeerId> peers(peer_set.begin(), peer_set.end());
             auto gather = Gather<ReplicaStatsReport>::make(
                 peers.size(), [peers, info = *std::move(local_info), reply = std::move(reply)](
                                   Result<std::vector<ReplicaStatsReport>> reports) mutable {
                     if (!reports.ok()) return reply(std::move(reports).error());
                     for (std::size_t i = 0; i < peers.size(); ++i)
                         merge_replica_stats(info, peers[i], (*reports)[i]);
                     reply(std::move(info));
                 });
             std::size_t part_index = 0;
             for (const auto peer : peers) {
                 // The replicas of a peer that does not respond are listed without statistics.
                 auto part = [part = gather->part(part_index++)](
                                 Result<ReplicaStatsReport> report) mutable {
                     part(report.ok() ? *std::move(report) : ReplicaStatsReport());
                 };
                 if (peer == deps_.self) {
                     report_local_replicas(id, deadline, std::move(part));
                 } else if (deps_.calls == nullptr) {
                     part(ReplicaStatsReport());
                 } else {
                     deps_.calls->call(
                         peer, CallKind::kReplicaStats, encode(id), deadline,
                         [part = std::move(part)](const Result<std::string>& response) mutable {
                             part(response.ok() ? decode_replica_stats_report(*response)
                                                : Result<ReplicaStatsReport>(response.error()));
                         });
                 }
             }
         });
}

}  // namespace qdrantd::cluster
