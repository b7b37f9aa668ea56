// SPDX-License-Identifier: Apache-2.0
// Converts the dense and sparse vector configuration of a collection.
#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"
#include "api/grpc/codec/enum_mapping.hpp"
#include "api/grpc/codec/validate_decoded.hpp"

namespace qdrantd::grpc_api {

namespace {

constexpr EnumMapping<model::Distance, qdrant::Distance, 4> kDistances{
    {{model::Distance::kCosine, qdrant::Cosine},
     {model::Distance::kEuclid, qdrant::Euclid},
     {model::Distance::kDot, qdrant::Dot},
     {model::Distance::kManhattan, qdrant::Manhattan}}};

constexpr EnumMapping<model::Datatype, qdrant::Datatype, 6> kDatatypes{
    {{model::Datatype::kFloat32, qdrant::Datatype::Float32},
     {model::Datatype::kUint8, qdrant::Datatype::Uint8},
     {model::Datatype::kFloat16, qdrant::Datatype::Float16},
     {model::Datatype::kTurbo4, qdrant::Datatype::Turbo4},
     {model::Datatype::kTurbo8, qdrant::Datatype::Turbo8},
     {model::Datatype::kTurbo16, qdrant::Datatype::Turbo16}}};

constexpr EnumMapping<model::SparseModifier, qdrant::Modifier, 2> kModifiers{
    {{model::SparseModifier::kNone, qdrant::Modifier::None},
     {model::SparseModifier::kIdf, qdrant::Modifier::Idf}}};

/// Accepts any message with an optional `datatype` field.
template <typename Message>
Status decode_datatype_field(const Message& from, std::optional<model::Datatype>& to) {
    if (!from.has_datatype() || from.datatype() == qdrant::Datatype::Default) return {};
    to = from_proto(kDatatypes, from.datatype());
    if (to) return {};
    return malformed(fmt::format("Cannot convert datatype: {}", static_cast<int>(from.datatype())));
}

template <typename Message>
Status decode_modifier_field(const Message& from, std::optional<model::SparseModifier>& to) {
    if (!from.has_modifier()) return {};
    to = from_proto(kModifiers, from.modifier());
    if (to) return {};
    return malformed(
        fmt::format("Cannot convert sparse modifier: {}", static_cast<int>(from.modifier())));
}

/// Decodes the immutable parameters of a dense vector, from any message that has them.
template <typename Message>
Result<model::VectorParams> decode_immutable_params(const Message& from) {
    model::VectorParams params;
    params.size = model::vector_size(from.size());
    const auto distance = from_proto(kDistances, from.distance());
    if (!distance) {
        return malformed(fmt::format("Malformed distance parameter, unexpected value: {}",
                                     static_cast<int>(from.distance())));
    }
    params.distance = *distance;
    QD_TRY(decode_datatype_field(from, params.datatype));
    params.multivector = from.has_multivector_config();
    if (params.multivector && from.multivector_config().comparator() != qdrant::MaxSim)
        return malformed("Unknown multi vector comparator");
    return params;
}

Result<model::VectorParams> decode_vector_params(const qdrant::VectorParams& vector) {
    if (vector.size() == 0) return malformed("VectorParams size must be greater than zero");
    QD_ASSIGN(auto params, decode_immutable_params(vector));
    if (vector.has_hnsw_config()) {
        QD_ASSIGN(params.hnsw_config, decode_hnsw(vector.hnsw_config()));
    }
    if (vector.has_quantization_config()) {
        QD_ASSIGN(params.quantization, decode_quantization(vector.quantization_config()));
    }
    if (vector.has_on_disk()) params.on_disk = vector.on_disk();
    QD_TRY(decode_memory_field(vector, params.memory));
    return params;
}

void encode_vector_params(const model::VectorParams& params, qdrant::VectorParams& out) {
    out.set_size(params.size);
    out.set_distance(to_proto(kDistances, params.distance));
    if (params.datatype) out.set_datatype(to_proto(kDatatypes, *params.datatype));
    if (params.multivector) out.mutable_multivector_config()->set_comparator(qdrant::MaxSim);
    if (params.hnsw_config) encode(*params.hnsw_config, *out.mutable_hnsw_config());
    if (params.quantization) encode(*params.quantization, *out.mutable_quantization_config());
    if (params.on_disk) out.set_on_disk(*params.on_disk);
    encode_memory_field(params.memory, out);
}

Result<model::CollectionPatch::VectorPatch> decode_patch(const qdrant::VectorParamsDiff& vector) {
    model::CollectionPatch::VectorPatch patch;
    if (vector.has_hnsw_config()) {
        QD_ASSIGN(patch.hnsw_config, decode_hnsw(vector.hnsw_config()));
    }
    if (vector.has_quantization_config()) {
        QD_ASSIGN(patch.quantization, decode_quantization_patch(vector.quantization_config()));
    }
    if (vector.has_on_disk()) patch.on_disk = vector.on_disk();
    QD_TRY(decode_memory_field(vector, patch.memory));
    return patch;
}

Result<model::SparseVectorParams> decode_sparse_params(const qdrant::SparseVectorParams& vector) {
    model::SparseVectorParams params;
    QD_TRY(decode_modifier_field(vector, params.modifier));
    if (!vector.has_index()) return params;
    const auto& index = vector.index();
    auto& index_params = params.index.emplace();
    if (index.has_full_scan_threshold())
        index_params.full_scan_threshold = index.full_scan_threshold();
    if (index.has_on_disk()) index_params.on_disk = index.on_disk();
    QD_TRY(decode_memory_field(index, index_params.memory));
    QD_TRY(decode_datatype_field(index, index_params.datatype));
    return params;
}

Result<model::NewVector> decode_new_vector_params(const qdrant::CreateVectorNameRequest& request) {
    if (request.has_dense_config()) {
        QD_ASSIGN(auto dense, decode_immutable_params(request.dense_config()));
        return model::NewVector(std::move(dense));
    }
    if (!request.has_sparse_config()) return malformed("Vector config is missing");
    model::SparseVectorParams sparse;
    QD_TRY(decode_modifier_field(request.sparse_config(), sparse.modifier));
    std::optional<model::Datatype> datatype;
    QD_TRY(decode_datatype_field(request.sparse_config(), datatype));
    if (datatype) sparse.index.emplace().datatype = datatype;
    return model::NewVector(std::move(sparse));
}

}  // namespace

Result<model::VectorsConfig> decode_vectors_config(const qdrant::VectorsConfig& config) {
    model::VectorsConfig vectors;
    if (config.has_params()) {
        vectors.single = true;
        QD_ASSIGN(vectors.by_name[""], decode_vector_params(config.params()));
        return vectors;
    }
    for (const auto& [name, vector] : config.params_map().map()) {
        QD_ASSIGN(vectors.by_name[name], decode_vector_params(vector));
    }
    return vectors;
}

Result<std::map<std::string, model::CollectionPatch::VectorPatch>> decode_vector_patches(
    const qdrant::VectorsConfigDiff& config) {
    std::map<std::string, model::CollectionPatch::VectorPatch> patches;
    if (config.has_params()) {
        QD_ASSIGN(patches[""], decode_patch(config.params()));
    }
    for (const auto& [name, vector] : config.params_map().map()) {
        QD_ASSIGN(patches[name], decode_patch(vector));
    }
    return patches;
}

void encode(const model::VectorsConfig& vectors, qdrant::VectorsConfig& out) {
    if (vectors.single) return encode_vector_params(vectors.by_name.at(""), *out.mutable_params());
    auto& map = *out.mutable_params_map()->mutable_map();
    for (const auto& [name, params] : vectors.by_name)
        encode_vector_params(params, map[name]);
}

Result<std::map<std::string, model::SparseVectorParams>> decode_sparse_vectors(
    const qdrant::SparseVectorConfig& config) {
    std::map<std::string, model::SparseVectorParams> vectors;
    for (const auto& [name, vector] : config.map()) {
        QD_ASSIGN(vectors[name], decode_sparse_params(vector));
    }
    return vectors;
}

void encode(const std::map<std::string, model::SparseVectorParams>& vectors,
            qdrant::SparseVectorConfig& out) {
    for (const auto& [name, params] : vectors) {
        auto& vector = (*out.mutable_map())[name];
        if (params.modifier) vector.set_modifier(to_proto(kModifiers, *params.modifier));
        if (!params.index) continue;
        auto& index = *vector.mutable_index();
        const auto& index_params = *params.index;
        if (index_params.full_scan_threshold)
            index.set_full_scan_threshold(*index_params.full_scan_threshold);
        if (index_params.on_disk) index.set_on_disk(*index_params.on_disk);
        if (index_params.datatype) index.set_datatype(to_proto(kDatatypes, *index_params.datatype));
        encode_memory_field(index_params.memory, index);
    }
}

Result<model::NewVector> decode_new_vector(const qdrant::CreateVectorNameRequest& request) {
    QD_ASSIGN(auto vector, decode_new_vector_params(request));
    QD_TRY(validate_decoded(vector));
    return vector;
}

}  // namespace qdrantd::grpc_api
