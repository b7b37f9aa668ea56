// SPDX-License-Identifier: Apache-2.0
// The copies of a collection on all peers, each asked for its own: telemetry of the cluster.
#include <set>

#include <qdrantd/base/concurrency/gather.hpp>

#include "cluster/sharding/collection_cluster.hpp"

namespace qdrantd::cluster {

namespace {

std::string_view status_of(const shard::ShardInfo& info) {
    if (!info.failure.empty()) return "red";
    return info.optimizing ? "yellow" : "green";
}

struct Asked {
    std::optional<ReplicaStats> numbers;
    std::vector<shard::CatchUpProgress> catching_up_replicas;
};

/// `names`: vectors of a whole point; how many lack some is not counted.
void ask_numbers(const std::shared_ptr<collection::ShardClient>& copy, std::size_t names,
                 Deadline deadline, Reply<Asked> reply) {
    copy->info({deadline}, [copy, names, deadline,
                            reply = std::move(reply)](Result<shard::ShardInfo> info) mutable {
        if (!info.ok()) return reply(Asked());
        ReplicaStats numbers;
        numbers.points = info->points;
        numbers.vectors = info->points * names;
        numbers.optimized = info->indexed_vectors;
        numbers.status = status_of(*info);
        copy->sizes({deadline}, [numbers, catching_up_replicas = std::move(info->catching_up_replicas), reply = std::move(reply)](
                                    const Result<model::StoredSizes>& sizes) mutable {
            if (sizes.ok()) {
                numbers.vector_bytes = sizes->vector_bytes;
                numbers.payload_bytes = sizes->payload_bytes;
            }
            reply(Asked{std::move(numbers), std::move(catching_up_replicas)});
        });
    });
}

}  // namespace

void CollectionCluster::report_local_replicas(const CollectionIncarnation& life, Deadline deadline,
                             Reply<ReplicaStatsReport> reply) const {
    const auto now = deps_.log->published();
    const auto target = deps_.registry->find(life.uid, life.incarnation);
    meta::CollectionPtr found;
    for (const auto& [name, record] : now->state.collections()) {
        if (record->uid == life.uid && record->incarnation == life.incarnation) found = record;
    }
    std::vector<ShardId> shards;
    std::size_t names = 0;
    if (target) {
        names = target->config()->params.vectors.by_name.size();
        const auto here = target->local_shards();
        shards.assign(here.begin(), here.end());
    }
    auto gather = Gather<Asked>::make(
        shards.size(),
        [this, found, shards, reply = std::move(reply)](Result<std::vector<Asked>> asked) mutable {
            if (!asked.ok()) return reply(std::move(asked).error());
            ReplicaStatsReport told;
            CollectionClusterInfo info;
            for (std::size_t i = 0; i < shards.size(); ++i) {
                auto& [numbers, catching_up_replicas] = (*asked)[i];
                auto& copy = info.local.emplace_back();
                copy.shard = shards[i];
                copy.catching_up_replicas = std::move(catching_up_replicas);
                if (!numbers) continue;
                copy.points = numbers->points;
                told.replicas.emplace_back(shards[i], *std::move(numbers));
            }
            if (found) {
                info.transfers = found->transfers;
                comment(*found, info);
            }
            for (std::size_t i = 0; i < info.comments.size(); ++i)
                told.comments.emplace_back(info.transfers[i].key, std::move(info.comments[i]));
            reply(std::move(told));
        });
    for (std::size_t i = 0; i < shards.size(); ++i) {
        if (const auto copy = target->here(shards[i])) {
            ask_numbers(copy, names, deadline, gather->part(i));
        } else {
            gather->part(i)(Asked());
        }
    }
}

void CollectionCluster::info_from_all_peers(const std::string& name, Deadline deadline,
                                        Reply<CollectionClusterInfo> reply) const {
    const auto found = find(name);
    if (!found.ok()) return reply(found.error());
    const CollectionIncarnation life{found->record->uid, found->record->incarnation};
    info(name, deadline,
         [this, life, deadline,
          reply = std::move(reply)](Result<CollectionClusterInfo> own) mutable {
             if (!own.ok()) return reply(std::move(own));
             own->comments.clear();  // told again with the others
             std::set<PeerId> asked{deps_.self};
             for (const auto& copy : own->remote)
                 asked.insert(copy.peer);
             const std::vector<PeerId> peers(asked.begin(), asked.end());
             auto gather = Gather<ReplicaStatsReport>::make(
                 peers.size(), [peers, info = *std::move(own), reply = std::move(reply)](
                                   Result<std::vector<ReplicaStatsReport>> all) mutable {
                     if (!all.ok()) return reply(std::move(all).error());
                     for (std::size_t i = 0; i < peers.size(); ++i)
                         merge_replica_stats(info, peers[i], (*all)[i]);
                     reply(std::move(info));
                 });
             std::size_t number = 0;
             for (const auto peer : peers) {
                 // One that does not answer is shown without numbers.
                 auto part = [part = gather->part(number++)](Result<ReplicaStatsReport> told) mutable {
                     part(told.ok() ? *std::move(told) : ReplicaStatsReport());
                 };
                 if (peer == deps_.self) {
                     report_local_replicas(life, deadline, std::move(part));
                 } else if (deps_.calls == nullptr) {
                     part(ReplicaStatsReport());
                 } else {
                     deps_.calls->call(
                         peer, CallKind::kReplicaStats, encode(life), deadline,
                         [part = std::move(part)](const Result<std::string>& answer) mutable {
                             part(answer.ok() ? decode_replica_stats_report(*answer)
                                              : Result<ReplicaStatsReport>(answer.error()));
                         });
                 }
             }
         });
}

}  // namespace qdrantd::cluster
