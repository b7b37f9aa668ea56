// SPDX-License-Identifier: Apache-2.0
// One write over several shards: room is taken in the queues of all of them, one after another in
// the order of their numbers, before any part is queued. So a full queue here refuses or delays the
// write as a whole. A shard of another peer grants room without asking it: what refuses there (a
// full queue, a rate limit, a lost connection) comes when other parts may have been written.
// How to use: MultiShardWrite::run(). Thread safety: the replies may come on any thread. Ownership:
// owns the parts until they are queued; keeps `clients` alive. Errors: those of the shards; where
// room is refused nothing is written, where a part fails later the first failure, which counts the
// parts that failed unless all did.
#pragma once

#include <memory>
#include <vector>

#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/base/concurrency/trampoline.hpp>

namespace qdrantd::collection {

class MultiShardWrite : public std::enable_shared_from_this<MultiShardWrite> {
  public:
    struct Part {
        ShardClient* client = nullptr;
        model::UpdateOperation operation;
    };
    struct Options {
        std::vector<Part> parts;              // in the order of the shards' numbers
        std::shared_ptr<const void> clients;  // keeps them
        WriteOptions write_options;
    };
    static void run(Options options, Reply<model::UpdateResult> reply);

  private:
    MultiShardWrite(Options options, Reply<model::UpdateResult> reply)
        : options_(std::move(options)), reply_(std::move(reply)) {}
    void reserve_next();
    /// False when it was refused and told.
    bool take(Result<std::unique_ptr<shard::UpdatePermit>> room);
    void queue_all();

    Options options_;
    Reply<model::UpdateResult> reply_;
    std::vector<std::unique_ptr<shard::UpdatePermit>> permits_;
    Trampoline trampoline_;
};

}  // namespace qdrantd::collection
