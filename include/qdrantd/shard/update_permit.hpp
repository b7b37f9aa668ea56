// SPDX-License-Identifier: Apache-2.0
// Room for one update in the queue of one shard, so that a write over many shards has it in all of
// them before it is queued in any. How to use: ask the shard, in the order of the shards' numbers
// where there are several (who holds room waits for room of higher numbers only, so nobody waits
// for ever), then update() each; destroyed unused, it gives the room back. Thread safety: one
// thread at a time. Ownership: borrows the shard. Errors: those of Shard::update().
#pragma once

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/shard/write_options.hpp>

namespace qdrantd::shard {

class UpdatePermit {
  public:
    virtual ~UpdatePermit() = default;
    /// Queues the update. To be called once.
    virtual void update(model::UpdateOperation operation, WriteOptions options,
                        Reply<model::UpdateResult> reply) = 0;
};

}  // namespace qdrantd::shard
