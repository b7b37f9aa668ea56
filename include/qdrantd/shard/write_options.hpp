// SPDX-License-Identifier: Apache-2.0
// How a write wants to be carried out, beside what it changes. Thread safety: value.
#pragma once

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::shard {

struct WriteOptions {
    /// Answers once applied; else once logged.
    bool wait = true;
    /// Bounds the wait, not the write.
    Deadline deadline = Deadline::never();
    /// Equal in all tries of one write; origin 0: none.
    OperationId id = {};
    /// By which state of the collection's keys and shards the write was sent here. A copy refuses
    /// what is too old for it. 0: the write is for this shard in any case.
    std::uint64_t routing_version = 0;
    /// The request says itself how long to wait: a write that may be under way when that time ends
    /// is answered kWaitTimeout, and is no failure.
    bool timed = false;
};

}  // namespace qdrantd::shard
