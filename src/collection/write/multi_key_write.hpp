// SPDX-License-Identifier: Apache-2.0
// Updates points by id under several shard keys. Each point must exist under at least one of the
// keys. Its absence under the other keys is not an error and must not stop the update there.
// How to use: call split_point_update(), and MultiKeyWrite::start() if it returns steps.
// Thread safety: replies are called on any thread.
// Ownership: the write is kept alive by its pending steps.
// Errors: those of the write; kNotFound for a point that exists under none of the keys.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::collection {

/// Steps that are equivalent to one operation, but that a missing point cannot cut short.
struct PointUpdateSteps {
    /// Empty if the operation does not require its points to exist.
    std::vector<model::UpdateOperation> steps;
    std::vector<model::PointId> ids;
};
/// Moves from `operation` if the result has steps.
PointUpdateSteps split_point_update(model::UpdateOperation& operation);

class MultiKeyWrite : public std::enable_shared_from_this<MultiKeyWrite> {
  public:
    struct Options {
        PointUpdateSteps work;
        bool wait = true;
        /// These two apply to all the keys.
        std::function<void(model::UpdateOperation, Reply<model::UpdateResult>)> write;
        std::function<void(model::RetrieveRequest, Reply<std::vector<model::Record>>)> retrieve;
        Executor* executor = nullptr;  // runs the steps after the first
    };
    static void start(Options options, Reply<model::UpdateResult> reply);

  private:
    MultiKeyWrite(Options options, Reply<model::UpdateResult> reply)
        : options_(std::move(options)), reply_(std::move(reply)) {}
    void run_step();
    void continue_on_executor();
    void verify_points_exist();

    Options options_;
    Reply<model::UpdateResult> reply_;
    std::size_t next_ = 0;  // the index of the next step
    std::vector<model::UpdateResult> done_;
};

}  // namespace qdrantd::collection
