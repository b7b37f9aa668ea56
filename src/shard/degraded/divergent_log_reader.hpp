// SPDX-License-Identifier: Apache-2.0
// Reads a divergent log suffix as whole points: each point appears with the state and the time that
// its last write left. A partial update (payload, vectors) depends on the state that it was applied
// to, so replaying it on another replica would make the result depend on the direction of a merge.
// Thread safety: call it on the shard's writer, with nothing staged.
// Errors: those of the log and the segment.
#pragma once

#include <cstddef>

#include <qdrantd/shard/degraded_writes.hpp>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

/// Advances by at least one point or one log entry, unless `from` is the end of the log.
Result<DivergentLogPage> read_divergent_log_page(const ShardData& data, DivergentLogCursor from,
                                                 std::size_t bytes_max);

}  // namespace qdrantd::shard
