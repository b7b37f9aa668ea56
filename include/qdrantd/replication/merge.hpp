// SPDX-License-Identifier: Apache-2.0
// The rule by which a primary merges writes that another replica acknowledged without quorum: last
// write wins, per point, and the winner supplies the whole point. With the whole log applied, skip
// the entries for which log_contains() is true, keep the points for which last_write_wins() is
// true, and append them with their original times. Merging is idempotent. See
// docs/operations/consistency.md.
// Thread safety: pure functions.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

/// The origin of operations that only move points between shards or delete the leftovers of such a
/// move. They are logged with time 0, so they never win against a client's write. Their counters
/// are random. The value is part of the wire format.
inline constexpr std::uint64_t kMigrationOrigin = 0x6D69'6772'6174'696FULL;

/// Returns whether the log with this history contains, or once contained, that exact entry.
/// REQUIRES: the log is a primary's, and the history reaches back to its beginning.
bool log_contains(const std::vector<EpochStart>& history, LogPosition position);

/// `local` is the time of the last local write to the point, including a deletion. It is nullopt if
/// the point never existed here or its tombstone has expired.
constexpr bool last_write_wins(WriteTime remote, std::optional<WriteTime> local) {
    return !local || remote > *local;
}

}  // namespace qdrantd::replication
