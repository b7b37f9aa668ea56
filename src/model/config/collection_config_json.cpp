// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/collection_config_json.hpp>

#include <qdrantd/model/config/effective_config.hpp>
#include <qdrantd/model/config/quantization_json.hpp>

#include "model/json/json_fields.hpp"

namespace qdrantd::model {

namespace {

constexpr EnumNames<Datatype, 6> kDatatypeWords{{{Datatype::kFloat32, "float32"},
                                                 {Datatype::kFloat16, "float16"},
                                                 {Datatype::kUint8, "uint8"},
                                                 {Datatype::kTurbo4, "turbo4"},
                                                 {Datatype::kTurbo8, "turbo8"},
                                                 {Datatype::kTurbo16, "turbo16"}}};
constexpr EnumNames<Distance, 4> kDistanceWords{{{Distance::kCosine, "Cosine"},
                                                 {Distance::kEuclid, "Euclid"},
                                                 {Distance::kDot, "Dot"},
                                                 {Distance::kManhattan, "Manhattan"}}};
constexpr EnumNames<SparseModifier, 2> kModifierWords{
    {{SparseModifier::kNone, "none"}, {SparseModifier::kIdf, "idf"}}};

using Compression = ProductQuantization::Compression;
constexpr EnumNames<Compression, 5> kCompressionWords{{{Compression::kX4, "x4"},
                                                       {Compression::kX8, "x8"},
                                                       {Compression::kX16, "x16"},
                                                       {Compression::kX32, "x32"},
                                                       {Compression::kX64, "x64"}}};
using Encoding = BinaryQuantization::Encoding;
constexpr EnumNames<Encoding, 3> kEncodingWords{{{Encoding::kOneBit, "one_bit"},
                                                 {Encoding::kTwoBits, "two_bits"},
                                                 {Encoding::kOneAndHalfBits, "one_and_half_bits"}}};
using QueryEncoding = BinaryQuantization::QueryEncoding;
constexpr EnumNames<QueryEncoding, 4> kQueryEncodingWords{
    {{QueryEncoding::kDefault, "default"},
     {QueryEncoding::kBinary, "binary"},
     {QueryEncoding::kScalar4Bits, "scalar4bits"},
     {QueryEncoding::kScalar8Bits, "scalar8bits"}}};
using Bits = TurboQuantization::Bits;
constexpr EnumNames<Bits, 5> kBitsWords{{{Bits::k1, "bits1"},
                                         {Bits::k1_5, "bits1_5"},
                                         {Bits::k2, "bits2"},
                                         {Bits::k4, "bits4"},
                                         {Bits::k8, "bits8"}}};

/// Visits the fields of an HnswConfig or HnswConfigDiff in the order of the JSON text.
template <typename Hnsw, typename Visit>
void each_hnsw_field(Hnsw& hnsw, const Visit& visit) {
    visit("m", hnsw.m);
    visit("ef_construct", hnsw.ef_construct);
    visit("full_scan_threshold", hnsw.full_scan_threshold);
    visit("max_indexing_threads", hnsw.max_indexing_threads);
    visit("on_disk", hnsw.on_disk);
    visit("memory", hnsw.memory);
    visit("payload_m", hnsw.payload_m);
    visit("inline_storage", hnsw.inline_storage);
}

template <typename Optimizers, typename Visit>
void each_optimizers_field(Optimizers& config, const Visit& visit) {
    visit("deleted_threshold", config.deleted_threshold);
    visit("vacuum_min_vector_number", config.vacuum_min_vector_number);
    visit("default_segment_number", config.default_segment_number);
    visit("max_segment_size", config.max_segment_size);
    visit("memmap_threshold", config.memmap_threshold);
    visit("indexing_threshold", config.indexing_threshold);
    visit("flush_interval_sec", config.flush_interval_sec);
    visit("max_optimization_threads", config.max_optimization_threads);
    visit("prevent_unoptimized", config.prevent_unoptimized);
}

template <typename Wal, typename Visit>
void each_wal_field(Wal& wal, const Visit& visit) {
    visit("wal_capacity_mb", wal.wal_capacity_mb);
    visit("wal_segments_ahead", wal.wal_segments_ahead);
    visit("wal_retain_closed", wal.wal_retain_closed);
}

/// Visits the plain fields. Vectors, the sharding method and memory placements are handled apart.
template <typename Params, typename Visit>
void each_params_field(Params& params, const Visit& visit) {
    visit("shard_number", params.shard_number);
    visit("replication_factor", params.replication_factor);
    visit("write_consistency_factor", params.write_consistency_factor);
    visit("read_fan_out_factor", params.read_fan_out_factor);
    visit("read_fan_out_delay_ms", params.read_fan_out_delay_ms);
    visit("on_disk_payload", params.on_disk_payload);
}

template <typename Hnsw>
Json encode_hnsw(const Hnsw& hnsw) {
    auto json = Json::object();
    each_hnsw_field(hnsw, FieldWriter{json});
    return json;
}

HnswConfigDiff decode_hnsw(const Json& json) {
    HnswConfigDiff hnsw;
    each_hnsw_field(hnsw, FieldReader{json});
    return hnsw;
}

/// Writes the method's name and specific fields. The caller appends the memory placement.
struct MethodWriter {
    Json& json;

    Json& operator()(const ScalarQuantization& scalar) const {
        auto& section = json["scalar"];
        section["type"] = "int8";
        FieldWriter{section}("quantile", scalar.quantile);
        return section;
    }
    Json& operator()(const ProductQuantization& product) const {
        auto& section = json["product"];
        section["compression"] = enum_name(kCompressionWords, product.compression);
        return section;
    }
    Json& operator()(const BinaryQuantization& binary) const {
        auto& section = json["binary"] = Json::object();
        FieldWriter{section}("encoding", binary.encoding, kEncodingWords);
        FieldWriter{section}("query_encoding", binary.query_encoding, kQueryEncodingWords);
        return section;
    }
    Json& operator()(const TurboQuantization& turbo) const {
        auto& section = json["turbo"] = Json::object();
        FieldWriter{section}("bits", turbo.bits, kBitsWords);
        return section;
    }
};

Json encode_quantization(const QuantizationConfig& config) {
    Json json;
    const FieldWriter write{std::visit(MethodWriter{json}, config.method)};
    write("always_ram", config.always_ram);
    write("memory", config.memory);
    return json;
}

QuantizationConfig decode_quantization(const Json& json) {
    QuantizationConfig config;
    const FieldReader methods{json};
    const Json* section = nullptr;
    if (methods.given("scalar") != nullptr) {
        section = methods.given("scalar");
        FieldReader{*section}("quantile", config.method.emplace<ScalarQuantization>().quantile);
    } else if (methods.given("product") != nullptr) {
        section = methods.given("product");
        config.method =
            ProductQuantization{enum_value(kCompressionWords, section->at("compression"))};
    } else if (methods.given("binary") != nullptr) {
        section = methods.given("binary");
        auto& binary = config.method.emplace<BinaryQuantization>();
        FieldReader{*section}("encoding", binary.encoding, kEncodingWords);
        FieldReader{*section}("query_encoding", binary.query_encoding, kQueryEncodingWords);
    } else if (methods.given("turbo") != nullptr) {
        section = methods.given("turbo");
        FieldReader{*section}("bits", config.method.emplace<TurboQuantization>().bits, kBitsWords);
    } else {
        throw DecodeError{"unknown method of quantization"};
    }
    const FieldReader read{*section};
    read("always_ram", config.always_ram);
    read("memory", config.memory);
    return config;
}

Json encode_vector(const VectorParams& params) {
    Json json;
    json["size"] = params.size;
    json["distance"] = enum_name(kDistanceWords, params.distance);
    if (params.hnsw_config) json["hnsw_config"] = encode_hnsw(*params.hnsw_config);
    if (params.quantization)
        json["quantization_config"] = encode_quantization(*params.quantization);
    const FieldWriter write{json};
    write("on_disk", params.on_disk);
    write("memory", params.memory);
    write("datatype", params.datatype, kDatatypeWords);
    if (params.multivector) json["multivector_config"]["comparator"] = "max_sim";
    return json;
}

VectorParams decode_vector(const Json& json) {
    VectorParams params;
    params.size = value_as<std::uint32_t>(json.at("size"));
    params.distance = enum_value(kDistanceWords, json.at("distance"));
    const FieldReader read{json};
    if (const auto* hnsw = read.given("hnsw_config")) params.hnsw_config = decode_hnsw(*hnsw);
    if (const auto* quantization = read.given("quantization_config"))
        params.quantization = decode_quantization(*quantization);
    read("on_disk", params.on_disk);
    read("memory", params.memory);
    read("datatype", params.datatype, kDatatypeWords);
    params.multivector = read.given("multivector_config") != nullptr;
    return params;
}

Json encode_vectors(const VectorsConfig& vectors) {
    if (vectors.single) return encode_vector(vectors.by_name.at(""));
    auto json = Json::object();
    for (const auto& [name, params] : vectors.by_name)
        json[name] = encode_vector(params);
    return json;
}

VectorsConfig decode_vectors(const Json& json) {
    VectorsConfig vectors;
    const auto size = json.find("size");
    vectors.single = size != json.end() && size->is_number();
    if (vectors.single) {
        vectors.by_name[""] = decode_vector(json);
        return vectors;
    }
    for (const auto& [name, params] : json.items())
        vectors.by_name[name] = decode_vector(params);
    return vectors;
}

Json encode_sparse(const SparseVectorParams& params) {
    auto json = Json::object();
    if (params.index) {
        auto& index = json["index"] = Json::object();
        const FieldWriter write{index};
        write("full_scan_threshold", params.index->full_scan_threshold);
        write("on_disk", params.index->on_disk);
        write("memory", params.index->memory);
        write("datatype", params.index->datatype, kDatatypeWords);
    }
    FieldWriter{json}("modifier", params.modifier, kModifierWords);
    return json;
}

SparseVectorParams decode_sparse(const Json& json) {
    SparseVectorParams params;
    if (const auto* index = FieldReader{json}.given("index")) {
        auto& section = params.index.emplace();
        const FieldReader read{*index};
        read("full_scan_threshold", section.full_scan_threshold);
        read("on_disk", section.on_disk);
        read("memory", section.memory);
        read("datatype", section.datatype, kDatatypeWords);
    }
    FieldReader{json}("modifier", params.modifier, kModifierWords);
    return params;
}

Json encode_params(const CollectionParams& params) {
    Json json;
    json["vectors"] = encode_vectors(params.vectors);
    if (params.custom_sharding) json["sharding_method"] = "custom";
    each_params_field(params, FieldWriter{json});
    if (params.payload_memory) FieldWriter{json["payload"]}("memory", *params.payload_memory);
    if (params.id_tracker_memory)
        FieldWriter{json["id_tracker"]}("memory", *params.id_tracker_memory);
    for (const auto& [name, vector] : params.sparse_vectors)
        json["sparse_vectors"][name] = encode_sparse(vector);
    return json;
}

CollectionParams decode_params(const Json& json) {
    CollectionParams params;
    params.vectors = decode_vectors(json.at("vectors"));
    const auto method = json.find("sharding_method");
    params.custom_sharding = method != json.end() && *method == "custom";
    const FieldReader read{json};
    each_params_field(params, read);
    if (const auto* payload = read.given("payload"))
        FieldReader{*payload}("memory", params.payload_memory);
    if (const auto* ids = read.given("id_tracker"))
        FieldReader{*ids}("memory", params.id_tracker_memory);
    if (const auto* sparse = read.given("sparse_vectors")) {
        for (const auto& [name, vector] : sparse->items())
            params.sparse_vectors[name] = decode_sparse(vector);
    }
    return params;
}

Json encode_config(const CollectionConfig& config) {
    Json json;
    json["params"] = encode_params(config.params);
    json["hnsw_config"] = encode_hnsw(config.hnsw);
    each_optimizers_field(config.optimizers, FieldWriter{json["optimizer_config"], true});
    each_wal_field(config.wal, FieldWriter{json["wal_config"]});
    json["quantization_config"] =
        config.quantization ? encode_quantization(*config.quantization) : Json();
    if (!config.strict_mode_json.empty())
        json["strict_mode_config"] = Json::parse(config.strict_mode_json);
    if (!config.metadata_json.empty()) json["metadata"] = Json::parse(config.metadata_json);
    return json;
}

/// Whether vectors or payloads are read from files rather than kept in memory.
bool is_cold(const std::optional<Memory>& memory, bool on_disk) {
    return memory ? *memory == Memory::kCold : on_disk;
}

Json encode_segment_vector(const CollectionConfig& config, const VectorParams& params,
                           bool has_graph) {
    auto json = encode_vector(params);
    for (const auto* moved : {"hnsw_config", "on_disk", "memory"})
        json.erase(moved);
    json["storage_type"] =
        is_cold(params.memory, params.on_disk.value_or(false)) ? "ChunkedMmap" : "InRamChunkedMmap";
    const auto hnsw = params.hnsw_config.value_or(HnswConfigDiff()).applied_to(config.hnsw);
    json["index"]["type"] = has_graph ? "hnsw" : "plain";
    json["index"]["options"] = has_graph ? encode_hnsw(hnsw) : Json::object();
    if (!params.quantization && config.quantization)
        json["quantization_config"] = encode_quantization(*config.quantization);
    return json;
}

Json encode_segment_sparse(const SparseVectorParams& params) {
    auto json = encode_sparse(params);
    json["storage_type"] = "mmap";
    const auto given = params.index.value_or(SparseVectorParams::Index());
    if (params.index) json["index"].erase("on_disk");
    json["index"]["index_type"] =
        is_cold(given.memory, given.on_disk.value_or(false)) ? "Mmap" : "MutableRam";
    return json;
}

}  // namespace

std::string segment_config_api_json(const CollectionConfig& config,
                                    const std::set<std::string>& indexed) {
    const auto& params = config.params;
    Json json;
    auto& vectors = json["vector_data"] = Json::object();
    for (const auto& [name, vector] : params.vectors.by_name)
        vectors[name] = encode_segment_vector(config, vector, indexed.contains(name));
    for (const auto& [name, vector] : params.sparse_vectors)
        json["sparse_vector_data"][name] = encode_segment_sparse(vector);
    json["payload_storage_type"]["type"] =
        is_cold(params.payload_memory, params.on_disk_payload) ? "mmap" : "in_ram_mmap";
    FieldWriter{json}("id_tracker_memory", params.id_tracker_memory);
    return json.dump();
}

std::string collection_config_api_json(const CollectionConfig& config) {
    auto json = encode_config(config);
    // Stored configurations and the server's default settings may contain unknown keys.
    if (!config.strict_mode_json.empty())
        json["strict_mode_config"] = Json::parse(strip_unknown_limits(config.strict_mode_json));
    return json.dump();
}

std::string encode_collection_config(const CollectionConfig& config) {
    auto json = encode_config(config);
    if (config.created_at) json["created_at"] = *config.created_at;
    if (const auto& generations = config.params.vector_generations; generations.changes > 0) {
        auto& section = json["vector_lives"];
        section["changes"] = generations.changes;
        section["born"] = generations.added_at;
    }
    return json.dump();
}

Result<CollectionConfig> decode_collection_config(std::string_view text) {
    return decode_guarded<CollectionConfig>(text, [](const Json& json) {
        CollectionConfig config;
        config.params = decode_params(json.at("params"));
        config.hnsw = decode_hnsw(json.at("hnsw_config")).applied_to(HnswConfig{});
        each_optimizers_field(config.optimizers, FieldReader{json.at("optimizer_config")});
        each_wal_field(config.wal, FieldReader{json.at("wal_config")});
        const FieldReader read{json};
        if (const auto* quantization = read.given("quantization_config"))
            config.quantization = decode_quantization(*quantization);
        if (json.contains("strict_mode_config"))
            config.strict_mode_json = json["strict_mode_config"].dump();
        if (json.contains("metadata")) config.metadata_json = json["metadata"].dump();
        read("created_at", config.created_at);
        if (const auto* generations = read.given("vector_lives")) {
            FieldReader{*generations}("changes", config.params.vector_generations.changes);
            FieldReader{*generations}("born", config.params.vector_generations.added_at);
        }
        return config;
    });
}

Result<QuantizationConfig> decode_quantization_config(std::string_view text) {
    return decode_guarded<QuantizationConfig>(
        text, [](const Json& json) { return decode_quantization(json); });
}

std::string_view datatype_name(Datatype datatype) { return enum_name(kDatatypeWords, datatype); }
std::string_view distance_name(Distance distance) { return enum_name(kDistanceWords, distance); }

}  // namespace qdrantd::model
