// SPDX-License-Identifier: Apache-2.0
// Reads from the operation log which points were touched. Thread safety: any thread.
// Errors: kNotFound where the log does not reach back so far.
#pragma once

#include <qdrantd/shard/changed_points.hpp>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

/// By operations behind `seq` that are applied; some MiB of log at most.
Result<ChangedPoints> changed_since(const ShardData& data, OpSeq seq);

}  // namespace qdrantd::shard
