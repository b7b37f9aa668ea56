// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/collection/collection_codec.hpp"
#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"
#include "api/grpc/codec/validate_decoded.hpp"

namespace qdrantd::grpc_api {

namespace {

/// Decodes the fields that CreateCollection and UpdateCollection share.
template <typename Message, typename Request>
Status decode_shared_sections(const Message& from, Request& to) {
    if (from.has_hnsw_config()) {
        QD_ASSIGN(to.hnsw, decode_hnsw(from.hnsw_config()));
    }
    if (from.has_optimizers_config()) {
        QD_ASSIGN(to.optimizers, decode_optimizers(from.optimizers_config()));
    }
    if (from.has_sparse_vectors_config()) {
        QD_ASSIGN(to.sparse_vectors, decode_sparse_vectors(from.sparse_vectors_config()));
    }
    if (from.has_strict_mode_config()) {
        QD_ASSIGN(to.strict_mode_json, decode_strict_mode(from.strict_mode_config()));
    }
    if (!from.metadata().empty()) {
        QD_ASSIGN(to.metadata_json, to_json(from.metadata()));
    }
    return {};
}

/// Decodes the fields that CreateCollection and CollectionParamsDiff share.
template <typename Message, typename Request>
Status decode_shared_params(const Message& from, Request& to) {
    if (from.has_replication_factor()) to.replication_factor = from.replication_factor();
    if (from.has_write_consistency_factor())
        to.write_consistency_factor = from.write_consistency_factor();
    if (from.has_on_disk_payload()) to.on_disk_payload = from.on_disk_payload();
    QD_TRY(decode_memory_field(from.payload(), to.payload_memory));
    return decode_memory_field(from.id_tracker(), to.id_tracker_memory);
}

Result<cluster::AliasAction> decode_action(const qdrant::AliasOperations& operation) {
    using cluster::AliasAction;
    switch (operation.action_case()) {
        case qdrant::AliasOperations::kCreateAlias: {
            const auto& create = operation.create_alias();
            return AliasAction(cluster::CreateAlias{create.collection_name(), create.alias_name()});
        }
        case qdrant::AliasOperations::kRenameAlias: {
            const auto& rename = operation.rename_alias();
            return AliasAction(
                cluster::RenameAlias{rename.old_alias_name(), rename.new_alias_name()});
        }
        case qdrant::AliasOperations::kDeleteAlias:
            return AliasAction(cluster::DeleteAlias{operation.delete_alias().alias_name()});
        case qdrant::AliasOperations::ACTION_NOT_SET:
            break;
    }
    return malformed("Alias operation is missing");
}

}  // namespace

Result<model::CreateCollection> decode_create_collection(const qdrant::CreateCollection& request) {
    model::CreateCollection decoded;
    QD_ASSIGN(decoded.vectors, decode_vectors_config(request.vectors_config()));
    if (request.has_quantization_config()) {
        QD_ASSIGN(decoded.quantization, decode_quantization(request.quantization_config()));
    }
    if (request.has_sharding_method() &&
        !qdrant::ShardingMethod_IsValid(request.sharding_method())) {
        return malformed(fmt::format("Cannot convert sharding method: {}",
                                     static_cast<int>(request.sharding_method())));
    }
    decoded.custom_sharding = request.sharding_method() == qdrant::ShardingMethod::Custom;
    if (request.has_shard_number()) decoded.shard_number = request.shard_number();
    const auto& wal = request.wal_config();
    if (wal.has_wal_capacity_mb()) decoded.wal_capacity_mb = wal.wal_capacity_mb();
    if (wal.has_wal_segments_ahead()) decoded.wal_segments_ahead = wal.wal_segments_ahead();
    if (wal.has_wal_retain_closed()) decoded.wal_retain_closed = wal.wal_retain_closed();
    QD_TRY(decode_shared_params(request, decoded));
    QD_TRY(decode_shared_sections(request, decoded));
    QD_TRY(validate_decoded(decoded));
    return decoded;
}

Result<model::CollectionPatch> decode_collection_patch(const qdrant::UpdateCollection& request) {
    model::CollectionPatch patch;
    QD_ASSIGN(patch.vectors, decode_vector_patches(request.vectors_config()));
    if (request.has_quantization_config()) {
        QD_ASSIGN(patch.quantization, decode_quantization_patch(request.quantization_config()));
    }
    const auto& params = request.params();
    if (params.has_read_fan_out_factor()) patch.read_fan_out_factor = params.read_fan_out_factor();
    if (params.has_read_fan_out_delay_ms())
        patch.read_fan_out_delay_ms = params.read_fan_out_delay_ms();
    QD_TRY(decode_shared_params(params, patch));
    QD_TRY(decode_shared_sections(request, patch));
    QD_TRY(validate_decoded(patch));
    return patch;
}

Result<std::vector<cluster::AliasAction>> decode_alias_actions(
    const qdrant::ChangeAliases& request) {
    std::vector<cluster::AliasAction> actions;
    for (const auto& operation : request.actions()) {
        QD_ASSIGN(auto action, decode_action(operation));
        actions.push_back(std::move(action));
    }
    return actions;
}

}  // namespace qdrantd::grpc_api
