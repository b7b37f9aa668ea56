// SPDX-License-Identifier: Apache-2.0
// A write to a collection whose points are migrating between shards. It waits while its shard key
// is being cut over, and is rerouted if a shard rejects its routing as stale.
// How to use: call ReroutedWrite::start().
// Thread safety: replies are called on any thread.
// Ownership: the write is kept alive by its pending attempt.
// Errors: those of the write; kUnavailable if the executor rejects a retry; kTimeout at the
// deadline, in which case the last attempt wrote nothing.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/model/point/shard_key.hpp>

namespace qdrantd::collection {

class ReroutedWrite : public std::enable_shared_from_this<ReroutedWrite> {
  public:
    struct Options {
        model::UpdateOperation operation;
        model::ShardKeySelector keys;
        WriteOptions write_options;
        /// These two use the newest layout.
        std::function<bool(const model::ShardKeySelector&)> is_held;
        std::function<void(model::UpdateOperation, const model::ShardKeySelector&, WriteOptions,
                           Reply<model::UpdateResult>)>
            write;
        Executor* executor = nullptr;  // runs the retries
    };
    static void start(Options options, Reply<model::UpdateResult> reply);

  private:
    ReroutedWrite(Options options, Reply<model::UpdateResult> reply)
        : options_(std::move(options)), reply_(std::move(reply)) {}
    void run();
    void run_later();

    const Options options_;
    Reply<model::UpdateResult> reply_;
};

}  // namespace qdrantd::collection
