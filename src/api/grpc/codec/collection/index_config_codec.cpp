// SPDX-License-Identifier: Apache-2.0
// How indexes and segments of a collection are built: HNSW, optimizers, compact codes.
#include <charconv>

#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/codec/enum_mapping.hpp"
#include "api/grpc/codec/decode_errors.hpp"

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
using SentQueryEncoding = qdrant::BinaryQuantizationQueryEncoding;
constexpr EnumMapping<QueryEncoding, SentQueryEncoding::Setting, 4> kQueryEncodings{
    {{QueryEncoding::kDefault, SentQueryEncoding::Default},
     {QueryEncoding::kBinary, SentQueryEncoding::Binary},
     {QueryEncoding::kScalar4Bits, SentQueryEncoding::Scalar4Bits},
     {QueryEncoding::kScalar8Bits, SentQueryEncoding::Scalar8Bits}}};

using Bits = model::TurboQuantization::Bits;
constexpr EnumMapping<Bits, qdrant::TurboQuantBitSize, 5> kBits{{{Bits::k1, qdrant::Bits1},
                                                           {Bits::k1_5, qdrant::Bits1_5},
                                                           {Bits::k2, qdrant::Bits2},
                                                           {Bits::k4, qdrant::Bits4},
                                                           {Bits::k8, qdrant::Bits8}}};

template <typename Own, typename EncodedResponse, std::size_t N>
Result<Own> own_or_refuse(const EnumMapping<Own, EncodedResponse, N>& pairs, EncodedResponse sent, std::string_view what) {
    if (const auto own = from_proto(pairs, sent)) return *own;
    return malformed(fmt::format("Cannot convert {}: {}", what, static_cast<int>(sent)));
}

/// What all methods have.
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
              own_or_refuse(kCompressions, product.compression(), "compression ratio"));
    return with_placement(product, method);
}

Result<model::QuantizationConfig> decode_method(const qdrant::BinaryQuantization& binary) {
    model::BinaryQuantization method;
    if (binary.has_encoding()) {
        QD_ASSIGN(method.encoding,
                  own_or_refuse(kEncodings, binary.encoding(), "binary quantization encoding"));
    }
    if (binary.has_query_encoding()) {
        QD_ASSIGN(method.query_encoding,
                  own_or_refuse(kQueryEncodings, binary.query_encoding().setting(),
                                "binary quantization query encoding"));
    }
    return with_placement(binary, method);
}

Result<model::QuantizationConfig> decode_method(const qdrant::TurboQuantization& turbo) {
    model::TurboQuantization method;
    if (turbo.has_bits()) {
        QD_ASSIGN(method.bits, own_or_refuse(kBits, turbo.bits(), "turbo quantization bits"));
    }
    return with_placement(turbo, method);
}

/// Of a QuantizationConfig or a QuantizationConfigDiff.
template <typename Message>
Result<model::QuantizationConfig> decode_codes(const Message& config) {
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
        auto& own = *out.mutable_scalar();
        own.set_type(qdrant::Int8);
        if (method.quantile) own.set_quantile(static_cast<float>(*method.quantile));
        put_placement(own);
    }
    void operator()(const model::ProductQuantization& method) const {
        auto& own = *out.mutable_product();
        own.set_compression(to_proto(kCompressions, method.compression));
        put_placement(own);
    }
    void operator()(const model::BinaryQuantization& method) const {
        auto& own = *out.mutable_binary();
        if (method.encoding) own.set_encoding(to_proto(kEncodings, *method.encoding));
        if (method.query_encoding) {
            own.mutable_query_encoding()->set_setting(
                to_proto(kQueryEncodings, *method.query_encoding));
        }
        put_placement(own);
    }
    void operator()(const model::TurboQuantization& method) const {
        auto& own = *out.mutable_turboquant();
        if (method.bits) own.set_bits(to_proto(kBits, *method.bits));
        put_placement(own);
    }

  private:
    void put_placement(auto& own) const {
        if (config.always_ram) own.set_always_ram(*config.always_ram);
        encode_memory_field(config.memory, own);
    }
};

}  // namespace

Result<model::Memory> decode_memory(qdrant::Memory memory) {
    return own_or_refuse(kMemories, memory, "memory placement");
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
    model::HnswConfigDiff own;
    if (hnsw.has_m()) own.m = hnsw.m();
    if (hnsw.has_ef_construct()) own.ef_construct = hnsw.ef_construct();
    if (hnsw.has_full_scan_threshold()) own.full_scan_threshold = hnsw.full_scan_threshold();
    if (hnsw.has_max_indexing_threads()) own.max_indexing_threads = hnsw.max_indexing_threads();
    if (hnsw.has_on_disk()) own.on_disk = hnsw.on_disk();
    if (hnsw.has_payload_m()) own.payload_m = hnsw.payload_m();
    if (hnsw.has_inline_storage()) own.inline_storage = hnsw.inline_storage();
    QD_TRY(decode_memory_field(hnsw, own.memory));
    return own;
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
    model::OptimizersConfigDiff own;
    if (config.has_deleted_threshold()) own.deleted_threshold = config.deleted_threshold();
    if (config.has_vacuum_min_vector_number())
        own.vacuum_min_vector_number = config.vacuum_min_vector_number();
    if (config.has_default_segment_number())
        own.default_segment_number = config.default_segment_number();
    if (config.has_max_segment_size()) own.max_segment_size = config.max_segment_size();
    if (config.has_memmap_threshold()) own.memmap_threshold = config.memmap_threshold();
    if (config.has_indexing_threshold()) own.indexing_threshold = config.indexing_threshold();
    if (config.has_flush_interval_sec()) own.flush_interval_sec = config.flush_interval_sec();
    if (config.has_prevent_unoptimized()) own.prevent_unoptimized = config.prevent_unoptimized();
    using Threads = qdrant::MaxOptimizationThreads;
    if (!config.has_max_optimization_threads()) {
        // Clients from before there was `auto` send the number alone.
        if (config.has_deprecated_max_optimization_threads())
            own.max_optimization_threads.emplace(config.deprecated_max_optimization_threads());
        return own;
    }
    const auto& threads = config.max_optimization_threads();
    if (threads.has_value()) {
        own.max_optimization_threads.emplace(threads.value());
    } else if (threads.has_setting() && threads.setting() == Threads::Auto) {
        own.max_optimization_threads.emplace(std::nullopt);
    } else {
        return malformed("Malformed max_optimization_threads: neither a value nor `Auto`");
    }
    return own;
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
        // Older clients read only this.
        out.set_deprecated_max_optimization_threads(*config.max_optimization_threads);
    }
    if (config.prevent_unoptimized) out.set_prevent_unoptimized(*config.prevent_unoptimized);
}

Result<model::QuantizationConfig> decode_quantization(const qdrant::QuantizationConfig& config) {
    return decode_codes(config);
}

Result<model::CollectionPatch::Quantization> decode_quantization_patch(
    const qdrant::QuantizationConfigDiff& config) {
    using Patch = model::CollectionPatch::Quantization;
    if (config.has_disabled()) return Patch(std::in_place, std::nullopt);
    QD_ASSIGN(const auto codes, decode_codes(config));
    return Patch(std::in_place, codes);
}

void encode(const model::QuantizationConfig& config, qdrant::QuantizationConfig& out) {
    std::visit(PutMethod{config, out}, config.method);
}

}  // namespace qdrantd::rpc
