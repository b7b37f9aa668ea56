// SPDX-License-Identifier: Apache-2.0
// Describes how the vectors of a collection are stored, compared, indexed and quantized. An absent
// option was not given and is not echoed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>

namespace qdrantd::model {

enum class Distance : std::uint8_t { kCosine, kEuclid, kDot, kManhattan };
enum class Datatype : std::uint8_t { kFloat32, kFloat16, kUint8, kTurbo4, kTurbo8, kTurbo16 };
enum class Memory : std::uint8_t { kCold, kCached, kPinned };

struct HnswConfig {
    std::uint64_t m = 16;
    std::uint64_t ef_construct = 100;
    std::uint64_t full_scan_threshold = 10000;  // KiB of raw vectors.
    std::uint64_t max_indexing_threads = 0;
    bool on_disk = false;
    std::optional<Memory> memory;
    std::optional<std::uint64_t> payload_m;
    std::optional<bool> inline_storage;
    bool operator==(const HnswConfig&) const = default;
};

/// The HNSW fields that were given in a request or for one vector.
struct HnswConfigDiff {
    std::optional<std::uint64_t> m, ef_construct, full_scan_threshold, max_indexing_threads;
    std::optional<bool> on_disk;
    std::optional<Memory> memory;
    std::optional<std::uint64_t> payload_m;
    std::optional<bool> inline_storage;
    bool operator==(const HnswConfigDiff&) const = default;
    /// Returns `base` with the given fields replaced.
    [[nodiscard]] HnswConfig applied_to(HnswConfig base) const;
    /// Fields given in `later` replace those of this diff.
    void merge(const HnswConfigDiff& later);
};

struct ScalarQuantization {  // Quantizes to int8.
    std::optional<double> quantile;
    bool operator==(const ScalarQuantization&) const = default;
};
struct ProductQuantization {
    enum class Compression : std::uint8_t { kX4, kX8, kX16, kX32, kX64 };
    Compression compression = Compression::kX4;
    bool operator==(const ProductQuantization&) const = default;
};
struct BinaryQuantization {
    enum class Encoding : std::uint8_t { kOneBit, kTwoBits, kOneAndHalfBits };
    enum class QueryEncoding : std::uint8_t { kDefault, kBinary, kScalar4Bits, kScalar8Bits };
    std::optional<Encoding> encoding;  // The default is one bit.
    std::optional<QueryEncoding> query_encoding;
    bool operator==(const BinaryQuantization&) const = default;
};
struct TurboQuantization {
    enum class Bits : std::uint8_t { k1, k1_5, k2, k4, k8 };
    std::optional<Bits> bits;  // The default is 4.
    bool operator==(const TurboQuantization&) const = default;
};
/// Quantized vectors are stored in addition to the original ones.
struct QuantizationConfig {
    std::variant<ScalarQuantization, ProductQuantization, BinaryQuantization, TurboQuantization>
        method;
    std::optional<bool> always_ram;
    std::optional<Memory> memory;
    bool operator==(const QuantizationConfig&) const = default;
};

struct VectorParams {
    std::uint32_t size = 0;
    Distance distance = Distance::kCosine;
    std::optional<Datatype> datatype;  // The default is float32.
    /// Each point has any number of rows, and each query row is scored by its best match (MaxSim).
    bool multivector = false;
    std::optional<HnswConfigDiff> hnsw_config;
    std::optional<QuantizationConfig> quantization;  // Defaults to the collection's.
    std::optional<bool> on_disk;
    std::optional<Memory> memory;
    bool operator==(const VectorParams&) const = default;
};

enum class SparseModifier : std::uint8_t { kNone, kIdf };
struct SparseVectorParams {
    struct Index {
        std::optional<std::uint64_t> full_scan_threshold;  // In vectors; the default is 5000.
        std::optional<bool> on_disk;
        std::optional<Memory> memory;
        std::optional<Datatype> datatype;  // float32, float16 or uint8.
        bool operator==(const Index&) const = default;
    };
    std::optional<Index> index;
    std::optional<SparseModifier> modifier;
    [[nodiscard]] bool uses_idf() const { return modifier == SparseModifier::kIdf; }
    bool operator==(const SparseVectorParams&) const = default;
};

/// `single` is set if one unnamed vector was given as an object rather than in a map, so that it is
/// echoed in the same form. The unnamed vector has the name "".
struct VectorsConfig {
    bool single = false;
    std::map<std::string, VectorParams> by_name;
    bool operator==(const VectorsConfig&) const = default;
};

}  // namespace qdrantd::model
