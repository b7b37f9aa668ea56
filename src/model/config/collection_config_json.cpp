// SPDX-License-Identifier: Apache-2.0
// The order of a table is the order of the stored text, and must not change.
#include <qdrantd/model/config/collection_config_json.hpp>

#include <qdrantd/model/config/config_checks.hpp>
#include <qdrantd/model/config/effective_config.hpp>
#include <qdrantd/model/config/quantization_json.hpp>
#include <qdrantd/model/json/json_fields.hpp>
#include <qdrantd/model/query/query_rules.hpp>

#include "model/config/config_names.hpp"
#include "model/json/stored_json.hpp"

namespace qdrantd::model {

namespace {

using Compression = ProductQuantization::Compression;
using Encoding = BinaryQuantization::Encoding;
using QueryEncoding = BinaryQuantization::QueryEncoding;
using Bits = TurboQuantization::Bits;

constexpr EnumName kDatatypeNames[]{
    {"float32", Datatype::kFloat32}, {"uint8", Datatype::kUint8},
    {"float16", Datatype::kFloat16}, {"turbo4", Datatype::kTurbo4},
    {"turbo8", Datatype::kTurbo8},   {"turbo16", Datatype::kTurbo16}};
constexpr EnumName kDistanceNames[]{{"Cosine", Distance::kCosine},
                                    {"Euclid", Distance::kEuclid},
                                    {"Dot", Distance::kDot},
                                    {"Manhattan", Distance::kManhattan}};
constexpr EnumName kModifierNames[]{{"none", SparseModifier::kNone}, {"idf", SparseModifier::kIdf}};
constexpr EnumName kCompressionNames[]{{"x4", Compression::kX4},
                                       {"x8", Compression::kX8},
                                       {"x16", Compression::kX16},
                                       {"x32", Compression::kX32},
                                       {"x64", Compression::kX64}};
constexpr EnumName kEncodingNames[]{{"one_bit", Encoding::kOneBit},
                                    {"two_bits", Encoding::kTwoBits},
                                    {"one_and_half_bits", Encoding::kOneAndHalfBits}};
constexpr EnumName kQueryEncodingNames[]{{"default", QueryEncoding::kDefault},
                                         {"binary", QueryEncoding::kBinary},
                                         {"scalar4bits", QueryEncoding::kScalar4Bits},
                                         {"scalar8bits", QueryEncoding::kScalar8Bits}};
constexpr EnumName kBitsNames[]{{"bits1", Bits::k1},
                                {"bits1_5", Bits::k1_5},
                                {"bits2", Bits::k2},
                                {"bits4", Bits::k4},
                                {"bits8", Bits::k8}};
constexpr EnumName kCustomShardingNames[]{{"auto", false}, {"custom", true}};
constexpr EnumName kComparatorNames[]{{"max_sim", true}};
constexpr EnumName kScalarTypeNames[]{{"int8", true}};
constexpr EnumName kThreadsNames[]{{"auto", true}};

/// Only the REST API enforces this minimum.
constexpr CountBounds kFullScanThresholdBounds{10};

using FieldList = std::vector<JsonField>;

struct FieldTable {
    std::string_view what;  // Describes the object in the error for another type.
    FieldList fields;
    AbsentFields absent = AbsentFields::kOmit;
};

/// The codec of a struct, derived from its table.
template <typename T, FieldTable (*kTableOf)(T&)>
struct StructCodec {
    static Status read(const JsonValue& value, T& out) {
        const auto table = kTableOf(out);
        return read_object(value, table.what, table.fields);
    }
    static Result<T> decode(const JsonValue& value) {
        T decoded;
        QD_TRY(read(value, decoded));
        return decoded;
    }
    static void encode(JsonWriter& out, const T& value) {
        // A table binds mutable variables, but encoding only reads them.
        const auto table = kTableOf(const_cast<T&>(value));
        write_object(out, table.fields, table.absent);
    }
    static JsonField field(FieldName name, auto& target, Presence presence = Presence::kOptional) {
        return {name, target, decode, encode, presence};
    }
};

template <typename T>
void encode_map(JsonWriter& out, const std::map<std::string, T>& map, JsonEncoder<T> encode) {
    out.begin_object();
    for (const auto& [name, value] : map)
        encode(out.key(name), value);
    out.end_object();
}

void encode_count(JsonWriter& out, const std::uint32_t& count) { out.value(count); }
void encode_ratio(JsonWriter& out, const double& ratio) {
    out.value(RawJson{stored_number(ratio)});
}

// Indexes and optimizers. Each table serves the configuration and the change to it.

template <typename Hnsw>
FieldTable hnsw_table(Hnsw& hnsw) {
    return {"struct HnswConfigDiff",
            {{"m", hnsw.m},
             {"ef_construct", hnsw.ef_construct},
             {{"full_scan_threshold", "full_scan_threshold_kb"},
              hnsw.full_scan_threshold,
              kFullScanThresholdBounds},
             {"max_indexing_threads", hnsw.max_indexing_threads},
             {"on_disk", hnsw.on_disk},
             {"memory", hnsw.memory, kMemoryNames},
             {"payload_m", hnsw.payload_m},
             {"inline_storage", hnsw.inline_storage}}};
}
using HnswCodec = StructCodec<HnswConfig, hnsw_table>;
using HnswDiffCodec = StructCodec<HnswConfigDiff, hnsw_table>;

/// Accepts a number, or "auto" for no limit.
Status read_threads(const JsonValue& value, std::optional<std::optional<std::uint64_t>>& out) {
    auto& limit = out.emplace();
    if (!value.is(JsonValue::Kind::kString)) return read_value(value, limit.emplace());
    QD_TRY(decode_enum(value, kThreadsNames));
    return {};
}

JsonField threads_field(FieldName name, OptimizersConfig& config) {
    return {name, config.max_optimization_threads};
}
JsonField threads_field(FieldName name, OptimizersConfigDiff& diff) {
    return {name, diff.max_optimization_threads, read_threads};
}

template <typename Optimizers>
FieldTable optimizers_table(Optimizers& config) {
    return {"struct OptimizersConfigDiff",
            {{"deleted_threshold", config.deleted_threshold, decode_value<double>, encode_ratio},
             {"vacuum_min_vector_number", config.vacuum_min_vector_number},
             {"default_segment_number", config.default_segment_number},
             {{"max_segment_size", "max_segment_size_kb"}, config.max_segment_size},
             {{"memmap_threshold", "memmap_threshold_kb"}, config.memmap_threshold},
             {{"indexing_threshold", "indexing_threshold_kb"}, config.indexing_threshold},
             {"flush_interval_sec", config.flush_interval_sec},
             threads_field("max_optimization_threads", config),
             {"prevent_unoptimized", config.prevent_unoptimized}},
            AbsentFields::kNull};
}
using OptimizersCodec = StructCodec<OptimizersConfig, optimizers_table>;
using OptimizersDiffCodec = StructCodec<OptimizersConfigDiff, optimizers_table>;

template <typename Wal>
FieldTable wal_table(Wal& wal) {
    return {"struct WalConfigDiff",
            {{"wal_capacity_mb", wal.wal_capacity_mb},
             {"wal_segments_ahead", wal.wal_segments_ahead},
             {"wal_retain_closed", wal.wal_retain_closed}}};
}

// Quantization. The object of a method holds its own fields, followed by the memory placement.

FieldList method_fields(ScalarQuantization& scalar) {
    return {{"quantile", scalar.quantile, decode_value<double>, encode_ratio}};
}
FieldList method_fields(ProductQuantization& product) {
    return {{"compression", product.compression, kCompressionNames, Presence::kRequired}};
}
FieldList method_fields(BinaryQuantization& binary) {
    return {{"encoding", binary.encoding, kEncodingNames},
            {"query_encoding", binary.query_encoding, kQueryEncodingNames}};
}
FieldList method_fields(TurboQuantization& turbo) { return {{"bits", turbo.bits, kBitsNames}}; }
FieldList placement_fields(QuantizationConfig& config) {
    return {{"always_ram", config.always_ram}, {"memory", config.memory, kMemoryNames}};
}

template <typename Method>
Status read_method(const JsonValue& value, QuantizationConfig& config) {
    constexpr std::string_view kWhat = "parameters of the quantization";
    auto& method = config.method.emplace<Method>();
    // A settings file may name a method without parameters, as in `binary: true`.
    const bool bare = !value.is_request() && !value.is(JsonValue::Kind::kObject);
    if (bare && !std::is_same_v<Method, ProductQuantization>) return {};
    QD_TRY(read_object(value, kWhat, placement_fields(config)));
    if (std::is_same_v<Method, ScalarQuantization> && value.is_request()) {
        bool is_int8 = false;
        QD_TRY(
            read_object(value, kWhat, {{"type", is_int8, kScalarTypeNames, Presence::kRequired}}));
    }
    return read_object(value, kWhat, method_fields(method));
}

Result<QuantizationConfig> decode_quantization(const JsonValue& value) {
    QuantizationConfig config;
    QD_ASSIGN(
        const bool found,
        read_variant(value, "quantization",
                     {{"scalar", config, read_method<ScalarQuantization>},
                      {"product", config, read_method<ProductQuantization>},
                      {"binary", config, read_method<BinaryQuantization>},
                      {"turbo", config, read_method<TurboQuantization>}},
                     value.is_request() ? "expected exactly one method of quantization" : ""));
    if (found) return config;
    return value.fail(value.is_request()
                          ? "expected exactly one of `scalar`, `product`, `binary` and `turbo`"
                          : "unknown method of quantization");
}

void encode_quantization(JsonWriter& out, const QuantizationConfig& given) {
    constexpr std::string_view kMethodKeys[]{"scalar", "product", "binary", "turbo"};
    auto config = given;
    const bool is_scalar = std::holds_alternative<ScalarQuantization>(config.method);
    out.begin_object();
    out.key(kMethodKeys[config.method.index()])
        .begin_object({{"type", only_if(is_scalar, "int8")}});
    write_fields(out,
                 std::visit([](auto& method) { return method_fields(method); }, config.method));
    write_fields(out, placement_fields(config));
    out.end_object();
    out.end_object();
}

/// Also accepts "Disabled".
Status read_quantization_patch(const JsonValue& value, CollectionPatch::Quantization& out) {
    auto& config = out.emplace();
    if (value.is(JsonValue::Kind::kString) && *value.string() == "Disabled") return {};
    QD_ASSIGN(config, decode_quantization(value));
    return {};
}

// Vectors.

/// A size beyond 32 bits saturates, and becomes a validation issue later.
Result<std::uint32_t> decode_requested_size(const JsonValue& value) {
    QD_ASSIGN(const auto size, value.u64());
    return vector_size(size);
}

Result<std::uint32_t> decode_size(const JsonValue& value) {
    if (!value.is_request()) return value.u32();
    QD_ASSIGN(const auto size, decode_requested_size(value));
    if (size == 0) return value.fail("invalid value: integer `0`, expected a nonzero u64");
    return size;
}

Result<bool> decode_multivector(const JsonValue& value) {
    bool max_sim = false;
    QD_TRY(read_object(value, "struct MultiVectorConfig",
                       {{"comparator", max_sim, kComparatorNames, Presence::kRequiredKey}}));
    return max_sim;
}

void encode_multivector(JsonWriter& out, const bool& multivector) {
    if (multivector) out.value({{"comparator", "max_sim"}});
}

FieldTable vector_table(VectorParams& vector) {
    return {"struct VectorParams",
            {{"size", vector.size, decode_size, encode_count, Presence::kRequiredKey},
             {"distance", vector.distance, kDistanceNames, Presence::kRequiredKey},
             HnswDiffCodec::field("hnsw_config", vector.hnsw_config),
             {"quantization_config", vector.quantization, decode_quantization, encode_quantization},
             {"on_disk", vector.on_disk},
             {"memory", vector.memory, kMemoryNames},
             {"datatype", vector.datatype, kDatatypeNames},
             {"multivector_config", vector.multivector, decode_multivector, encode_multivector}}};
}
using VectorCodec = StructCodec<VectorParams, vector_table>;

FieldTable new_dense_table(VectorParams& vector) {
    return {"struct DenseVectorConfig",
            {{"size", vector.size, decode_requested_size, Presence::kRequiredKey},
             {"distance", vector.distance, kDistanceNames, Presence::kRequiredKey},
             {"multivector_config", vector.multivector, decode_multivector},
             {"datatype", vector.datatype, kDatatypeNames}}};
}

FieldTable vector_patch_table(CollectionPatch::VectorPatch& patch) {
    return {"struct VectorParamsDiff",
            {HnswDiffCodec::field("hnsw_config", patch.hnsw_config),
             {"on_disk", patch.on_disk},
             {"memory", patch.memory, kMemoryNames},
             {"quantization_config", patch.quantization, read_quantization_patch}}};
}

Result<std::map<std::string, CollectionPatch::VectorPatch>> decode_vector_patches(
    const JsonValue& value) {
    return decode_map(value, "a map of vector parameters",
                      StructCodec<CollectionPatch::VectorPatch, vector_patch_table>::decode);
}

/// Accepts one VectorParams, whose `size` and `distance` are not objects, or a map of them.
Result<VectorsConfig> decode_vectors(const JsonValue& value) {
    VectorsConfig vectors;
    for (const auto& member : value.members()) {
        if (member.key() == "size" || member.key() == "distance")
            vectors.single |= !member.is(JsonValue::Kind::kObject);
    }
    if (vectors.single) {
        QD_TRY(VectorCodec::read(value, vectors.by_name[""]));
        return vectors;
    }
    QD_ASSIGN(vectors.by_name,
              decode_map(value, "vector parameters or a map of named vector parameters",
                         VectorCodec::decode));
    return vectors;
}

void encode_vectors(JsonWriter& out, const VectorsConfig& vectors) {
    if (vectors.single) return VectorCodec::encode(out, vectors.by_name.at(""));
    encode_map(out, vectors.by_name, VectorCodec::encode);
}

FieldTable sparse_index_table(SparseVectorParams::Index& index) {
    return {"struct SparseIndexParams",
            {{"full_scan_threshold", index.full_scan_threshold},
             {"on_disk", index.on_disk},
             {"memory", index.memory, kMemoryNames},
             {"datatype", index.datatype, kDatatypeNames}}};
}

FieldTable sparse_table(SparseVectorParams& vector) {
    return {
        "struct SparseVectorParams",
        {StructCodec<SparseVectorParams::Index, sparse_index_table>::field("index", vector.index),
         {"modifier", vector.modifier, kModifierNames}}};
}
using SparseCodec = StructCodec<SparseVectorParams, sparse_table>;
using SparseVectors = std::map<std::string, SparseVectorParams>;

Result<SparseVectors> decode_sparse_vectors(const JsonValue& value) {
    return decode_map(value, "a map of sparse vector parameters", SparseCodec::decode);
}

void encode_sparse_vectors(JsonWriter& out, const SparseVectors& vectors) {
    if (!vectors.empty()) encode_map(out, vectors, SparseCodec::encode);
}

Result<SparseVectorParams> decode_new_sparse(const JsonValue& value) {
    SparseVectorParams sparse;
    std::optional<Datatype> datatype;
    QD_TRY(read_object(
        value, "struct SparseVectorConfig",
        {{"modifier", sparse.modifier, kModifierNames}, {"datatype", datatype, kDatatypeNames}}));
    if (datatype) sparse.index.emplace().datatype = datatype;
    return sparse;
}

// The collection.

using Placement = std::optional<Memory>;

FieldTable payload_table(Placement& memory) {
    return {"struct PayloadParams", {{"memory", memory, kMemoryNames}}};
}
FieldTable id_tracker_table(Placement& memory) {
    return {"struct IdTrackerParams", {{"memory", memory, kMemoryNames}}};
}
void encode_placement(JsonWriter& out, const Memory& memory) {
    out.value({{"memory", enum_name(kMemoryNames, memory)}});
}
JsonField payload_field(Placement& memory) {
    return {"payload", memory, StructCodec<Placement, payload_table>::decode, encode_placement};
}
JsonField id_tracker_field(Placement& memory) {
    return {"id_tracker", memory, StructCodec<Placement, id_tracker_table>::decode,
            encode_placement};
}

Result<bool> decode_sharding_method(const JsonValue& value) {
    QD_ASSIGN(const auto custom, decode_enum(value, kCustomShardingNames));
    return custom != 0;
}

void encode_sharding_method(JsonWriter& out, const bool& custom) {
    if (custom) out.value("custom");
}

FieldTable params_table(CollectionParams& params) {
    return {
        "struct CollectionParams",
        {{"vectors", params.vectors, decode_vectors, encode_vectors, Presence::kRequired},
         {"sharding_method", params.custom_sharding, decode_sharding_method,
          encode_sharding_method},
         {"shard_number", params.shard_number},
         {"replication_factor", params.replication_factor},
         {"write_consistency_factor", params.write_consistency_factor},
         {"read_fan_out_factor", params.read_fan_out_factor},
         {"read_fan_out_delay_ms", params.read_fan_out_delay_ms},
         {"on_disk_payload", params.on_disk_payload},
         payload_field(params.payload_memory),
         id_tracker_field(params.id_tracker_memory),
         {"sparse_vectors", params.sparse_vectors, decode_sparse_vectors, encode_sparse_vectors}}};
}
using ParamsCodec = StructCodec<CollectionParams, params_table>;

FieldTable params_patch_table(CollectionPatch& patch) {
    return {"struct CollectionParamsDiff",
            {{"replication_factor", patch.replication_factor},
             {{"write_consistency_factor", "write_concern_factor"}, patch.write_consistency_factor},
             {"read_fan_out_factor", patch.read_fan_out_factor},
             {"read_fan_out_delay_ms", patch.read_fan_out_delay_ms},
             {"on_disk_payload", patch.on_disk_payload},
             payload_field(patch.payload_memory),
             id_tracker_field(patch.id_tracker_memory)}};
}

/// Returns the text of `metadata` or `strict_mode_config`.
Result<std::string> decode_object_text(const JsonValue& value) {
    if (!value.is_request()) return stored_text(value.text());
    QD_ASSIGN(const auto object, value.payload());
    return object.json();
}

Result<std::string> decode_strict_mode(const JsonValue& value) {
    QD_ASSIGN(const auto text, decode_object_text(value));
    return strip_unknown_limits(text);
}

Result<std::map<std::string, std::uint32_t>> decode_added_at(const JsonValue& value) {
    return decode_map(value, "a map", decode_value<std::uint32_t>);
}

void encode_added_at(JsonWriter& out, const std::map<std::string, std::uint32_t>& added_at) {
    encode_map(out, added_at, encode_count);
}

FieldTable generations_table(VectorGenerations& generations) {
    return {"struct VectorGenerations",
            {{"changes", generations.changes},
             {"born", generations.added_at, decode_added_at, encode_added_at}}};
}
using GenerationsCodec = StructCodec<VectorGenerations, generations_table>;

/// The sections that are always written.
FieldList section_fields(CollectionConfig& config) {
    return {ParamsCodec::field("params", config.params, Presence::kRequired),
            HnswCodec::field("hnsw_config", config.hnsw, Presence::kRequired),
            OptimizersCodec::field("optimizer_config", config.optimizers, Presence::kRequired),
            StructCodec<WalConfig, wal_table>::field("wal_config", config.wal, Presence::kRequired),
            {"quantization_config", config.quantization, decode_quantization, encode_quantization}};
}

Result<CollectionConfig> decode_config(const JsonValue& value) {
    constexpr std::string_view kWhat = "struct CollectionConfig";
    CollectionConfig config;
    QD_TRY(read_object(value, kWhat, section_fields(config)));
    QD_TRY(
        read_object(value, kWhat,
                    {{"strict_mode_config", config.strict_mode_json, decode_object_text,
                      Presence::kOptionalKey},
                     {"metadata", config.metadata_json, decode_object_text, Presence::kOptionalKey},
                     {"created_at", config.created_at},
                     GenerationsCodec::field("vector_lives", config.params.vector_generations)}));
    return config;
}

/// Leaves the object open.
void begin_config(JsonWriter& out, const CollectionConfig& config, std::string_view strict_mode) {
    out.begin_object();
    write_fields(out, section_fields(const_cast<CollectionConfig&>(config)), AbsentFields::kNull);
    if (!strict_mode.empty()) out.member("strict_mode_config", RawJson{stored_text(strict_mode)});
    if (!config.metadata_json.empty())
        out.member("metadata", RawJson{stored_text(config.metadata_json)});
}

// The segment in telemetry.

/// Whether vectors or payloads are read from files rather than kept in memory.
bool is_cold(const std::optional<Memory>& memory, bool on_disk) {
    return memory ? *memory == Memory::kCold : on_disk;
}

void encode_segment_vector(JsonWriter& out, const CollectionConfig& config, VectorParams vector,
                           bool has_graph) {
    const auto hnsw = vector.hnsw_config.value_or(HnswConfigDiff()).applied_to(config.hnsw);
    const bool cold = is_cold(vector.memory, vector.on_disk.value_or(false));
    vector.hnsw_config.reset();
    vector.on_disk.reset();
    vector.memory.reset();
    out.begin_object();
    write_fields(out, vector_table(vector).fields);
    out.member("storage_type", cold ? "ChunkedMmap" : "InRamChunkedMmap");
    out.key("index").begin_object({{"type", has_graph ? "hnsw" : "plain"}});
    if (has_graph) {
        HnswCodec::encode(out.key("options"), hnsw);
    } else {
        out.member("options", RawJson{"{}"});
    }
    out.end_object();
    if (!vector.quantization && config.quantization)
        encode_quantization(out.key("quantization_config"), *config.quantization);
    out.end_object();
}

void encode_segment_sparse_index(JsonWriter& out, SparseVectorParams::Index index) {
    const bool cold = is_cold(index.memory, index.on_disk.value_or(false));
    index.on_disk.reset();
    out.key("index").begin_object();
    write_fields(out, sparse_index_table(index).fields);
    out.member("index_type", cold ? "Mmap" : "MutableRam");
    out.end_object();
}

void encode_segment_sparse(JsonWriter& out, const SparseVectorParams& vector) {
    out.begin_object();
    if (vector.index) encode_segment_sparse_index(out, *vector.index);
    if (vector.modifier) out.member("modifier", enum_name(kModifierNames, *vector.modifier));
    out.member("storage_type", "mmap");
    if (!vector.index) encode_segment_sparse_index(out, {});
    out.end_object();
}

}  // namespace

Result<CreateCollection> decode_create_collection(const JsonValue& value) {
    CreateCollection request;
    // `write_concern_factor` is the name from before Qdrant 1.0. The current name takes precedence.
    std::optional<JsonValue> factor;
    QD_TRY(read_object(
        value, "struct CreateCollection",
        {{"sharding_method", request.custom_sharding, decode_sharding_method},
         {"vectors", request.vectors, decode_vectors},
         {"sparse_vectors", request.sparse_vectors, decode_sparse_vectors},
         {"shard_number", request.shard_number},
         {"replication_factor", request.replication_factor},
         {"write_concern_factor", factor},
         {"write_consistency_factor", factor},
         {"on_disk_payload", request.on_disk_payload},
         payload_field(request.payload_memory),
         HnswDiffCodec::field("hnsw_config", request.hnsw),
         OptimizersDiffCodec::field({"optimizers_config", "optimizer_config"}, request.optimizers),
         {"wal_config", request, StructCodec<CreateCollection, wal_table>::read},
         {{"quantization_config", "quantization"}, request.quantization, decode_quantization},
         id_tracker_field(request.id_tracker_memory),
         {"strict_mode_config", request.strict_mode_json, decode_strict_mode},
         {"metadata", request.metadata_json, decode_object_text}}));
    if (factor) QD_TRY(read_value(*factor, request.write_consistency_factor.emplace()));
    check(request, issue_sink(value));
    return request;
}

Result<CollectionPatch> decode_collection_patch(const JsonValue& value) {
    CollectionPatch patch;
    QD_TRY(read_object(
        value, "struct UpdateCollection",
        {{"vectors", patch.vectors, decode_vector_patches},
         {"sparse_vectors", patch.sparse_vectors, decode_sparse_vectors},
         {"params", patch, StructCodec<CollectionPatch, params_patch_table>::read},
         HnswDiffCodec::field("hnsw_config", patch.hnsw),
         OptimizersDiffCodec::field({"optimizers_config", "optimizer_config"}, patch.optimizers),
         {"quantization_config", patch.quantization, read_quantization_patch},
         {"strict_mode_config", patch.strict_mode_json, decode_strict_mode},
         {"metadata", patch.metadata_json, decode_object_text}}));
    check(patch, issue_sink(value));
    return patch;
}

Result<NewVector> decode_new_vector(const JsonValue& value) {
    NewVector vector;
    QD_ASSIGN(const bool found,
              read_variant(value, "enum VectorNameConfig",
                           {{"dense", vector, StructCodec<VectorParams, new_dense_table>::decode},
                            {"sparse", vector, decode_new_sparse}}));
    if (!found)
        return value.fail("data did not match any variant of untagged enum VectorNameConfig");
    check(vector, issue_sink(value));
    return vector;
}

std::string segment_config_api_json(const CollectionConfig& config,
                                    const std::set<std::string>& indexed) {
    const auto& params = config.params;
    JsonWriter out;
    out.begin_object();
    out.key("vector_data").begin_object();
    for (const auto& [name, vector] : params.vectors.by_name)
        encode_segment_vector(out.key(name), config, vector, indexed.contains(name));
    out.end_object();
    if (!params.sparse_vectors.empty())
        encode_map(out.key("sparse_vector_data"), params.sparse_vectors, encode_segment_sparse);
    const bool cold = is_cold(params.payload_memory, params.on_disk_payload);
    out.member("payload_storage_type", {{"type", cold ? "mmap" : "in_ram_mmap"}});
    if (params.id_tracker_memory)
        out.member("id_tracker_memory", enum_name(kMemoryNames, *params.id_tracker_memory));
    out.end_object();
    return out.take();
}

std::string collection_params_api_json(const CollectionParams& params) {
    JsonWriter out;
    ParamsCodec::encode(out, params);
    return out.take();
}

std::string collection_config_api_json(const CollectionConfig& config) {
    JsonWriter out;
    // Stored configurations and the server's default settings may contain unknown keys.
    begin_config(out, config, strip_unknown_limits(config.strict_mode_json));
    out.end_object();
    return out.take();
}

std::string encode_collection_config(const CollectionConfig& config) {
    JsonWriter out;
    begin_config(out, config, config.strict_mode_json);
    out.member("created_at", config.created_at);
    if (const auto& generations = config.params.vector_generations; generations.changes > 0)
        GenerationsCodec::encode(out.key("vector_lives"), generations);
    out.end_object();
    return std::string(out.text());
}

Result<CollectionConfig> decode_collection_config(std::string_view json) {
    return decode_stored(json, decode_config);
}

Result<QuantizationConfig> decode_quantization_config(std::string_view json) {
    return decode_stored(json, decode_quantization);
}

std::string_view datatype_name(Datatype datatype) { return enum_name(kDatatypeNames, datatype); }
std::string_view distance_name(Distance distance) { return enum_name(kDistanceNames, distance); }

}  // namespace qdrantd::model
