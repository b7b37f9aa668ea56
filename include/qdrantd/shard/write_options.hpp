// SPDX-License-Identifier: Apache-2.0
// The options of a write.
#pragma once

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::shard {

struct WriteOptions {
    /// Whether to reply once the write is applied, instead of once it is logged.
    bool wait = true;
    /// Bounds the wait, not the write.
    Deadline deadline = Deadline::never();
    /// The same in all attempts of one write. Origin 0 means that the write has no id.
    OperationId id = {};
    /// The version of the collection's shard keys by which the write was routed. A replica rejects
    /// a version that is too old. 0 disables the check.
    std::uint64_t routing_version = 0;
    /// The request has an explicit timeout. If it expires while the write may be in progress, the
    /// reply is kWaitTimeout instead of an error.
    bool timed = false;
};

}  // namespace qdrantd::shard
