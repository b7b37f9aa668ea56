// SPDX-License-Identifier: Apache-2.0
#include "api/rest/handlers/monitoring/replica_info.hpp"

#include <algorithm>
#include <optional>

#include <qdrantd/base/concurrency/gather.hpp>

#include "api/rest/codec/collection/encode_collection.hpp"

namespace qdrantd::rest {

namespace {

using cluster::CollectionClusterInfo;
using cluster::ShardReplicaInfo;

struct ReplicaRef {
    const ShardReplicaInfo* info = nullptr;
    bool is_local = false;
};

/// Indexes the replicas by shard, and then by peer.
std::map<ShardId, std::map<PeerId, ReplicaRef>> by_shard(const CollectionClusterInfo& info) {
    std::map<ShardId, std::map<PeerId, ReplicaRef>> shards;
    for (const auto& replica : info.local)
        shards[replica.shard][replica.peer] = {&replica, true};
    for (const auto& replica : info.remote)
        shards[replica.shard][replica.peer] = {&replica, false};
    return shards;
}

void append_shard(JsonWriter& out, ShardId shard, const std::map<PeerId, ReplicaRef>& replicas) {
    out.begin_object({{"id", shard}, {"key", replicas.begin()->second.info->key}});
    out.key("replicas").begin_array();
    for (const auto& [peer, replica] : replicas) {
        out.begin_object({{"peer_id", peer}, {"state", replica.info->state}});
        if (const auto& stats = replica.info->stats) {
            out.members({{"status", stats->status},
                         {"total_optimized_points", stats->optimized},
                         {"vectors_size_bytes", stats->vector_bytes},
                         {"payloads_size_bytes", stats->payload_bytes},
                         {"num_points", stats->points},
                         {"num_vectors", stats->vectors}});
        } else if (replica.is_local) {
            out.member("num_points", replica.info->points);
        }
        out.end_object();
    }
    out.end_array();
    out.end_object();
}

}  // namespace

void fetch_all_replicas(cluster::CollectionService& collections, bool from_all_peers,
                        Deadline deadline, Reply<ReplicasByCollection> reply) {
    collections.list([&collections, from_all_peers, deadline,
                      reply = std::move(reply)](Result<std::vector<std::string>> names) mutable {
        if (!names.ok()) return reply(std::move(names).error());
        using MaybeInfo = std::optional<CollectionClusterInfo>;
        const auto requested_names = *names;
        auto gather = Gather<MaybeInfo>::make(
            requested_names.size(), [names = *std::move(names), reply = std::move(reply)](
                                        Result<std::vector<MaybeInfo>> infos) mutable {
                if (!infos.ok()) return reply(std::move(infos).error());
                ReplicasByCollection all;
                for (std::size_t i = 0; i < names.size(); ++i) {
                    if ((*infos)[i]) all.emplace(std::move(names[i]), *std::move((*infos)[i]));
                }
                reply(std::move(all));
            });
        std::size_t index = 0;
        for (const auto& name : requested_names) {
            auto on_info = [part =
                                gather->part(index++)](Result<CollectionClusterInfo> info) mutable {
                part(info.ok() ? MaybeInfo(*std::move(info)) : MaybeInfo());
            };
            if (from_all_peers) {
                collections.cluster_info_from_all_peers(name, deadline, std::move(on_info));
            } else {
                collections.cluster_info(name, false, deadline, std::move(on_info));
            }
        }
    });
}

void append_replicas(JsonWriter& out, const std::string& name, const CollectionClusterInfo& info) {
    out.begin_object({{"id", name}});
    out.key("shards").begin_array();
    for (const auto& [shard, replicas] : by_shard(info))
        append_shard(out, shard, replicas);
    out.end_array();
    append_shard_transfers(out.key("shard_transfers"), info);
    append_reshardings(out.key("reshardings"), info, true);
    out.end_object();
}

}  // namespace qdrantd::rest
