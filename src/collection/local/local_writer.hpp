// SPDX-License-Identifier: Apache-2.0
// Admits writes to a local shard: it charges the rate limit, checks the write fence, and meters the
// write before it goes to the shard's own queue.
// Thread safety: all methods.
// Ownership: borrows the handle, the rate limits and the reader.
#pragma once

#include <memory>

#include "collection/local/local_reader.hpp"
#include "collection/local/write_fence.hpp"

namespace qdrantd::collection {

class LocalWriter {
  public:
    /// `observer` may be null.
    LocalWriter(ShardHandle& handle, RateLimits& rates, LocalReader& reader,
                std::shared_ptr<UsageObserver> observer)
        : handle_(handle), rates_(rates), reader_(reader), observer_(std::move(observer)) {}

    void update(model::WriteBatch batch, WriteOptions options, Reply<model::UpdateResult> reply);
    void reserve(const model::WriteBatch& batch, Deadline deadline,
                 Reply<std::unique_ptr<shard::UpdatePermit>> reply);
    [[nodiscard]] WriteFence& fence() { return *fence_; }

  private:
    class Permit;

    /// Charges the rate limit, and then replies with the open shard.
    void admit(const model::UpdateOperation& operation, Deadline deadline,
               Reply<PinnedShard> reply);
    void when_serving(Status charged, Reply<PinnedShard> reply);
    void submit(PinnedShard shard, model::WriteBatch batch, const WriteOptions& options,
                Reply<model::UpdateResult> reply);
    /// Wraps `reply` so that it also reports the duration and size of the write to the observer.
    Reply<model::UpdateResult> metered(const model::UpdateOperation& operation,
                                       Reply<model::UpdateResult> reply) const;

    ShardHandle& handle_;
    RateLimits& rates_;
    LocalReader& reader_;
    const std::shared_ptr<UsageObserver> observer_;
    /// Shared with writes, whose replies may outlive this object.
    const std::shared_ptr<WriteFence> fence_ = std::make_shared<WriteFence>();
};

}  // namespace qdrantd::collection
