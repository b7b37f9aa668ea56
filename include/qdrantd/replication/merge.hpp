// SPDX-License-Identifier: Apache-2.0
// The rule by which a primary merges writes that another replica acknowledged without quorum: last
// write wins, per point, and the winner supplies the whole point. How to use, with everything
// logged applied: skip the entries that are log_contains(), keep the points whose write last_write_wins(), and log
// them with their original times. Repeating a merge changes nothing. Thread safety: pure.
// Errors: none. Source: docs/consistency.md.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

/// The origin of operations that only move points between shards or delete the leftovers of such a
/// move. They are logged with time 0, so they never win against a client's write. Their counters
/// are random. The value is part of the wire format.
inline constexpr std::uint64_t kMigrationOrigin = 0x6D69'6772'6174'696FULL;

/// Whether the log with this history holds, or held, that very entry. REQUIRES: it is the log of a
/// copy that reigns, and the history reaches back to its beginning.
bool log_contains(const std::vector<EpochStart>& history, LogPosition position);

/// `here`: of the last write to the point, also of one that removed it; nothing where the point was
/// never there, or its removal is forgotten.
constexpr bool last_write_wins(WriteTime there, std::optional<WriteTime> here) {
    return !here || there > *here;
}

}  // namespace qdrantd::replication
