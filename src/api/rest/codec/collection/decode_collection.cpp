// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/collection/decode_collection.hpp"

#include <qdrantd/model/config/effective_config.hpp>

#include "api/rest/codec/collection/decode_config.hpp"
#include "api/rest/codec/collection/decode_vector_config.hpp"
#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

namespace {

Status decode_wal(const JsonValue* value, model::CreateCollection& request) {
    if (value == nullptr) return {};
    constexpr std::array<Field, 3> kFields{
        {{"wal_capacity_mb"}, {"wal_segments_ahead"}, {"wal_retain_closed"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "struct WalConfigDiff"));
    QD_ASSIGN(request.wal_capacity_mb, optional_u64(fields[0]));
    QD_ASSIGN(request.wal_segments_ahead, optional_u64(fields[1]));
    QD_ASSIGN(request.wal_retain_closed, optional_u64(fields[2]));
    return {};
}

Result<std::string> decode_strict_mode(const JsonValue* value) {
    QD_ASSIGN(const auto text, optional_object_json(value));
    return model::strip_unknown_limits(text);
}

/// Returns true for custom sharding.
Result<bool> decode_sharding_method(const JsonValue* value) {
    if (value == nullptr) return false;
    return decode_enum(*value, std::array<EnumName<bool>, 2>{{{"auto", false}, {"custom", true}}});
}

Status decode_patch_params(const JsonValue* value, model::CollectionPatch& patch) {
    if (value == nullptr) return {};
    constexpr std::array<Field, 7> kFields{{{"replication_factor"},
                                            {"write_consistency_factor", "write_concern_factor"},
                                            {"read_fan_out_factor"},
                                            {"read_fan_out_delay_ms"},
                                            {"on_disk_payload"},
                                            {"payload"},
                                            {"id_tracker"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "struct CollectionParamsDiff"));
    QD_ASSIGN(patch.replication_factor, optional_u32(fields[0]));
    QD_ASSIGN(patch.write_consistency_factor, optional_u32(fields[1]));
    QD_ASSIGN(patch.read_fan_out_factor, optional_u32(fields[2]));
    QD_ASSIGN(patch.read_fan_out_delay_ms, optional_u64(fields[3]));
    QD_ASSIGN(patch.on_disk_payload, optional_bool(fields[4]));
    QD_ASSIGN(patch.payload_memory, optional_payload_memory(fields[5]));
    QD_ASSIGN(patch.id_tracker_memory, optional_id_tracker_memory(fields[6]));
    return {};
}

}  // namespace

Result<model::CreateCollection> decode_create_collection(const JsonValue& value) {
    constexpr std::array<Field, 16> kFields{{{"vectors"},
                                             {"sparse_vectors"},
                                             {"shard_number"},
                                             {"sharding_method"},
                                             {"replication_factor"},
                                             {"write_consistency_factor"},
                                             {"on_disk_payload"},
                                             {"payload"},
                                             {"hnsw_config"},
                                             {"optimizers_config", "optimizer_config"},
                                             {"wal_config"},
                                             {"quantization_config", "quantization"},
                                             {"strict_mode_config"},
                                             {"metadata"},
                                             {"write_concern_factor"},
                                             {"id_tracker"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct CreateCollection"));
    model::CreateCollection request;
    QD_ASSIGN(request.custom_sharding, decode_sharding_method(fields[3]));
    QD_ASSIGN(request.vectors, decode_vectors_config(fields[0]));
    QD_ASSIGN(request.sparse_vectors, decode_sparse_vectors(fields[1]));
    QD_ASSIGN(request.shard_number, optional_u32(fields[2]));
    QD_ASSIGN(request.replication_factor, optional_u32(fields[4]));
    // `write_concern_factor` is the name from before Qdrant 1.0. The current name takes precedence.
    const auto* factor = fields[5] != nullptr ? fields[5] : fields[14];
    QD_ASSIGN(request.write_consistency_factor, optional_u32(factor));
    QD_ASSIGN(request.on_disk_payload, optional_bool(fields[6]));
    QD_ASSIGN(request.payload_memory, optional_payload_memory(fields[7]));
    QD_ASSIGN(request.hnsw, decode_hnsw(fields[8]));
    QD_ASSIGN(request.optimizers, decode_optimizers(fields[9]));
    QD_TRY(decode_wal(fields[10], request));
    QD_ASSIGN(request.quantization, decode_quantization(fields[11]));
    QD_ASSIGN(request.id_tracker_memory, optional_id_tracker_memory(fields[15]));
    QD_ASSIGN(request.strict_mode_json, decode_strict_mode(fields[12]));
    QD_ASSIGN(request.metadata_json, optional_object_json(fields[13]));
    model::check(request, issue_sink(value));
    return request;
}

Result<model::CollectionPatch> decode_collection_patch(const JsonValue& value) {
    constexpr std::array<Field, 8> kFields{{{"vectors"},
                                            {"sparse_vectors"},
                                            {"params"},
                                            {"hnsw_config"},
                                            {"optimizers_config", "optimizer_config"},
                                            {"quantization_config"},
                                            {"strict_mode_config"},
                                            {"metadata"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct UpdateCollection"));
    model::CollectionPatch patch;
    QD_ASSIGN(patch.vectors, decode_vector_patches(fields[0]));
    QD_ASSIGN(patch.sparse_vectors, decode_sparse_vectors(fields[1]));
    QD_TRY(decode_patch_params(fields[2], patch));
    QD_ASSIGN(patch.hnsw, decode_hnsw(fields[3]));
    QD_ASSIGN(patch.optimizers, decode_optimizers(fields[4]));
    QD_ASSIGN(patch.quantization, decode_quantization_patch(fields[5]));
    QD_ASSIGN(patch.strict_mode_json, decode_strict_mode(fields[6]));
    QD_ASSIGN(patch.metadata_json, optional_object_json(fields[7]));
    model::check(patch, issue_sink(value));
    return patch;
}

}  // namespace qdrantd::rest
