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

struct Copy {
    const ShardReplicaInfo* info = nullptr;
    bool here = false;
};

/// By shard, then by peer.
std::map<ShardId, std::map<PeerId, Copy>> by_shard(const CollectionClusterInfo& info) {
    std::map<ShardId, std::map<PeerId, Copy>> shards;
    for (const auto& copy : info.local)
        shards[copy.shard][copy.peer] = {&copy, true};
    for (const auto& copy : info.remote)
        shards[copy.shard][copy.peer] = {&copy, false};
    return shards;
}

void append_numbers(std::string& out, const cluster::ReplicaStats& stats) {
    out += R"(,"status":)";
    append_json_string(out, stats.status);
    out += fmt::format(R"(,"total_optimized_points":{},"vectors_size_bytes":{},)"
                       R"("payloads_size_bytes":{},"num_points":{},"num_vectors":{})",
                       stats.optimized, stats.vector_bytes, stats.payload_bytes,
                       stats.points, stats.vectors);
}

void append_shard(std::string& out, ShardId shard, const std::map<PeerId, Copy>& replicas) {
    out += fmt::format(R"({{"id":{})", shard.value);
    if (const auto& key = replicas.begin()->second.info->key) {
        out += R"(,"key":)";
        append_shard_key(out, *key);
    }
    out += R"(,"replicas":[)";
    std::string_view comma;
    for (const auto& [peer, copy] : replicas) {
        out += fmt::format(R"({}{{"peer_id":{},"state":"{}")", comma, peer.value, copy.info->state);
        if (const auto& stats = copy.info->stats) {
            append_numbers(out, *stats);
        } else if (copy.here) {
            out += fmt::format(R"(,"num_points":{})", copy.info->points);
        }
        out.push_back('}');
        comma = ",";
    }
    out += "]}";
}

}  // namespace

void fetch_all_replicas(cluster::CollectionService& collections, bool everywhere, Deadline deadline,
                       Reply<ReplicasByCollection> reply) {
    collections.list([&collections, everywhere, deadline,
                      reply = std::move(reply)](Result<std::vector<std::string>> names) mutable {
        if (!names.ok()) return reply(std::move(names).error());
        using One = std::optional<CollectionClusterInfo>;
        const auto asked = *names;
        auto gather =
            Gather<One>::make(asked.size(), [names = *std::move(names), reply = std::move(reply)](
                                                Result<std::vector<One>> found) mutable {
                if (!found.ok()) return reply(std::move(found).error());
                ReplicasByCollection all;
                for (std::size_t i = 0; i < names.size(); ++i) {
                    if ((*found)[i]) all.emplace(std::move(names[i]), *std::move((*found)[i]));
                }
                reply(std::move(all));
            });
        std::size_t number = 0;
        for (const auto& name : asked) {
            auto one = [part = gather->part(number++)](Result<CollectionClusterInfo> info) mutable {
                part(info.ok() ? One(*std::move(info)) : One());
            };
            if (everywhere) {
                collections.cluster_info_from_all_peers(name, deadline, std::move(one));
            } else {
                collections.cluster_info(name, false, deadline, std::move(one));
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
