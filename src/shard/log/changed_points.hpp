// SPDX-License-Identifier: Apache-2.0
// Finds the changed points by reading the operation log.
// Thread safety: thread-safe.
// Errors: kNotFound if the log no longer starts early enough.
#pragma once

#include <qdrantd/shard/changed_points.hpp>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

/// Considers the applied operations after `seq`, up to a few MiB of log.
Result<ChangedPoints> changed_since(const ShardData& data, OpSeq seq);

}  // namespace qdrantd::shard
