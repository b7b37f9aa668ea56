// SPDX-License-Identifier: Apache-2.0
// The writer of a shard without other copies: resolves a group of updates, logs and applies them in
// atomic batches, makes them durable, shows them to readers and answers (architecture.md §4-5; one
// replica, so log record and application share the batch). How to use: install() the opened shard;
// commit() is called by the update queue's lane only. Thread safety: install() and set_params()
// from any thread, commit() from the lane. Ownership: shares the shard's data. Errors: answered to
// the waiters. A disk that refuses is told to on_failure once; nothing is written until the next
// install().
#pragma once

#include <mutex>

#include "shard/write/resolver.hpp"
#include "shard/shard_data.hpp"
#include "shard/write/shard_writer.hpp"
#include "shard/write/space_guard.hpp"

namespace qdrantd::shard {

class StandaloneWriter final : public ShardWriter {
  public:
    StandaloneWriter(Durability durability, SpaceGuard space, WriterHooks hooks, WriterLimits limits);

    void install(std::shared_ptr<ShardData> data, Error rejection) override;
    void set_params(const model::CollectionParams& params) override;
    void commit(std::vector<PendingUpdate> group) override;

  private:
    struct PendingResponse {
        std::shared_ptr<UpdateWaiter> waiter;
        std::optional<OpSeq> seq;
        std::optional<Error> client_error;
        ByteBudget::Reservation held;  // until it is applied or dropped
    };
    /// A batch in the making, and who waits for it.
    struct OpenBatch {
        std::shared_ptr<ShardData> data;
        std::shared_ptr<segment::Segment> segment;
        model::CollectionParams params;
        storage::WriteBatch batch;
        LogPosition last;
        std::vector<PendingResponse> answers;
        bool failed = false;
    };

    void take(OpenBatch& open, PendingUpdate update);
    Status apply(OpenBatch& open, PendingUpdate update);
    Status stage_all(OpenBatch& open, Resolution& resolution, std::size_t& mutations);
    Status stage(OpenBatch& open, const segment::Mutation& mutation);
    /// Takes back what is staged; who waits for it is still to be told.
    static void discard(OpenBatch& open);
    /// Writes, shows and answers what is staged; on an error it was discarded and the waiters told.
    Status flush(OpenBatch& open);
    Status flush(OpenBatch& open, std::vector<PendingResponse>& answers);
    Status write(OpenBatch& open);
    void reject(OpenBatch& open, const Error& error);

    const Durability durability_;
    const WriterHooks hooks_;
    const WriterLimits limits_;
    const std::uint64_t origin_;  // of the operation ids given here

    std::mutex mutex_;
    std::shared_ptr<ShardData> data_;
    Error rejection_;
    model::CollectionParams params_;

    // The lane's own.
    SpaceGuard space_;
    std::uint64_t operations_ = 0;
    std::string mutation_bytes_;
};

}  // namespace qdrantd::shard
