// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include "api/rest/codec/collection/decode_cluster.hpp"
#include "api/rest/codec/collection/encode_collection.hpp"

namespace qdrantd::rest {

namespace {

void append_replica(JsonWriter& out, const cluster::ShardReplicaInfo& replica, bool is_local,
                    bool with_primary) {
    constexpr std::uint64_t kMicrosPerSecond = 1'000'000;
    out.begin_object({{"shard_id", replica.shard},
                      {"shard_key", replica.key},
                      {"points_count", only_if(is_local, replica.points)},
                      {"peer_id", only_if(!is_local, replica.peer)},
                      {"state", replica.state},
                      {"primary", only_if(with_primary, replica.primary)}});
    if (const auto& degraded = replica.degraded_primary) {
        out.member("stand_in", {{"peer_id", replica.peer},
                                {"since_unix_time", degraded->since.value / kMicrosPerSecond},
                                {"operations", degraded->operations}});
    }
    // Two replicas with the same `sequence` must have the same digest.
    if (const auto& digest = replica.digest) {
        out.member("digest",
                   {{"sequence", digest->applied},
                    {"points", digest->points},
                    {"sum", fmt::format("{:016x}{:016x}", digest->sum[0], digest->sum[1])}});
    }
    if (const auto& scrub = replica.last_scrub) {
        out.member("compared",
                   {{"sequence", scrub->at},
                    {"equal", scrub->equal},
                    {"unix_time", static_cast<std::uint64_t>(scrub->when) / kMicrosPerSecond}});
    }
    out.member("damage", unless_empty(replica.corruption));
    out.end_object();
}

}  // namespace

void append_shard_transfers(JsonWriter& out, const cluster::CollectionClusterInfo& info) {
    out.begin_array();
    for (std::size_t i = 0; i < info.transfers.size(); ++i) {
        const auto& transfer = info.transfers[i];
        out.value({{"shard_id", transfer.key.shard},
                   {"to_shard_id", transfer.key.to_shard},
                   {"from", transfer.key.from},
                   {"to", transfer.key.to},
                   {"sync", transfer.keep_source},
                   {"method", enum_name(kTransferMethodNames, transfer.method)},
                   {"comment", unless_empty(i < info.comments.size() ? info.comments[i] : "")}});
    }
    out.end_array();
}

void append_reshardings(JsonWriter& out, const cluster::CollectionClusterInfo& info,
                        bool with_stage) {
    using Stage = meta::ReshardingStage;
    out.begin_array();
    if (const auto& entry = info.resharding) {
        const auto* stage = entry->stage == Stage::kReadCommitted    ? "read_hash_ring_committed"
                            : entry->stage == Stage::kWriteCommitted ? "write_hash_ring_committed"
                                                                     : "migrating_points";
        out.value({{"direction", entry->up ? "up" : "down"},
                   {"shard_id", entry->shard},
                   {"peer_id", entry->peer},
                   {"shard_key", entry->key},
                   {"uuid", entry->uuid},
                   {"stage", only_if(with_stage, stage)}});
    }
    out.end_array();
}

void append_collection_cluster(JsonWriter& out, const cluster::CollectionClusterInfo& info,
                               bool with_primaries) {
    out.begin_object({{"peer_id", info.peer}, {"shard_count", info.shard_count}});
    for (const bool is_local : {true, false}) {
        out.key(is_local ? "local_shards" : "remote_shards").begin_array();
        for (const auto& replica : is_local ? info.local : info.remote)
            append_replica(out, replica, is_local, with_primaries);
        out.end_array();
    }
    append_shard_transfers(out.key("shard_transfers"), info);
    if (info.resharding) append_reshardings(out.key("resharding_operations"), info, false);
    out.end_object();
}

void append_shard_keys(JsonWriter& out, const std::optional<std::vector<model::ShardKey>>& keys) {
    if (!keys) return out.value({{"shard_keys", nullptr}});
    out.begin_list_object("shard_keys");
    for (const auto& key : *keys)
        out.value({{"key", key}});
    out.end_list_object();
}

}  // namespace qdrantd::rest
