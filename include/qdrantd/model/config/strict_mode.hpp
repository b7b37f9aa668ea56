// SPDX-License-Identifier: Apache-2.0
// Strict mode: the limits that an operator sets for one collection, and the checks of requests
// against them.
// How to use: parse the limits once per configuration, then check requests if `enabled` is set.
// Errors: parsing returns kFormat, or kValidation for a value that is out of range. The checks
// return kBadRequest with Qdrant's texts.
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
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/query/query.hpp>

namespace qdrantd::model {

/// An absent limit is not enforced.
struct StrictMode {
    bool enabled = false;
    std::optional<std::uint64_t> max_query_limit;
    std::optional<std::uint64_t> max_timeout;  // In seconds.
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
    std::optional<std::uint64_t> read_rate_limit, write_rate_limit;  // Operations per minute.
    std::optional<std::uint64_t> max_resident_memory_percent;  // Applies to the whole process.
    std::map<std::string, std::uint64_t> max_rows;             // Vectors per multivector, by name.
    std::map<std::string, std::uint64_t> max_indices;  // Indices per sparse vector, by name.
    bool search_allow_exact = true;
    bool unindexed_filtering_retrieve = true;
    bool unindexed_filtering_update = true;
    bool operator==(const StrictMode&) const = default;
};

/// Parses the JSON object stored in the configuration. An empty text sets no limits.
Result<StrictMode> parse_strict_mode(std::string_view json);
/// Whether any limit is one that older versions reject: a per-vector limit or the memory limit.
[[nodiscard]] bool has_vector_or_memory_limits(const StrictMode& limits);

using FieldSchemas = std::map<JsonPath, FieldSchema>;

/// The collection state against which requests are checked.
struct StrictModeContext {
    const StrictMode& limits;
    const CollectionConfig& config;
    const FieldSchemas& schema;
};

/// `timeout_sec` is the timeout that the request gave, if any.
Status check_timeout(const StrictMode& limits, std::optional<std::uint64_t> timeout_sec);
Status check_queries(const StrictModeContext& context, const std::vector<QueryRequest>& requests);
Status check_batch_size(const StrictMode& limits, std::size_t queries);
/// Checks one stage of a query, or one query of a batch.
Status check_query_stage(const StrictModeContext& context, const QueryRequest& request);
/// The ways in which a query reads a payload field outside of filters.
enum class FieldUsage : std::uint8_t { kNumber, kGeoPoint, kDatetime, kGroups };
Status check_field_use(const StrictModeContext& context, const JsonPath& key, FieldUsage use);
Status check_scroll(const StrictModeContext& context, const ScrollRequest& request);
Status check_count(const StrictModeContext& context, const CountRequest& request);
Status check_update(const StrictModeContext& context, const UpdateOperation& operation);

/// A filtered field that has no suitable index, and the indexes that would serve it.
struct MissingIndex {
    JsonPath field;
    std::vector<FieldSchema> choices;  // The simplest comes first.
};
/// Returns each field once.
std::vector<MissingIndex> missing_indexes(const FieldSchemas& schema, const Filter& filter);

/// Checks the lengths of the multivectors and sparse vectors that the operation stores.
Status check_vector_lengths(const StrictMode& limits, const UpdateOperation& operation);
/// Checks whether an index may be added to the `existing` ones.
Status check_index_count(const StrictMode& limits, std::size_t existing);

/// The estimated size of a collection.
struct StoredSizes {
    std::uint64_t points = 0;
    std::uint64_t vector_bytes = 0;
    std::uint64_t payload_bytes = 0;
    std::uint64_t resident_percent = 0;  // The checking process's share of total memory.
};

/// Whether the operation adds to something that check_size_limits() bounds under these limits.
[[nodiscard]] bool is_subject_to_size_limits(const StrictMode& limits,
                                             const UpdateOperation& operation);
/// The operation that crosses a limit is the last one accepted.
/// REQUIRES: is_subject_to_size_limits(limits, operation).
Status check_size_limits(const StrictMode& limits, const UpdateOperation& operation,
                         const StoredSizes& stored);

/// Counts the leaf conditions of all clauses, including those of nested filters.
[[nodiscard]] std::size_t count_conditions(const Filter& filter);
[[nodiscard]] std::size_t count_conditions(const std::optional<Filter>& filter);

}  // namespace qdrantd::model
