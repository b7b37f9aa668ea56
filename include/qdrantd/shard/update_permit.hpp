// SPDX-License-Identifier: Apache-2.0
// Reserved capacity for one update in a shard's queue, so that a write to several shards has
// capacity in all of them before it is queued in any.
// Usage: call Shard::reserve() in ascending order of shard ids, which prevents deadlock, and then
// update() on each permit. Destroying an unused permit releases the capacity.
// Thread safety: not thread-safe.
// Ownership: borrows the shard.
// Errors: those of Shard::update().
#pragma once

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/model/point/write_batch.hpp>
#include <qdrantd/shard/write_options.hpp>

namespace qdrantd::shard {

class UpdatePermit {
  public:
    virtual ~UpdatePermit() = default;
    /// Queues the update. Call it at most once.
    virtual void update(model::WriteBatch batch, WriteOptions options,
                        Reply<model::UpdateResult> reply) = 0;
};

}  // namespace qdrantd::shard
