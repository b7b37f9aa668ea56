// SPDX-License-Identifier: Apache-2.0
// Limits an operator sets for one collection (spec data.md §1.9, operations.md §5.1): what they are
// and whether a request keeps to them. How to use: parse once per configuration, then check
// requests while `enabled`. Pure. Thread safety: pure functions. Errors: parse gives kFormat,
// kValidation (out of range) and kUnsupported (a limit that this build cannot keep); the checks
// give kBadRequest with the texts of the spec.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::model {

/// An absent limit does not limit.
struct StrictMode {
    bool enabled = false;
    std::optional<std::uint64_t> max_query_limit;
    std::optional<std::uint64_t> max_timeout;  // seconds
    std::optional<std::uint64_t> search_max_hnsw_ef;
    std::optional<double> search_max_oversampling;
    std::optional<std::uint64_t> search_max_batchsize;
    std::optional<std::uint64_t> upsert_max_batchsize;
    std::optional<std::uint64_t> max_collection_vector_size_bytes;
    std::optional<std::uint64_t> max_collection_payload_size_bytes;
    std::optional<std::uint64_t> max_points_count;
    std::optional<std::uint64_t> filter_max_conditions;
    std::optional<std::uint64_t> condition_max_size;
    std::optional<std::uint64_t> max_payload_index_count;
    std::optional<std::uint64_t> read_rate_limit, write_rate_limit;  // operations per minute
    std::optional<std::uint64_t> max_resident_memory_percent;        // of the process
    std::map<std::string, std::uint64_t> max_rows;     // of multivectors, by their names
    std::map<std::string, std::uint64_t> max_indices;  // of sparse vectors, by their names
    bool search_allow_exact = true;
    bool unindexed_filtering_retrieve = true;
    bool unindexed_filtering_update = true;
    bool operator==(const StrictMode&) const = default;
};

/// From the JSON object kept in the configuration; an empty text gives no limits.
Result<StrictMode> parse_strict_mode(std::string_view json);
/// Whether it has limits that older builds refuse to read: of single vectors, and of memory.
[[nodiscard]] bool has_vector_or_memory_limits(const StrictMode& limits);

using FieldSchemas = std::map<JsonPath, FieldSchema>;

/// What the checks look requests up in.
struct StrictModeContext {
    const StrictMode& limits;
    const CollectionConfig& config;
    const FieldSchemas& schema;
};

/// `timeout_sec` as the request gave it.
Status check_timeout(const StrictMode& limits, std::optional<std::uint64_t> timeout_sec);
Status check_queries(const StrictModeContext& context, const std::vector<QueryRequest>& requests);
Status check_batch_size(const StrictMode& limits, std::size_t queries);
/// Of one stage of a query, or of one query of a batch.
Status check_query_stage(const StrictModeContext& context, const QueryRequest& request);
/// What a query reads of payloads beside its filters.
enum class FieldUsage : std::uint8_t { kNumber, kGeoPoint, kDatetime, kGroups };
Status check_field_use(const StrictModeContext& context, const JsonPath& key, FieldUsage use);
Status check_scroll(const StrictModeContext& context, const ScrollRequest& request);
Status check_count(const StrictModeContext& context, const CountRequest& request);
Status check_update(const StrictModeContext& context, const UpdateOperation& operation);

/// A field that a filter asks about and no index answers for, and the indexes that would.
struct MissingIndex {
    JsonPath field;
    std::vector<FieldSchema> choices;  // the simplest first
};
/// Each field once.
std::vector<MissingIndex> missing_indexes(const FieldSchemas& schema, const Filter& filter);

/// Rows of multivectors and indices of sparse vectors that are to be stored.
Status check_vector_lengths(const StrictMode& limits, const UpdateOperation& operation);
/// Before one more index; `existing` are there.
Status check_index_count(const StrictMode& limits, std::size_t existing);

/// What a collection holds, as estimates.
struct StoredSizes {
    std::uint64_t points = 0;
    std::uint64_t vector_bytes = 0;
    std::uint64_t payload_bytes = 0;
    std::uint64_t resident_percent = 0;  // of all memory, by the process that checks
};

/// Does the operation add to what check_size_limits() bounds, under these limits?
[[nodiscard]] bool is_subject_to_size_limits(const StrictMode& limits, const UpdateOperation& operation);
/// REQUIRES: grows(limits, operation). The operation that crosses a limit is the last one accepted.
Status check_size_limits(const StrictMode& limits, const UpdateOperation& operation,
                    const StoredSizes& stored);

/// Leaf conditions of all clauses, those of nested filters included.
[[nodiscard]] std::size_t count_conditions(const Filter& filter);
[[nodiscard]] std::size_t count_conditions(const std::optional<Filter>& filter);

}  // namespace qdrantd::model
