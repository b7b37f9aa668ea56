// SPDX-License-Identifier: Apache-2.0
// The configuration of a collection: what a create request sets, what is stored, and what the
// collection info returns. An absent option was not given and is not echoed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/config/vector_config.hpp>
#include <qdrantd/model/config/vector_generations.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::model {

struct OptimizersConfig {
    double deleted_threshold = 0.2;
    std::uint64_t vacuum_min_vector_number = 1000;
    std::uint64_t default_segment_number = 0;
    std::optional<std::uint64_t> max_segment_size;
    std::optional<std::uint64_t> memmap_threshold;
    std::uint64_t indexing_threshold = 10000;  // KiB of raw vectors; 0 disables indexing.
    std::uint64_t flush_interval_sec = 5;
    std::optional<std::uint64_t> max_optimization_threads;  // 0 disables optimization.
    std::optional<bool> prevent_unoptimized;
    /// If disabled, no vectors are indexed and no segments are rebuilt. Existing indexes stay in
    /// use.
    [[nodiscard]] bool is_disabled() const { return max_optimization_threads == 0U; }
    bool operator==(const OptimizersConfig&) const = default;
};

struct OptimizersConfigDiff {
    std::optional<double> deleted_threshold;
    std::optional<std::uint64_t> vacuum_min_vector_number, default_segment_number, max_segment_size,
        memmap_threshold, indexing_threshold, flush_interval_sec;
    /// The outer optional says whether the field was given. The inner one is empty for "auto".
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

/// Once the collection exists, add and remove vector names only through vector_generations.hpp.
struct CollectionParams {
    VectorsConfig vectors;
    std::map<std::string, SparseVectorParams> sparse_vectors;  // No name is also in `vectors`.
    VectorGenerations vector_generations;
    /// Clients address shards by shard key, and `shard_number` is the number of shards per key.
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

/// The parameters of a text index, as the client gave them.
struct TextIndexParams {
    std::optional<text::Tokenizer> tokenizer;
    std::optional<std::uint64_t> min_token_len, max_token_len;  // In characters.
    std::optional<bool> lowercase, ascii_folding, phrase_matching;
    std::optional<text::Stopwords> stopwords;
    /// The language of the Snowball stemmer. An empty string explicitly disables stemming.
    std::optional<std::string> stemmer;
    bool scoring = false;  // Enables BM25.
    [[nodiscard]] text::AnalyzerOptions analyzer() const;
    bool operator==(const TextIndexParams&) const = default;
};

/// The definition of a payload index. `object_form` records whether it was given as an object or as
/// a type name, so that it is echoed in the same form.
struct FieldSchema {
    FieldType type = FieldType::kKeyword;
    bool object_form = false;
    std::optional<bool> is_tenant, is_principal, on_disk, enable_hnsw, lookup, range, prefix;
    std::optional<Memory> memory;
    /// The array whose objects are indexed individually. The path ends with [].
    std::optional<JsonPath> nested;
    TextIndexParams text;  // Used by kText only.
    bool operator==(const FieldSchema&) const = default;
};

struct CollectionConfig {
    CollectionParams params;
    HnswConfig hnsw;
    OptimizersConfig optimizers;
    WalConfig wal;
    std::optional<QuantizationConfig> quantization;
    /// Microseconds since the epoch. Absent if the creating version did not record it.
    std::optional<std::int64_t> created_at;
    /// The strict mode settings (see strict_mode.hpp) and the metadata, as the JSON objects that
    /// are echoed. An empty string means that none is set.
    std::string strict_mode_json;
    std::string metadata_json;
    bool operator==(const CollectionConfig&) const = default;
};

/// The fields of a create request. Absent fields take the server's defaults.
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
    std::string strict_mode_json, metadata_json;  // JSON objects, or empty if not given.
    /// With custom sharding: the initial shards, numbered as in the snapshot that they come from.
    ShardKeys keys;
    /// Without custom sharding: the shard ids. If empty, they count up from 0.
    std::vector<ShardId> numbers;
};

/// The fields that a PATCH request may change.
struct CollectionPatch {
    /// Replaces the whole quantization config. An empty inner optional disables quantization.
    using Quantization = std::optional<std::optional<QuantizationConfig>>;
    struct VectorPatch {
        std::optional<HnswConfigDiff> hnsw_config;
        Quantization quantization;
        std::optional<bool> on_disk;
        std::optional<Memory> memory;
    };
    std::map<std::string, VectorPatch> vectors;
    // Given fields replace the current ones.
    std::map<std::string, SparseVectorParams> sparse_vectors;
    Quantization quantization;
    std::optional<Memory> id_tracker_memory;
    std::optional<std::uint32_t> replication_factor, write_consistency_factor, read_fan_out_factor;
    std::optional<std::uint64_t> read_fan_out_delay_ms;
    std::optional<bool> on_disk_payload;
    std::optional<Memory> payload_memory;
    HnswConfigDiff hnsw;
    OptimizersConfigDiff optimizers;
    std::string strict_mode_json;  // Merged field by field. Empty if not given.
    // Merged at the top level, where null removes a key. Empty if not given.
    std::string metadata_json;
};

}  // namespace qdrantd::model
