// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_segment.hpp"

#include <algorithm>
#include <set>

#include <qdrantd/model/config/collection_config_json.hpp>

#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/codec/monitoring/telemetry_object.hpp"

namespace qdrantd::rest {

namespace {

/// Counts the slots without this vector: deleted versions, and points that never had it.
std::uint64_t deleted_vectors(const shard::ShardInfo& info, const model::VectorCounts& counts) {
    return info.slots - std::min(info.slots, counts.present);
}

void append_vector_data(std::string& out, const shard::ShardInfo& info) {
    TelemetryObject names(out);
    for (const auto& [name, counts] : info.vectors) {
        TelemetryObject object(names.field(name));
        object.number("num_vectors", counts.present);
        object.number("num_indexed_vectors", counts.indexed);
        object.number("num_deleted_vectors", deleted_vectors(info, counts));
        object.end();
    }
    names.end();
}

void append_index_schema(std::string& out, const shard::ShardInfo& info,
                         const cluster::CollectionInfo& collection) {
    TelemetryObject fields(out);
    for (const auto& [path, field] : collection.payload_schema) {
        const auto points = info.indexed_payloads.find(path);
        if (points == info.indexed_payloads.end()) continue;  // the index is not built yet
        append_field(fields.field(path.to_string()), {field.schema, points->second});
    }
    fields.end();
}

void append_segment_info(std::string& out, const cluster::ShardOptimizationInfo& shard,
                         const cluster::CollectionInfo& collection) {
    const auto& info = shard.info;
    model::VectorCounts sum;
    std::uint64_t deleted = 0;
    for (const auto& [name, counts] : info.vectors) {
        sum += counts;
        deleted += deleted_vectors(info, counts);
    }
    TelemetryObject object(out);
    object.text("uuid", shard.id.to_string());
    object.text("segment_type", sum.indexed > 0 ? "indexed" : "plain");
    object.number("num_vectors", sum.present);
    object.number("num_points", info.points);
    if (collection.deferred_points) object.number("num_deferred_points", info.deferred_points);
    object.number("num_indexed_vectors", sum.indexed);
    object.number("num_deleted_vectors", deleted);
    object.number("vectors_size_bytes", info.vector_bytes);
    object.number("payloads_size_bytes", info.payload_bytes);
    object.number("ram_usage_bytes", info.memory_bytes);
    object.number("disk_usage_bytes", info.disk_bytes);
    object.flag("is_appendable", true);
    append_index_schema(object.field("index_schema"), info, collection);
    append_vector_data(object.field("vector_data"), info);
    object.end();
}

}  // namespace

void append_segment(std::string& out, const cluster::ShardOptimizationInfo& shard,
                    const cluster::CollectionInfo& collection) {
    std::set<std::string> indexed;
    for (const auto& [name, counts] : shard.info.vectors) {
        if (counts.indexed > 0) indexed.insert(name);
    }
    TelemetryObject object(out);
    append_segment_info(object.field("info"), shard, collection);
    object.field("config") += model::segment_config_api_json(collection.config, indexed);
    // Searches are counted only per server, and payload index statistics are not collected.
    object.field("vector_index_searches") += "[]";
    object.field("payload_field_indices") += "[]";
    object.end();
}

}  // namespace qdrantd::rest
