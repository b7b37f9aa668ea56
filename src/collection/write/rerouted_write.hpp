// SPDX-License-Identifier: Apache-2.0
// A write to a collection one of whose keys is being filled from another one: it waits while that
// key is closed, and is routed again where a shard says that it was routed by keys that are gone.
// How to use: ReroutedWrite::start(). Thread safety: replies come on any thread. Ownership: kept alive
// by its tries. Errors: those of the write; kUnavailable where no pool carries out another try;
// kTimeout at the deadline, and then nothing was written by its last try.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/model/point/shard_key.hpp>

namespace qdrantd::collection {

class ReroutedWrite : public std::enable_shared_from_this<ReroutedWrite> {
  public:
    struct Options {
        model::UpdateOperation operation;
        model::ShardKeySelector keys;
        WriteOptions write_options;
        /// By the newest keys.
        std::function<bool(const model::ShardKeySelector&)> is_held;
        std::function<void(model::UpdateOperation, const model::ShardKeySelector&, WriteOptions,
                           Reply<model::UpdateResult>)>
            write;
        Executor* executor = nullptr;  // runs later tries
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
