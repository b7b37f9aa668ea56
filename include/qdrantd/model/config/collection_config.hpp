// SPDX-License-Identifier: Apache-2.0
// Configuration of a collection: what a create request sets, what is stored, and what the
// collection info echoes (spec data.md §2.2-2.6). An absent option was not given and is not echoed.
// Thread safety: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/config/vector_config.hpp>
#include <qdrantd/model/config/vector_generations.hpp>
#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::model {

struct OptimizersConfig {
    double deleted_threshold = 0.2;
    std::uint64_t vacuum_min_vector_number = 1000;
    std::uint64_t default_segment_number = 0;
    std::optional<std::uint64_t> max_segment_size;
    std::optional<std::uint64_t> memmap_threshold;
    std::uint64_t indexing_threshold = 10000;  // KiB of raw vectors; 0 = never index
    std::uint64_t flush_interval_sec = 5;
    std::optional<std::uint64_t> max_optimization_threads;  // 0 = no optimization
    std::optional<bool> prevent_unoptimized;
    /// Neither graphs grow nor are segments rebuilt; what is built already serves on.
    [[nodiscard]] bool is_disabled() const { return max_optimization_threads == 0U; }
    bool operator==(const OptimizersConfig&) const = default;
};

struct OptimizersConfigDiff {
    std::optional<double> deleted_threshold;
    std::optional<std::uint64_t> vacuum_min_vector_number, default_segment_number, max_segment_size,
        memmap_threshold, indexing_threshold, flush_interval_sec;
    /// Outer: given. Inner: a number, or "auto", which unsets it.
    std::optional<std::optional<std::uint64_t>> max_optimization_threads;
    std::optional<bool> prevent_unoptimized;
    void apply_to(OptimizersConfig& config) const;
};

struct WalConfig {
    std::uint64_t wal_capacity_mb = 32;
    std::uint64_t wal_segments_ahead = 0;
    std::uint64_t wal_retain_closed = 1;
    bool operator==(const WalConfig&) const = default;
};

/// Names of vectors are added and removed by vector_generations.hpp once the collection is there.
struct CollectionParams {
    VectorsConfig vectors;
    std::map<std::string, SparseVectorParams> sparse_vectors;  // no name is also in `vectors`
    VectorGenerations vector_generations;
    /// Users name the shards by keys; `shard_number` counts the shards of each key.
    bool custom_sharding = false;
    std::uint32_t shard_number = 1;
    std::uint32_t replication_factor = 1;
    std::uint32_t write_consistency_factor = 1;
    std::optional<std::uint32_t> read_fan_out_factor;
    std::optional<std::uint64_t> read_fan_out_delay_ms;
    bool on_disk_payload = true;
    std::optional<Memory> payload_memory;
    std::optional<Memory> id_tracker_memory;
    [[nodiscard]] bool has_vector(const std::string& name) const {
        return vectors.by_name.contains(name) || sparse_vectors.contains(name);
    }
    bool operator==(const CollectionParams&) const = default;
};

enum class FieldType : std::uint8_t {
    kKeyword,
    kInteger,
    kFloat,
    kBool,
    kGeo,
    kDatetime,
    kUuid,
    kText
};

/// Parameters of a text index as they were given (spec data.md §4.3).
struct TextIndexParams {
    std::optional<text::Tokenizer> tokenizer;
    std::optional<std::uint64_t> min_token_len, max_token_len;  // characters
    std::optional<bool> lowercase, ascii_folding, phrase_matching;
    std::optional<text::Stopwords> stopwords;
    /// Language of the Snowball stemmer; "" = explicitly none.
    std::optional<std::string> stemmer;
    bool scoring = false;  // BM25
    [[nodiscard]] text::AnalyzerOptions analyzer() const;
    bool operator==(const TextIndexParams&) const = default;
};

/// Definition of a payload index. `object_form` says how it was given and so how it is echoed.
struct FieldSchema {
    FieldType type = FieldType::kKeyword;
    bool object_form = false;
    std::optional<bool> is_tenant, is_principal, on_disk, enable_hnsw, lookup, range, prefix;
    std::optional<Memory> memory;
    /// The array whose objects are indexed one by one; ends with [].
    std::optional<JsonPath> nested;
    TextIndexParams text;  // of kText
    bool operator==(const FieldSchema&) const = default;
};

struct CollectionConfig {
    CollectionParams params;
    HnswConfig hnsw;
    OptimizersConfig optimizers;
    WalConfig wal;
    std::optional<QuantizationConfig> quantization;
    /// Microseconds since the epoch; absent for collections of builds that did not note it.
    std::optional<std::int64_t> created_at;
    /// Strict-mode settings (read by strict_mode.hpp) and metadata as JSON objects, as they are
    /// echoed; empty = not set.
    std::string strict_mode_json;
    std::string metadata_json;
    bool operator==(const CollectionConfig&) const = default;
};

/// What a create request may say (spec data.md §2.2); absent fields take the server's defaults.
struct CreateCollection {
    VectorsConfig vectors;
    std::map<std::string, SparseVectorParams> sparse_vectors;
    std::optional<QuantizationConfig> quantization;
    std::optional<Memory> id_tracker_memory;
    bool custom_sharding = false;
    std::optional<std::uint32_t> shard_number, replication_factor, write_consistency_factor;
    std::optional<bool> on_disk_payload;
    std::optional<Memory> payload_memory;
    HnswConfigDiff hnsw;
    OptimizersConfigDiff optimizers;
    std::optional<std::uint64_t> wal_capacity_mb, wal_segments_ahead, wal_retain_closed;
    std::string strict_mode_json, metadata_json;  // JSON objects; empty = not given
    /// With custom sharding: the shards that it begins with, as a snapshot numbers them.
    ShardKeys keys;
    /// Without it: the numbers of its shards; none: 0 and up.
    std::vector<ShardId> numbers;
};

/// What a PATCH may change (spec data.md §2.5).
struct CollectionPatch {
    /// Replaces the codes as a whole; nothing inside: none from now on.
    using Quantization = std::optional<std::optional<QuantizationConfig>>;
    struct VectorPatch {
        std::optional<HnswConfigDiff> hnsw_config;
        Quantization quantization;
        std::optional<bool> on_disk;
        std::optional<Memory> memory;
    };
    std::map<std::string, VectorPatch> vectors;
    std::map<std::string, SparseVectorParams> sparse_vectors;  // what is given replaces
    Quantization quantization;
    std::optional<Memory> id_tracker_memory;
    std::optional<std::uint32_t> replication_factor, write_consistency_factor, read_fan_out_factor;
    std::optional<std::uint64_t> read_fan_out_delay_ms;
    std::optional<bool> on_disk_payload;
    std::optional<Memory> payload_memory;
    HnswConfigDiff hnsw;
    OptimizersConfigDiff optimizers;
    std::string strict_mode_json;  // merged field by field; empty = not given
    std::string metadata_json;     // merged at top level, null removes; empty = not given
};

}  // namespace qdrantd::model
