// SPDX-License-Identifier: Apache-2.0
// The client of a shard in this process. It joins the shard's life cycle, reader, writer and
// replication interface.
// Thread safety: all methods.
// Ownership: owns the shard and borrows the pools. Destroying it stops the shard.
#pragma once

#include <qdrantd/collection/shard_replica.hpp>

#include "collection/local/local_writer.hpp"

namespace qdrantd::collection {

class LocalShard final : public ShardClient {
  public:
    /// `observer` may be null.
    LocalShard(ShardHandle::Options options, const std::shared_ptr<UsageObserver>& observer)
        : handle_(std::make_shared<ShardHandle>(std::move(options))),
          reader_(*handle_, rates_, observer),
          writer_(*handle_, rates_, reader_, observer),
          replica_(*handle_) {}
    ~LocalShard() override { handle_->stop(); }

    [[nodiscard]] ShardHandle& handle() { return *handle_; }
    [[nodiscard]] RateLimits& rates() { return rates_; }
    [[nodiscard]] WriteFence& fence() { return writer_.fence(); }
    [[nodiscard]] ShardReplica& replica() { return replica_; }

    [[nodiscard]] bool has_unapplied_entries() override {
        // A redirected read would be charged to the primary's rate limit instead of this replica's.
        if (rates_.limits_reads()) return false;
        const auto shard = handle_->if_open();
        return shard && shard->has_unapplied_entries();
    }
    void update(model::WriteBatch batch, WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        writer_.update(std::move(batch), options, std::move(reply));
    }
    void reserve(const model::WriteBatch& batch, Deadline deadline,
                 Reply<std::unique_ptr<shard::UpdatePermit>> reply) override {
        writer_.reserve(batch, deadline, std::move(reply));
    }
    void read(SharedRequest request, ReadOptions options, Reply<ShardResponse> reply) override {
        reader_.read(std::move(request), std::move(options), std::move(reply));
    }
    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Deadline /*deadline*/, Reply<OpSeq> reply) override {
        handle_->acquire_in_pool(Deadline::never(), [this, path, schema, reply = std::move(reply)](
                                                        Result<PinnedShard> shard) mutable {
            if (!shard.ok()) return reply(std::move(shard).error());
            (*shard)->when_indexed(path, schema, handle_->blocking_eviction(std::move(reply)));
        });
    }

  private:
    const std::shared_ptr<ShardHandle> handle_;  // the cache of open shards may hold it briefly
    RateLimits rates_;
    LocalReader reader_;
    LocalWriter writer_;
    ShardReplica replica_;
};

}  // namespace qdrantd::collection
