// SPDX-License-Identifier: Apache-2.0
// The status of a degraded primary, which accepts writes without quorum, and the types with which
// its divergent log is later merged into another replica. See docs/internals/replication.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/replication/entry.hpp>

namespace qdrantd::shard {

struct DegradedStatus {
    /// The time of the first operation that may exist on this replica only, or 0 if unknown.
    replication::WriteTime since;
    /// The number of such operations, including those of terms before a restart.
    std::uint64_t operations = 0;
};

/// A position in a divergent log suffix.
struct DivergentLogCursor {
    OpSeq after;             // the last entry that is complete
    std::size_t points = 0;  // the completed points of the next entry
    bool operator==(const DivergentLogCursor&) const = default;
};

/// A part of a divergent log suffix, as upserts of whole points and deletes. Writes that a later
/// entry replaces are left out, so a page can be empty. Several entries can share a log position.
struct DivergentLogPage {
    std::vector<replication::Entry> entries;
    DivergentLogCursor next;
};

/// The result of one merge call. It is all zero if an earlier attempt with the same id succeeded.
struct MergeOutcome {
    static constexpr std::size_t kSampleIdsMax = 100;
    std::uint64_t operations = 0;      // that changed this replica
    std::uint64_t merged = 0;          // points that received a write from the divergent log
    std::uint64_t lost_conflicts = 0;  // points whose write lost to a later one
    /// A sample of the points that lost, for the log.
    std::vector<model::PointId> lost_conflict_sample;
};

}  // namespace qdrantd::shard
