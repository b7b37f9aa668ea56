// SPDX-License-Identifier: Apache-2.0
// Deletes the points of a shard that belong to another one by their ids, page by page. How to use:
// ShardCleanup::run(). Thread safety: replies come on any thread. Ownership: keeps itself and the
// clients alive until it ends. Errors: those of the clients; what was deleted stays deleted.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::collection {

class ShardCleanup : public std::enable_shared_from_this<ShardCleanup> {
  public:
    struct Options {
        std::shared_ptr<ShardClient> copy;   // is read
        std::shared_ptr<ShardClient> shard;  // all copies: is written
        std::function<bool(const model::PointId&)> belongs;
        /// `wait`: answers at the end, or with kWaitTimeout once the deadline has passed, and goes
        /// on; else at once.
        WriteOptions write_options;
    };
    static void run(Options options, Reply<model::UpdateResult> reply);

  private:
    explicit ShardCleanup(Options options, Reply<model::UpdateResult> reply)
        : options_(std::move(options)), reply_(std::move(reply)) {}

    void next(std::optional<model::PointId> from);
    void remove(std::vector<model::PointId> ids, std::optional<model::PointId> then);
    void complete(Result<model::UpdateResult> result);

    const Options options_;
    Reply<model::UpdateResult> reply_;  // empty once answered
    std::optional<std::uint64_t> last_operation_;
};

}  // namespace qdrantd::collection
