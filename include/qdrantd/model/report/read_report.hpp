// SPDX-License-Identifier: Apache-2.0
// Reports what a read did in one replica of a shard, and how much data it examined. Counts are
// always collected because they are nearly free; names and estimates only if `detailed` is set.
// How to use: pass a report to a read, which adds to it.
// Thread safety: none; each read has its own. Ownership: value types.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd::model {

/// The seven hardware counters of the API. Here they count the bytes read or written, whether in
/// memory or on disk, and `cpu` counts the bytes compared.
struct HardwareUsage {
    std::uint64_t cpu = 0;
    std::uint64_t payload_io_read = 0;
    std::uint64_t payload_io_write = 0;
    std::uint64_t payload_index_io_read = 0;
    std::uint64_t payload_index_io_write = 0;
    std::uint64_t vector_io_read = 0;
    std::uint64_t vector_io_write = 0;
    HardwareUsage& operator+=(const HardwareUsage& other);
    bool operator==(const HardwareUsage&) const = default;
};

/// How a shard found its points. The values are on the wire: do not renumber, and add at the end.
enum class ReadStrategy : std::uint8_t {
    kNone,           // There was nothing to examine.
    kById,           // The request named the points.
    kScan,           // Every point was scored.
    kFilteredScan,   // The candidates from payload indexes were scored.
    kGraph,          // A graph search.
    kFilteredGraph,  // A graph search restricted to the candidates from payload indexes.
    kInvertedIndex,  // The posting lists of sparse vectors or texts were read.
    kIdOrder,        // Points were read in id order.
    kValueOrder,     // Points were read in the order of an indexed field.
    kPayloadIndex,   // Payload indexes alone gave the result.
    kPayloadScan,    // Payloads were read one by one.
    kEstimate,       // The result was estimated from payload indexes.
    kTenantGraph,    // A search of the graph of the tenant that the filter requires.
    kDiskIndex,      // A search of the disk-resident index, with or without a filter.
};
/// Returns the name that responses use.
std::string_view name_of(ReadStrategy strategy);

struct ReadReport {
    /// A payload index that served part of the filter.
    struct UsedIndex {
        std::string field;
        std::string type;  // See field_type_name().
        bool operator==(const UsedIndex&) const = default;
    };

    bool detailed = false;  // Requests the members after `index_bytes` too.
    ReadStrategy strategy = ReadStrategy::kNone;
    std::uint64_t points_scored = 0;
    std::uint64_t vectors_read = 0;      // Original vectors, including those returned.
    std::uint64_t payloads_read = 0;     // Including those returned.
    std::uint64_t payloads_checked = 0;  // The payloads that were read for the filter.
    std::uint64_t compared_bytes = 0;
    std::uint64_t vector_bytes = 0;
    std::uint64_t payload_bytes = 0;
    std::uint64_t index_bytes = 0;

    std::uint64_t points = 0;                // The points in the shard.
    std::vector<UsedIndex> indexes;          // The indexes that served the filter.
    std::vector<std::string> missing;        // Filtered fields that no index served.
    std::optional<std::uint64_t> estimated;  // The estimated number of matching points.
    std::uint64_t matched = 0;               // The matches among the examined points.
    bool matched_all = false;                // Whether no other point matches.
    std::uint64_t microseconds = 0;          // Excludes time spent waiting.
    std::uint64_t hnsw_ef = 0;               // The calibrated value, or 0 if no graph was searched.

    [[nodiscard]] HardwareUsage usage() const;
    void add_index(UsedIndex index);
    void add_missing(std::string field);
    bool operator==(const ReadReport&) const = default;
};

/// The encoding between peers (docs/formats/peer-wire.md). Later versions may append fields.
void append_report(const ReadReport& report, std::string& out);
/// Errors: kFormat for malformed input.
Result<ReadReport> read_report(std::string_view bytes);

}  // namespace qdrantd::model
