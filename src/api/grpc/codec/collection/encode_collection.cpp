// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/redaction.hpp>
#include <qdrantd/model/config/config_checks.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/collection/collection_codec.hpp"
#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/codec/enum_mapping.hpp"

namespace qdrantd::grpc_api {

namespace {

constexpr EnumMapping<cluster::CollectionStatus, qdrant::CollectionStatus, 4> kStatuses{
    {{cluster::CollectionStatus::kGreen, qdrant::Green},
     {cluster::CollectionStatus::kYellow, qdrant::Yellow},
     {cluster::CollectionStatus::kGrey, qdrant::Grey},
     {cluster::CollectionStatus::kRed, qdrant::Red}}};

void encode_collection_params(const model::CollectionParams& params,
                              qdrant::CollectionParams& out) {
    encode(params.vectors, *out.mutable_vectors_config());
    if (!params.sparse_vectors.empty())
        encode(params.sparse_vectors, *out.mutable_sparse_vectors_config());
    if (params.custom_sharding) out.set_sharding_method(qdrant::ShardingMethod::Custom);
    out.set_shard_number(params.shard_number);
    out.set_replication_factor(params.replication_factor);
    out.set_write_consistency_factor(params.write_consistency_factor);
    if (params.read_fan_out_factor) out.set_read_fan_out_factor(*params.read_fan_out_factor);
    if (params.read_fan_out_delay_ms) out.set_read_fan_out_delay_ms(*params.read_fan_out_delay_ms);
    out.set_on_disk_payload(params.on_disk_payload);
    if (params.payload_memory) encode_memory_field(params.payload_memory, *out.mutable_payload());
    if (params.id_tracker_memory)
        encode_memory_field(params.id_tracker_memory, *out.mutable_id_tracker());
}

Status encode_config(const model::CollectionConfig& config, qdrant::CollectionConfig& out) {
    encode_collection_params(config.params, *out.mutable_params());
    model::HnswConfigDiff hnsw{config.hnsw.m, config.hnsw.ef_construct,
                               config.hnsw.full_scan_threshold, config.hnsw.max_indexing_threads,
                               config.hnsw.on_disk};
    hnsw.memory = config.hnsw.memory;
    hnsw.payload_m = config.hnsw.payload_m;
    hnsw.inline_storage = config.hnsw.inline_storage;
    encode(hnsw, *out.mutable_hnsw_config());
    encode(config.optimizers, *out.mutable_optimizer_config());
    auto& wal = *out.mutable_wal_config();
    wal.set_wal_capacity_mb(config.wal.wal_capacity_mb);
    wal.set_wal_segments_ahead(config.wal.wal_segments_ahead);
    wal.set_wal_retain_closed(config.wal.wal_retain_closed);
    if (config.quantization) encode(*config.quantization, *out.mutable_quantization_config());
    if (!config.strict_mode_json.empty())
        QD_TRY(encode_strict_mode(config.strict_mode_json, *out.mutable_strict_mode_config()));
    return encode_payload(config.metadata_json, *out.mutable_metadata());
}

}  // namespace

Status encode(const cluster::CollectionInfo& info, qdrant::CollectionInfo& out) {
    out.set_status(to_proto(kStatuses, info.status));
    out.mutable_optimizer_status()->set_ok(info.optimizer_error.empty());
    out.mutable_optimizer_status()->set_error(redact_paths(info.optimizer_error));
    for (const auto& warning : info.warnings)
        out.add_warnings()->set_message(warning);
    for (auto& warning : model::config_warnings(info.config))
        out.add_warnings()->set_message(std::move(warning));
    out.set_indexed_vectors_count(info.indexed_vectors_count);
    out.set_points_count(info.points_count);
    out.set_segments_count(info.segments_count);
    out.mutable_update_queue()->set_length(info.update_queue_length);
    if (info.deferred_points)
        out.mutable_update_queue()->set_deferred_points(*info.deferred_points);
    for (const auto& [path, field] : info.payload_schema) {
        auto& schema = (*out.mutable_payload_schema())[path.to_string()];
        encode(field.schema, schema);
        schema.set_points(field.points);
    }
    if (const auto& created = info.config.created_at) {
        constexpr std::int64_t kSecond = 1'000'000;
        out.mutable_created_at()->set_seconds(*created / kSecond);
        out.mutable_created_at()->set_nanos(static_cast<std::int32_t>(*created % kSecond * 1000));
    }
    return encode_config(info.config, *out.mutable_config());
}

}  // namespace qdrantd::grpc_api
