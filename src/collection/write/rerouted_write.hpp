// SPDX-License-Identifier: Apache-2.0
// Repeats a write to a collection whose points are migrating between shards, for as long as its
// routing is rejected as stale. That is also the case while its shard key is being cut over.
// Thread safety: replies are called on any thread.
// Errors: those of the write; kUnavailable if the executor rejects a retry; kTimeout at the
// deadline, in which case the last attempt wrote nothing.
#pragma once

#include <functional>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::collection {

/// Routes the write by the newest layout and sends it.
using WriteAttempt = std::function<void(Reply<model::UpdateResult>)>;

/// `executor` runs the attempts after the first.
void write_with_rerouting(const WriteAttempt& attempt, Deadline deadline, Executor& executor,
                          Reply<model::UpdateResult> reply);

}  // namespace qdrantd::collection
