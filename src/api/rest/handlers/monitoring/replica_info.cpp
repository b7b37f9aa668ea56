// SPDX-License-Identifier: Apache-2.0
#include "api/rest/handlers/monitoring/replica_info.hpp"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include <qdrantd/base/concurrency/gather.hpp>

#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/json/json_text.hpp"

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

void append_replica_stats(std::string& out, const cluster::ReplicaStats& stats) {
    out += R"(,"status":)";
    append_json_string(out, stats.status);
    out += fmt::format(R"(,"total_optimized_points":{},"vectors_size_bytes":{},)"
                       R"("payloads_size_bytes":{},"num_points":{},"num_vectors":{})",
                       stats.optimized, stats.vector_bytes, stats.payload_bytes, stats.points,
                       stats.vectors);
}

void append_shard(std::string& out, ShardId shard, const std::map<PeerId, ReplicaRef>& replicas) {
    out += fmt::format(R"({{"id":{})", shard.value);
    if (const auto& key = replicas.begin()->second.info->key) {
        out += R"(,"key":)";
        append_shard_key(out, *key);
    }
    out += R"(,"replicas":[)";
    std::string_view comma;
    for (const auto& [peer, replica] : replicas) {
        out +=
            fmt::format(R"({}{{"peer_id":{},"state":"{}")", comma, peer.value, replica.info->state);
        if (const auto& stats = replica.info->stats) {
            append_replica_stats(out, *stats);
        } else if (replica.is_local) {
            out += fmt::format(R"(,"num_points":{})", replica.info->points);
        }
        out.push_back('}');
        comma = ",";
    }
    out += "]}";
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

void append_replicas(std::string& out, const std::string& name, const CollectionClusterInfo& info) {
    out += R"({"id":)";
    append_json_string(out, name);
    out += R"(,"shards":[)";
    std::string_view comma;
    for (const auto& [shard, replicas] : by_shard(info)) {
        out += comma;
        append_shard(out, shard, replicas);
        comma = ",";
    }
    out += R"(],"shard_transfers":)";
    append_shard_transfers(out, info);
    out += R"(,"reshardings":)";
    append_reshardings(out, info, true);
    out.push_back('}');
}

}  // namespace qdrantd::rest
