// SPDX-License-Identifier: Apache-2.0
// Converts the HNSW, optimizer and quantization settings of a collection.
#include <charconv>

#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"
#include "api/grpc/codec/enum_mapping.hpp"

namespace qdrantd::grpc_api {

namespace {

constexpr EnumMapping<model::Memory, qdrant::Memory, 3> kMemories{
    {{model::Memory::kCold, qdrant::Memory::Cold},
     {model::Memory::kCached, qdrant::Memory::Cached},
     {model::Memory::kPinned, qdrant::Memory::Pinned}}};

using Compression = model::ProductQuantization::Compression;
constexpr EnumMapping<Compression, qdrant::CompressionRatio, 5> kCompressions{
    {{Compression::kX4, qdrant::x4},
     {Compression::kX8, qdrant::x8},
     {Compression::kX16, qdrant::x16},
     {Compression::kX32, qdrant::x32},
     {Compression::kX64, qdrant::x64}}};

using Encoding = model::BinaryQuantization::Encoding;
constexpr EnumMapping<Encoding, qdrant::BinaryQuantizationEncoding, 3> kEncodings{
    {{Encoding::kOneBit, qdrant::OneBit},
     {Encoding::kTwoBits, qdrant::TwoBits},
     {Encoding::kOneAndHalfBits, qdrant::OneAndHalfBits}}};

using QueryEncoding = model::BinaryQuantization::QueryEncoding;
using ProtoQueryEncoding = qdrant::BinaryQuantizationQueryEncoding;
constexpr EnumMapping<QueryEncoding, ProtoQueryEncoding::Setting, 4> kQueryEncodings{
    {{QueryEncoding::kDefault, ProtoQueryEncoding::Default},
     {QueryEncoding::kBinary, ProtoQueryEncoding::Binary},
     {QueryEncoding::kScalar4Bits, ProtoQueryEncoding::Scalar4Bits},
     {QueryEncoding::kScalar8Bits, ProtoQueryEncoding::Scalar8Bits}}};

using Bits = model::TurboQuantization::Bits;
constexpr EnumMapping<Bits, qdrant::TurboQuantBitSize, 5> kBits{{{Bits::k1, qdrant::Bits1},
                                                                 {Bits::k1_5, qdrant::Bits1_5},
                                                                 {Bits::k2, qdrant::Bits2},
                                                                 {Bits::k4, qdrant::Bits4},
                                                                 {Bits::k8, qdrant::Bits8}}};

template <typename ModelEnum, typename ProtoEnum, std::size_t N>
Result<ModelEnum> decode_enum(const EnumMapping<ModelEnum, ProtoEnum, N>& pairs, ProtoEnum value,
                              std::string_view description) {
    if (const auto decoded = from_proto(pairs, value)) return *decoded;
    return malformed(fmt::format("Cannot convert {}: {}", description, static_cast<int>(value)));
}

/// Adds the memory placement fields, which all quantization methods have.
template <typename Message>
Result<model::QuantizationConfig> with_placement(const Message& from, auto method) {
    model::QuantizationConfig config;
    config.method = method;
    if (from.has_always_ram()) config.always_ram = from.always_ram();
    QD_TRY(decode_memory_field(from, config.memory));
    return config;
}

Result<model::QuantizationConfig> decode_method(const qdrant::ScalarQuantization& scalar) {
    if (scalar.type() != qdrant::Int8) return malformed("Unknown quantization type");
    model::ScalarQuantization method;
    if (scalar.has_quantile()) method.quantile = widen_float(scalar.quantile());
    return with_placement(scalar, method);
}

Result<model::QuantizationConfig> decode_method(const qdrant::ProductQuantization& product) {
    model::ProductQuantization method;
    QD_ASSIGN(method.compression,
              decode_enum(kCompressions, product.compression(), "compression ratio"));
    return with_placement(product, method);
}

Result<model::QuantizationConfig> decode_method(const qdrant::BinaryQuantization& binary) {
    model::BinaryQuantization method;
    if (binary.has_encoding()) {
        QD_ASSIGN(method.encoding,
                  decode_enum(kEncodings, binary.encoding(), "binary quantization encoding"));
    }
    if (binary.has_query_encoding()) {
        QD_ASSIGN(method.query_encoding,
                  decode_enum(kQueryEncodings, binary.query_encoding().setting(),
                              "binary quantization query encoding"));
    }
    return with_placement(binary, method);
}

Result<model::QuantizationConfig> decode_method(const qdrant::TurboQuantization& turbo) {
    model::TurboQuantization method;
    if (turbo.has_bits()) {
        QD_ASSIGN(method.bits, decode_enum(kBits, turbo.bits(), "turbo quantization bits"));
    }
    return with_placement(turbo, method);
}

/// Accepts QuantizationConfig and QuantizationConfigDiff.
template <typename Message>
Result<model::QuantizationConfig> decode_quantization_method(const Message& config) {
    if (config.has_scalar()) return decode_method(config.scalar());
    if (config.has_product()) return decode_method(config.product());
    if (config.has_binary()) return decode_method(config.binary());
    if (config.has_turboquant()) return decode_method(config.turboquant());
    return malformed("Unable to convert quantization config: no method is given");
}

struct PutMethod {
    const model::QuantizationConfig& config;
    qdrant::QuantizationConfig& out;

    void operator()(const model::ScalarQuantization& method) const {
        auto& target = *out.mutable_scalar();
        target.set_type(qdrant::Int8);
        if (method.quantile) target.set_quantile(static_cast<float>(*method.quantile));
        put_placement(target);
    }
    void operator()(const model::ProductQuantization& method) const {
        auto& target = *out.mutable_product();
        target.set_compression(to_proto(kCompressions, method.compression));
        put_placement(target);
    }
    void operator()(const model::BinaryQuantization& method) const {
        auto& target = *out.mutable_binary();
        if (method.encoding) target.set_encoding(to_proto(kEncodings, *method.encoding));
        if (method.query_encoding) {
            target.mutable_query_encoding()->set_setting(
                to_proto(kQueryEncodings, *method.query_encoding));
        }
        put_placement(target);
    }
    void operator()(const model::TurboQuantization& method) const {
        auto& target = *out.mutable_turboquant();
        if (method.bits) target.set_bits(to_proto(kBits, *method.bits));
        put_placement(target);
    }

  private:
    void put_placement(auto& target) const {
        if (config.always_ram) target.set_always_ram(*config.always_ram);
        encode_memory_field(config.memory, target);
    }
};

}  // namespace

Result<model::Memory> decode_memory(qdrant::Memory memory) {
    return decode_enum(kMemories, memory, "memory placement");
}
qdrant::Memory encode_memory(model::Memory memory) { return to_proto(kMemories, memory); }

double widen_float(float value) {
    char text[32];
    const auto end = std::to_chars(text, text + sizeof text, value).ptr;
    double wide = 0;
    std::from_chars(text, end, wide);
    return wide;
}

Result<model::HnswConfigDiff> decode_hnsw(const qdrant::HnswConfigDiff& hnsw) {
    model::HnswConfigDiff target;
    if (hnsw.has_m()) target.m = hnsw.m();
    if (hnsw.has_ef_construct()) target.ef_construct = hnsw.ef_construct();
    if (hnsw.has_full_scan_threshold()) target.full_scan_threshold = hnsw.full_scan_threshold();
    if (hnsw.has_max_indexing_threads()) target.max_indexing_threads = hnsw.max_indexing_threads();
    if (hnsw.has_on_disk()) target.on_disk = hnsw.on_disk();
    if (hnsw.has_payload_m()) target.payload_m = hnsw.payload_m();
    if (hnsw.has_inline_storage()) target.inline_storage = hnsw.inline_storage();
    QD_TRY(decode_memory_field(hnsw, target.memory));
    return target;
}

void encode(const model::HnswConfigDiff& hnsw, qdrant::HnswConfigDiff& out) {
    if (hnsw.m) out.set_m(*hnsw.m);
    if (hnsw.ef_construct) out.set_ef_construct(*hnsw.ef_construct);
    if (hnsw.full_scan_threshold) out.set_full_scan_threshold(*hnsw.full_scan_threshold);
    if (hnsw.max_indexing_threads) out.set_max_indexing_threads(*hnsw.max_indexing_threads);
    if (hnsw.on_disk) out.set_on_disk(*hnsw.on_disk);
    if (hnsw.payload_m) out.set_payload_m(*hnsw.payload_m);
    if (hnsw.inline_storage) out.set_inline_storage(*hnsw.inline_storage);
    encode_memory_field(hnsw.memory, out);
}

Result<model::OptimizersConfigDiff> decode_optimizers(const qdrant::OptimizersConfigDiff& config) {
    model::OptimizersConfigDiff target;
    if (config.has_deleted_threshold()) target.deleted_threshold = config.deleted_threshold();
    if (config.has_vacuum_min_vector_number())
        target.vacuum_min_vector_number = config.vacuum_min_vector_number();
    if (config.has_default_segment_number())
        target.default_segment_number = config.default_segment_number();
    if (config.has_max_segment_size()) target.max_segment_size = config.max_segment_size();
    if (config.has_memmap_threshold()) target.memmap_threshold = config.memmap_threshold();
    if (config.has_indexing_threshold()) target.indexing_threshold = config.indexing_threshold();
    if (config.has_flush_interval_sec()) target.flush_interval_sec = config.flush_interval_sec();
    if (config.has_prevent_unoptimized()) target.prevent_unoptimized = config.prevent_unoptimized();
    using Threads = qdrant::MaxOptimizationThreads;
    if (!config.has_max_optimization_threads()) {
        // Clients that predate `auto` send only the deprecated numeric field.
        if (config.has_deprecated_max_optimization_threads())
            target.max_optimization_threads.emplace(config.deprecated_max_optimization_threads());
        return target;
    }
    const auto& threads = config.max_optimization_threads();
    if (threads.has_value()) {
        target.max_optimization_threads.emplace(threads.value());
    } else if (threads.has_setting() && threads.setting() == Threads::Auto) {
        target.max_optimization_threads.emplace(std::nullopt);
    } else {
        return malformed("Malformed max_optimization_threads: neither a value nor `Auto`");
    }
    return target;
}

void encode(const model::OptimizersConfig& config, qdrant::OptimizersConfigDiff& out) {
    out.set_deleted_threshold(config.deleted_threshold);
    out.set_vacuum_min_vector_number(config.vacuum_min_vector_number);
    out.set_default_segment_number(config.default_segment_number);
    if (config.max_segment_size) out.set_max_segment_size(*config.max_segment_size);
    if (config.memmap_threshold) out.set_memmap_threshold(*config.memmap_threshold);
    out.set_indexing_threshold(config.indexing_threshold);
    out.set_flush_interval_sec(config.flush_interval_sec);
    if (config.max_optimization_threads) {
        out.mutable_max_optimization_threads()->set_value(*config.max_optimization_threads);
        // Older clients read only the deprecated field.
        out.set_deprecated_max_optimization_threads(*config.max_optimization_threads);
    }
    if (config.prevent_unoptimized) out.set_prevent_unoptimized(*config.prevent_unoptimized);
}

Result<model::QuantizationConfig> decode_quantization(const qdrant::QuantizationConfig& config) {
    return decode_quantization_method(config);
}

Result<model::CollectionPatch::Quantization> decode_quantization_patch(
    const qdrant::QuantizationConfigDiff& config) {
    using Patch = model::CollectionPatch::Quantization;
    if (config.has_disabled()) return Patch(std::in_place, std::nullopt);
    QD_ASSIGN(const auto quantization, decode_quantization_method(config));
    return Patch(std::in_place, quantization);
}

void encode(const model::QuantizationConfig& config, qdrant::QuantizationConfig& out) {
    std::visit(PutMethod{config, out}, config.method);
}

}  // namespace qdrantd::grpc_api
