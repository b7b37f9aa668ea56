// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_segment.hpp"

#include <algorithm>
#include <set>

#include <qdrantd/model/config/collection_config_json.hpp>

#include "api/rest/codec/collection/encode_collection.hpp"

namespace qdrantd::rest {

namespace {

/// Counts the slots without this vector: deleted versions, and points that never had it.
std::uint64_t deleted_vectors(const shard::ShardInfo& info, const model::VectorCounts& counts) {
    return info.slots - std::min(info.slots, counts.present);
}

void append_segment_info(JsonWriter& out, const cluster::ShardOptimizationInfo& shard,
                         const cluster::CollectionInfo& collection) {
    const auto& info = shard.info;
    model::VectorCounts sum;
    std::uint64_t deleted = 0;
    for (const auto& [name, counts] : info.vectors) {
        sum += counts;
        deleted += deleted_vectors(info, counts);
    }
    out.begin_object({{"uuid", shard.id.to_string()},
                      {"segment_type", sum.indexed > 0 ? "indexed" : "plain"},
                      {"num_vectors", sum.present},
                      {"num_points", info.points},
                      {"num_deferred_points",
                       only_if(collection.deferred_points.has_value(), info.deferred_points)},
                      {"num_indexed_vectors", sum.indexed},
                      {"num_deleted_vectors", deleted},
                      {"vectors_size_bytes", info.vector_bytes},
                      {"payloads_size_bytes", info.payload_bytes},
                      {"ram_usage_bytes", info.memory_bytes},
                      {"disk_usage_bytes", info.disk_bytes},
                      {"is_appendable", true}});
    out.key("index_schema").begin_object();
    for (const auto& [path, field] : collection.payload_schema) {
        const auto points = info.indexed_payloads.find(path);
        if (points == info.indexed_payloads.end()) continue;  // the index is not built yet
        append_field(out.key(path.to_string()), {field.schema, points->second});
    }
    out.end_object();
    out.key("vector_data").begin_object();
    for (const auto& [name, counts] : info.vectors) {
        out.member(name, {{"num_vectors", counts.present},
                          {"num_indexed_vectors", counts.indexed},
                          {"num_deleted_vectors", deleted_vectors(info, counts)}});
    }
    out.end_object();
    out.end_object();
}

}  // namespace

void append_segment(JsonWriter& out, const cluster::ShardOptimizationInfo& shard,
                    const cluster::CollectionInfo& collection) {
    std::set<std::string> indexed;
    for (const auto& [name, counts] : shard.info.vectors) {
        if (counts.indexed > 0) indexed.insert(name);
    }
    out.begin_object();
    append_segment_info(out.key("info"), shard, collection);
    out.member("config", RawJson{model::segment_config_api_json(collection.config, indexed)});
    // Searches are counted only per server, and payload index statistics are not collected.
    out.members(
        {{"vector_index_searches", RawJson{"[]"}}, {"payload_field_indices", RawJson{"[]"}}});
    out.end_object();
}

}  // namespace qdrantd::rest
