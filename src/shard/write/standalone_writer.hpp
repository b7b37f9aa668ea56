// SPDX-License-Identifier: Apache-2.0
// The writer of a standalone shard. It resolves a group of updates, logs and applies them in atomic
// batches, makes them durable, publishes them to readers and responds.
// Usage: see ShardWriter.
// Ownership: shares the shard's data.
#pragma once

#include <mutex>

#include "shard/shard_data.hpp"
#include "shard/write/resolver.hpp"
#include "shard/write/shard_writer.hpp"
#include "shard/write/space_guard.hpp"

namespace qdrantd::shard {

class StandaloneWriter final : public ShardWriter {
  public:
    StandaloneWriter(Durability durability, SpaceGuard space, WriterHooks hooks,
                     WriterLimits limits);

    void install(std::shared_ptr<ShardData> data, Error rejection) override;
    void set_params(const model::CollectionParams& params) override;
    void commit(std::vector<PendingUpdate> group) override;

  private:
    struct PendingResponse {
        std::shared_ptr<UpdateWaiter> waiter;
        std::optional<OpSeq> seq;
        std::optional<Error> client_error;
        ByteBudget::Reservation held;  // released once it is applied or dropped
    };
    /// The batch that is being built, and the updates that wait for it.
    struct OpenBatch {
        std::shared_ptr<ShardData> data;
        std::shared_ptr<segment::Segment> segment;
        model::CollectionParams params;
        storage::WriteBatch batch;
        LogPosition last;
        std::vector<PendingResponse> responses;
        bool failed = false;
    };

    void take(OpenBatch& open, PendingUpdate update);
    Status apply(OpenBatch& open, PendingUpdate update);
    Status stage_all(OpenBatch& open, Resolution& resolution, std::size_t& mutations);
    Status stage(OpenBatch& open, const segment::Mutation& mutation);
    /// Discards what is staged. The caller must still respond to the waiters.
    static void discard(OpenBatch& open);
    /// Writes and publishes what is staged, and responds. On error, it is discarded and the waiters
    /// get the error.
    Status flush(OpenBatch& open);
    Status flush(OpenBatch& open, std::vector<PendingResponse>& responses);
    Status write(OpenBatch& open);
    void reject(OpenBatch& open, const Error& error);

    const Durability durability_;
    const WriterHooks hooks_;
    const WriterLimits limits_;
    const std::uint64_t origin_;  // for the operation ids generated here

    std::mutex mutex_;
    std::shared_ptr<ShardData> data_;
    Error rejection_;
    model::CollectionParams params_;

    // Only the strand uses these members.
    SpaceGuard space_;
    std::uint64_t operations_ = 0;
    std::string mutation_bytes_;
};

}  // namespace qdrantd::shard
