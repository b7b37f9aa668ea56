// SPDX-License-Identifier: Apache-2.0
// What a copy that takes writes alone tells of itself, and what became of those writes where
// another copy had to merge them. Thread safety: values. Source: docs/replication.md, standing in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/replication/entry.hpp>

namespace qdrantd::shard {

struct DegradedStatus {
    /// Of the first operation that may have one copy; 0: unknown.
    replication::WriteTime since;
    std::uint64_t operations = 0;  // that may have one copy, also those of reigns before a restart
};

/// A position in a divergent log suffix.
struct DivergentLogCursor {
    OpSeq after;             // the entries up to this one are done
    std::size_t points = 0;  // and so many points of the next entry
    bool operator==(const DivergentLogCursor&) const = default;
};

/// A part of a divergent log suffix, as upserts of whole points and deletes. Writes that a later
/// entry replaces are left out, so a page can be empty. Several entries can share a log position.
struct DivergentLogPage {
    std::vector<replication::Entry> entries;
    DivergentLogCursor next;
};

/// Of one call. All 0 where an earlier try with the same id was carried out.
struct MergeOutcome {
    static constexpr std::size_t kSampleIdsMax = 100;
    std::uint64_t operations = 0;  // that changed something here
    std::uint64_t merged = 0;      // points that got a write of the branch
    std::uint64_t overruled = 0;   // points that lost one to what was here
    /// Some of the overruled ones, for the log.
    std::vector<model::PointId> named;
};

}  // namespace qdrantd::shard
