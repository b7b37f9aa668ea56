// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/collection/decode_vector_config.hpp"

#include "api/rest/codec/collection/decode_config.hpp"
#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

Result<model::Distance> decode_distance(const JsonValue& value) {
    constexpr std::array<EnumName<model::Distance>, 4> kWords{
        {{"Cosine", model::Distance::kCosine},
         {"Euclid", model::Distance::kEuclid},
         {"Dot", model::Distance::kDot},
         {"Manhattan", model::Distance::kManhattan}}};
    return decode_enum(value, kWords);
}

Result<std::optional<model::Datatype>> optional_datatype(const JsonValue* value) {
    constexpr std::array<EnumName<model::Datatype>, 6> kWords{
        {{"float32", model::Datatype::kFloat32},
         {"uint8", model::Datatype::kUint8},
         {"float16", model::Datatype::kFloat16},
         {"turbo4", model::Datatype::kTurbo4},
         {"turbo8", model::Datatype::kTurbo8},
         {"turbo16", model::Datatype::kTurbo16}}};
    return optional_enum(value, kWords);
}

/// Returns whether the multivector configuration `{"comparator": "max_sim"}` is present.
Result<bool> decode_multivector(const JsonValue* value) {
    if (value == nullptr) return false;
    QD_ASSIGN(const auto fields, read_fields(*value, std::array<Field, 1>{{{"comparator"}}},
                                             "struct MultiVectorConfig"));
    if (fields.given(0) == nullptr) return missing_field(*value, "comparator");
    return decode_enum(*fields.given(0), std::array<EnumName<bool>, 1>{{{"max_sim", true}}});
}

Status read_scalar(const JsonValue& value, const JsonValue* type, const JsonValue* quantile,
                   model::QuantizationConfig& config) {
    if (type == nullptr) return missing_field(value, "type");
    QD_TRY(decode_enum(*type, std::array<EnumName<bool>, 1>{{{"int8", true}}}));
    model::ScalarQuantization scalar;
    QD_ASSIGN(scalar.quantile, optional_number(quantile));
    config.method = scalar;
    return {};
}

Status read_product(const JsonValue& value, const JsonValue* compression,
                    model::QuantizationConfig& config) {
    using enum model::ProductQuantization::Compression;
    constexpr std::array<EnumName<model::ProductQuantization::Compression>, 5> kWords{
        {{"x4", kX4}, {"x8", kX8}, {"x16", kX16}, {"x32", kX32}, {"x64", kX64}}};
    if (compression == nullptr) return missing_field(value, "compression");
    model::ProductQuantization product;
    QD_ASSIGN(product.compression, decode_enum(*compression, kWords));
    config.method = product;
    return {};
}

Status read_binary(const JsonValue* encoding, const JsonValue* query_encoding,
                   model::QuantizationConfig& config) {
    using Encoding = model::BinaryQuantization::Encoding;
    using QueryEncoding = model::BinaryQuantization::QueryEncoding;
    constexpr std::array<EnumName<Encoding>, 3> kEncodings{
        {{"one_bit", Encoding::kOneBit},
         {"two_bits", Encoding::kTwoBits},
         {"one_and_half_bits", Encoding::kOneAndHalfBits}}};
    constexpr std::array<EnumName<QueryEncoding>, 4> kQueryEncodings{
        {{"default", QueryEncoding::kDefault},
         {"binary", QueryEncoding::kBinary},
         {"scalar4bits", QueryEncoding::kScalar4Bits},
         {"scalar8bits", QueryEncoding::kScalar8Bits}}};
    model::BinaryQuantization binary;
    QD_ASSIGN(binary.encoding, optional_enum(encoding, kEncodings));
    QD_ASSIGN(binary.query_encoding, optional_enum(query_encoding, kQueryEncodings));
    config.method = binary;
    return {};
}

Status read_turbo(const JsonValue* bits, model::QuantizationConfig& config) {
    using enum model::TurboQuantization::Bits;
    constexpr std::array<EnumName<model::TurboQuantization::Bits>, 5> kWords{
        {{"bits1", k1}, {"bits1_5", k1_5}, {"bits2", k2}, {"bits4", k4}, {"bits8", k8}}};
    model::TurboQuantization turbo;
    QD_ASSIGN(turbo.bits, optional_enum(bits, kWords));
    config.method = turbo;
    return {};
}

Result<model::QuantizationConfig> decode_quantization_method(const JsonValue& value) {
    constexpr std::array<Field, 4> kMethods{{{"scalar"}, {"product"}, {"binary"}, {"turbo"}}};
    QD_ASSIGN(const auto methods, read_fields(value, kMethods, "quantization"));
    std::optional<std::size_t> method;
    for (std::size_t i = 0; i < kMethods.size(); ++i) {
        if (methods[i] == nullptr) continue;
        if (method) return value.fail("expected exactly one method of quantization");
        method = i;
    }
    if (!method) {
        return value.fail("expected exactly one of `scalar`, `product`, `binary` and `turbo`");
    }
    const auto& section = *methods[*method];
    constexpr std::array<Field, 8> kFields{{{"always_ram"},
                                            {"memory"},
                                            {"type"},
                                            {"quantile"},
                                            {"compression"},
                                            {"encoding"},
                                            {"query_encoding"},
                                            {"bits"}}};
    QD_ASSIGN(const auto fields, read_fields(section, kFields, "parameters of the quantization"));
    model::QuantizationConfig config;
    QD_ASSIGN(config.always_ram, optional_bool(fields[0]));
    QD_ASSIGN(config.memory, optional_memory(fields[1]));
    switch (*method) {
        case 0:
            QD_TRY(read_scalar(section, fields[2], fields[3], config));
            break;
        case 1:
            QD_TRY(read_product(section, fields[4], config));
            break;
        case 2:
            QD_TRY(read_binary(fields[5], fields[6], config));
            break;
        default:
            QD_TRY(read_turbo(fields[7], config));
    }
    return config;
}

Result<model::VectorParams> decode_vector_params(const JsonValue& value) {
    constexpr std::array<Field, 8> kFields{{{"size"},
                                            {"distance"},
                                            {"datatype"},
                                            {"hnsw_config"},
                                            {"on_disk"},
                                            {"memory"},
                                            {"multivector_config"},
                                            {"quantization_config"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct VectorParams"));
    if (fields.given(0) == nullptr) return missing_field(value, "size");
    if (fields.given(1) == nullptr) return missing_field(value, "distance");
    model::VectorParams params;
    QD_ASSIGN(const auto size, fields.given(0)->u64());
    if (size == 0) {
        return fields.given(0)->fail("invalid value: integer `0`, expected a nonzero u64");
    }
    params.size = model::vector_size(size);
    QD_ASSIGN(params.distance, decode_distance(*fields.given(1)));
    QD_ASSIGN(params.datatype, optional_datatype(fields[2]));
    if (fields[3] != nullptr) {
        QD_ASSIGN(params.hnsw_config, decode_hnsw(fields[3]));
    }
    QD_ASSIGN(params.on_disk, optional_bool(fields[4]));
    QD_ASSIGN(params.memory, optional_memory(fields[5]));
    QD_ASSIGN(params.multivector, decode_multivector(fields[6]));
    QD_ASSIGN(params.quantization, decode_quantization(fields[7]));
    return params;
}

Result<std::optional<model::SparseVectorParams::Index>> decode_sparse_index(
    const JsonValue* value) {
    std::optional<model::SparseVectorParams::Index> index;
    if (value == nullptr) return index;
    constexpr std::array<Field, 4> kFields{
        {{"full_scan_threshold"}, {"on_disk"}, {"memory"}, {"datatype"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "struct SparseIndexParams"));
    index.emplace();
    QD_ASSIGN(index->full_scan_threshold, optional_u64(fields[0]));
    QD_ASSIGN(index->on_disk, optional_bool(fields[1]));
    QD_ASSIGN(index->memory, optional_memory(fields[2]));
    QD_ASSIGN(index->datatype, optional_datatype(fields[3]));
    return index;
}

Result<std::optional<model::SparseModifier>> optional_modifier(const JsonValue* value) {
    constexpr std::array<EnumName<model::SparseModifier>, 2> kWords{
        {{"none", model::SparseModifier::kNone}, {"idf", model::SparseModifier::kIdf}}};
    return optional_enum(value, kWords);
}

Result<model::SparseVectorParams> decode_sparse_params(const JsonValue& value) {
    QD_ASSIGN(const auto fields, read_fields(value, std::array<Field, 2>{{{"index"}, {"modifier"}}},
                                             "struct SparseVectorParams"));
    model::SparseVectorParams params;
    QD_ASSIGN(params.index, decode_sparse_index(fields[0]));
    QD_ASSIGN(params.modifier, optional_modifier(fields[1]));
    return params;
}

/// Distinguishes one VectorParams from a map of them: its `size` and `distance` are not objects.
bool is_single(const JsonValue& value) {
    std::string_view key;
    JsonValue entry;
    for (JsonObject entries(value); entries.next(key, entry);) {
        if ((key == "size" || key == "distance") && !entry.is(Kind::kObject)) return true;
    }
    return false;
}

}  // namespace

Result<model::VectorsConfig> decode_vectors_config(const JsonValue* value) {
    model::VectorsConfig vectors;
    if (value == nullptr) return vectors;
    if (!value->is(Kind::kObject)) {
        return value->wrong_type("vector parameters or a map of named vector parameters");
    }
    if (is_single(*value)) {
        vectors.single = true;
        QD_ASSIGN(vectors.by_name[""], decode_vector_params(*value));
        return vectors;
    }
    std::string_view name;
    JsonValue entry;
    for (JsonObject entries(*value, true); entries.next(name, entry);) {
        QD_ASSIGN(vectors.by_name[std::string(name)], decode_vector_params(entry));
    }
    return vectors;
}

Result<std::map<std::string, model::SparseVectorParams>> decode_sparse_vectors(
    const JsonValue* value) {
    std::map<std::string, model::SparseVectorParams> vectors;
    if (value == nullptr) return vectors;
    if (!value->is(Kind::kObject)) return value->wrong_type("a map of sparse vector parameters");
    std::string_view name;
    JsonValue entry;
    for (JsonObject entries(*value, true); entries.next(name, entry);) {
        QD_ASSIGN(vectors[std::string(name)], decode_sparse_params(entry));
    }
    return vectors;
}

namespace {

Result<model::NewVector> decode_new_vector_params(const JsonValue& value) {
    constexpr std::array<Field, 2> kKinds{{{"dense"}, {"sparse"}}};
    QD_ASSIGN(const auto kinds, read_fields(value, kKinds, "enum VectorNameConfig"));
    if (kinds[0] != nullptr) {
        constexpr std::array<Field, 4> kFields{
            {{"size"}, {"distance"}, {"multivector_config"}, {"datatype"}}};
        const auto& section = *kinds[0];
        QD_ASSIGN(const auto fields, read_fields(section, kFields, "struct DenseVectorConfig"));
        if (fields.given(0) == nullptr) return missing_field(section, "size");
        if (fields.given(1) == nullptr) return missing_field(section, "distance");
        model::VectorParams dense;
        QD_ASSIGN(const auto size, fields.given(0)->u64());
        dense.size = model::vector_size(size);
        QD_ASSIGN(dense.distance, decode_distance(*fields.given(1)));
        QD_ASSIGN(dense.multivector, decode_multivector(fields[2]));
        QD_ASSIGN(dense.datatype, optional_datatype(fields[3]));
        return model::NewVector(std::move(dense));
    }
    if (kinds[1] == nullptr)
        return value.fail("data did not match any variant of untagged enum VectorNameConfig");
    constexpr std::array<Field, 2> kFields{{{"modifier"}, {"datatype"}}};
    QD_ASSIGN(const auto fields, read_fields(*kinds[1], kFields, "struct SparseVectorConfig"));
    model::SparseVectorParams sparse;
    QD_ASSIGN(sparse.modifier, optional_modifier(fields[0]));
    QD_ASSIGN(const auto datatype, optional_datatype(fields[1]));
    if (datatype) sparse.index.emplace().datatype = datatype;
    return model::NewVector(std::move(sparse));
}

}  // namespace

Result<model::NewVector> decode_new_vector(const JsonValue& value) {
    QD_ASSIGN(auto vector, decode_new_vector_params(value));
    model::check(vector, issue_sink(value));
    return vector;
}

Result<std::optional<model::QuantizationConfig>> decode_quantization(const JsonValue* value) {
    std::optional<model::QuantizationConfig> config;
    if (value == nullptr) return config;
    QD_ASSIGN(config, decode_quantization_method(*value));
    return config;
}

Result<model::CollectionPatch::Quantization> decode_quantization_patch(const JsonValue* value) {
    using Patch = model::CollectionPatch::Quantization;
    if (value == nullptr) return Patch();
    if (const auto word = value->string(); word.ok() && *word == "Disabled")
        return Patch(std::in_place, std::nullopt);
    QD_ASSIGN(const auto config, decode_quantization_method(*value));
    return Patch(std::in_place, config);
}

Result<std::map<std::string, model::CollectionPatch::VectorPatch>> decode_vector_patches(
    const JsonValue* value) {
    std::map<std::string, model::CollectionPatch::VectorPatch> patches;
    if (value == nullptr) return patches;
    if (!value->is(Kind::kObject)) return value->wrong_type("a map of vector parameters");
    constexpr std::array<Field, 4> kFields{
        {{"hnsw_config"}, {"on_disk"}, {"memory"}, {"quantization_config"}}};
    std::string_view name;
    JsonValue entry;
    for (JsonObject entries(*value, true); entries.next(name, entry);) {
        QD_ASSIGN(const auto fields, read_fields(entry, kFields, "struct VectorParamsDiff"));
        model::CollectionPatch::VectorPatch patch;
        if (fields[0] != nullptr) {
            QD_ASSIGN(patch.hnsw_config, decode_hnsw(fields[0]));
        }
        QD_ASSIGN(patch.on_disk, optional_bool(fields[1]));
        QD_ASSIGN(patch.memory, optional_memory(fields[2]));
        QD_ASSIGN(patch.quantization, decode_quantization_patch(fields[3]));
        patches[std::string(name)] = patch;
    }
    return patches;
}

}  // namespace qdrantd::rest
