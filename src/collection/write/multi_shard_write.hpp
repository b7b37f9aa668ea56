// SPDX-License-Identifier: Apache-2.0
// Writes to several shards. It reserves a permit in the update queue of every shard, in ascending
// order, before it queues any part, so a full local queue rejects or delays the whole write. A
// remote shard grants its permit without contacting the peer, so a failure there (a full queue, a
// rate limit, a lost connection) may come after other parts have been written.
// How to use: call MultiShardWrite::run().
// Thread safety: replies are called on any thread.
// Ownership: owns the parts until they are queued, and keeps `clients` alive.
// Errors: those of the shards. If a permit is denied, nothing is written. If a part fails later,
// the reply is the first failure, with the number of failed parts unless all failed.
#pragma once

#include <memory>
#include <vector>

#include <qdrantd/base/concurrency/trampoline.hpp>
#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::collection {

class MultiShardWrite : public std::enable_shared_from_this<MultiShardWrite> {
  public:
    struct Part {
        ShardClient* client = nullptr;
        model::WriteBatch batch;
    };
    struct Options {
        std::vector<Part> parts;              // in ascending order of shard
        std::shared_ptr<const void> clients;  // keeps the clients of the parts alive
        WriteOptions write_options;
    };
    static void run(Options options, Reply<model::UpdateResult> reply);

  private:
    MultiShardWrite(Options options, Reply<model::UpdateResult> reply)
        : options_(std::move(options)), reply_(std::move(reply)) {}
    void reserve_next();
    /// Stores the permit, or replies with the error and returns false.
    bool accept_permit(Result<std::unique_ptr<shard::UpdatePermit>> permit);
    void queue_all();

    Options options_;
    Reply<model::UpdateResult> reply_;
    std::vector<std::unique_ptr<shard::UpdatePermit>> permits_;
    Trampoline trampoline_;
};

}  // namespace qdrantd::collection
