// SPDX-License-Identifier: Apache-2.0
// What a read did in one copy of a shard, and how much it had to look at. Counts are always kept,
// for they cost next to nothing; names and estimates only where `detailed` asks for them.
// How to use: hand one to a read, which adds to it. Thread safety: none, one for each read.
// Ownership: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd::model {

/// Work in the seven numbers of the API (spec operations.md §4.4). Here they are bytes that were
/// looked at or written, in memory or on the disk; `cpu`: bytes that were compared.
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

/// How a shard came by its points. On the wire: do not renumber, add at the end.
enum class ReadStrategy : std::uint8_t {
    kNone,           // nothing was there to be looked at
    kById,           // points that the request names
    kScan,           // every point was compared
    kFilteredScan,   // those that payload indexes leave were compared
    kGraph,          // a walk through the graph
    kFilteredGraph,  // the same, with results only from what payload indexes leave
    kInvertedIndex,  // of sparse vectors, or of texts
    kIdOrder,        // points in the order of their ids
    kValueOrder,     // in the order of an indexed field
    kPayloadIndex,   // payload indexes tell the answer
    kPayloadScan,       // payloads were read, one after the other
    kEstimate,       // guessed from payload indexes
};
/// As answers have it.
std::string_view name_of(ReadStrategy strategy);

struct ReadReport {
    /// An index of a payload field that answered a part of the filter.
    struct UsedIndex {
        std::string field;
        std::string type;  // as field_type_name()
        bool operator==(const UsedIndex&) const = default;
    };

    bool detailed = false;  // what is below `index_bytes` is wanted, too
    ReadStrategy strategy = ReadStrategy::kNone;
    std::uint64_t points_scored = 0;
    std::uint64_t vectors_read = 0;      // whole ones, not codes; those of the answer, too
    std::uint64_t payloads_read = 0;     // those of the answer, too
    std::uint64_t payloads_checked = 0;  // of them, for the filter
    std::uint64_t compared_bytes = 0;
    std::uint64_t vector_bytes = 0;
    std::uint64_t payload_bytes = 0;
    std::uint64_t index_bytes = 0;

    std::uint64_t points = 0;                // there are
    std::vector<UsedIndex> indexes;          // that answered for the filter
    std::vector<std::string> missing;        // fields of the filter that no index answered for
    std::optional<std::uint64_t> estimated;  // points that match the filter, before it was asked
    std::uint64_t matched = 0;               // of the points that were looked at
    bool matched_all = false;                // no others match
    std::uint64_t microseconds = 0;          // without waiting
    std::uint64_t hnsw_ef = 0;               // the calibrated value; 0: no graph was searched

    [[nodiscard]] HardwareUsage usage() const;
    void add_index(UsedIndex index);
    void add_missing(std::string field);
    bool operator==(const ReadReport&) const = default;
};

/// Between peers (docs/formats/peer-wire.md). Later builds may add to the end.
void append_report(const ReadReport& report, std::string& out);
/// kFormat for what is no report.
Result<ReadReport> read_report(std::string_view bytes);

}  // namespace qdrantd::model
