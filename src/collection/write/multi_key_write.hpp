// SPDX-License-Identifier: Apache-2.0
// A change of named points under several shard keys. Each point needs to be under one of them: that
// the others lack it neither ends the work there nor is a mistake; that all lack it is one.
// How to use: split_point_update() says whether an operation is such a change; then
// MultiKeyWrite::start(). Thread safety: replies come on any thread. Ownership: kept alive by
// its steps. Errors: those of the write; kNotFound for a point that is under none of the keys.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd::collection {

/// What does the same as one operation, without a part that a missing point ends early.
struct PointUpdateSteps {
    std::vector<model::UpdateOperation> steps;  // none: no change of points that have to exist
    std::vector<model::PointId> ids;
};
/// `operation` is moved from where there are steps.
PointUpdateSteps split_point_update(model::UpdateOperation& operation);

class MultiKeyWrite : public std::enable_shared_from_this<MultiKeyWrite> {
  public:
    struct Options {
        PointUpdateSteps work;
        bool wait = true;
        /// Under all of the keys.
        std::function<void(model::UpdateOperation, Reply<model::UpdateResult>)> write;
        std::function<void(model::RetrieveRequest, Reply<std::vector<model::Record>>)> retrieve;
        Executor* executor = nullptr;  // runs later steps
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
    std::size_t next_ = 0;  // of the steps
    std::vector<model::UpdateResult> done_;
};

}  // namespace qdrantd::collection
