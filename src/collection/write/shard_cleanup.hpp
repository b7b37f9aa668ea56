// SPDX-License-Identifier: Apache-2.0
// Deletes, page by page, the points of a shard that the hash ring assigns to another shard.
// How to use: call ShardCleanup::run().
// Thread safety: replies are called on any thread.
// Ownership: keeps itself and the clients alive until it finishes.
// Errors: those of the clients. Deletions before a failure are not rolled back.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::collection {

class ShardCleanup : public std::enable_shared_from_this<ShardCleanup> {
  public:
    struct Options {
        std::shared_ptr<ShardClient> replica;  // the local replica, which is scanned
        std::shared_ptr<ShardClient> shard;    // all replicas, which get the deletions
        std::function<bool(const model::PointId&)> belongs;
        /// With `wait`, the reply comes at the end, or with kWaitTimeout at the deadline while the
        /// cleanup continues. Without `wait`, it comes immediately.
        WriteOptions write_options;
        std::string collection = {};  // for the log
        ShardId id = {};
    };
    static void run(Options options, Reply<model::UpdateResult> reply);

  private:
    explicit ShardCleanup(Options options, Reply<model::UpdateResult> reply)
        : options_(std::move(options)), reply_(std::move(reply)) {}

    void next(std::optional<model::PointId> from);
    void remove(std::vector<model::PointId> ids, std::optional<model::PointId> next_offset);
    void complete(Result<model::UpdateResult> result);

    const Options options_;
    Reply<model::UpdateResult> reply_;  // empty after the reply
    std::optional<std::uint64_t> last_operation_;
};

}  // namespace qdrantd::collection
