// SPDX-License-Identifier: Apache-2.0
#include "collection/write/shard_cleanup.hpp"

#include <utility>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/replication/merge.hpp>

namespace qdrantd::collection {

namespace {

constexpr std::uint64_t kCleanupPagePoints = 5000;

}  // namespace

void ShardCleanup::run(Options options, Reply<model::UpdateResult> reply) {
    const std::shared_ptr<ShardCleanup> cleanup(
        new ShardCleanup(std::move(options), std::move(reply)));
    if (!cleanup->options_.write_options.wait)
        cleanup->complete(model::UpdateResult{std::nullopt, model::UpdateStatus::kAcknowledged});
    cleanup->next(std::nullopt);
}

void ShardCleanup::next(std::optional<model::PointId> from) {
    if (options_.write_options.deadline.passed())
        complete(model::UpdateResult{last_operation_, model::UpdateStatus::kWaitTimeout});
    model::ScrollRequest page;
    page.offset = from;
    page.limit = kCleanupPagePoints;
    page.with_payload = {};
    ReadOptions read_options;
    read_options.include_deferred = true;
    options_.replica->scroll(std::move(page), read_options,
                             [self = shared_from_this()](auto scrolled) {
                                 if (!scrolled.ok())
                                     return self->complete(std::move(scrolled).error());
                                 std::vector<model::PointId> foreign;
                                 for (const auto& point : scrolled->points) {
                                     if (!self->options_.belongs(point.id))
                                         foreign.push_back(point.id);
                                 }
                                 self->remove(std::move(foreign), scrolled->next_offset);
                             });
}

void ShardCleanup::remove(std::vector<model::PointId> ids,
                          std::optional<model::PointId> next_offset) {
    const auto proceed = [self = shared_from_this(), next_offset] {
        if (next_offset) return self->next(next_offset);
        self->complete(model::UpdateResult{self->last_operation_, model::UpdateStatus::kCompleted});
    };
    if (ids.empty()) return proceed();
    log_info("collection", "shard_cleanup", "collection={} shard={} points={}", options_.collection,
             options_.id.value, ids.size());
    WriteOptions write_options;
    write_options.id = {replication::kMigrationOrigin, Random::entropy()};
    write_options.routing_version = options_.write_options.routing_version;
    options_.shard->update(model::DeletePoints{std::move(ids)}, write_options,
                           [self = shared_from_this(), proceed](auto removed) {
                               if (!removed.ok()) return self->complete(std::move(removed).error());
                               self->last_operation_ = removed->operation_id;
                               proceed();
                           });
}

void ShardCleanup::complete(Result<model::UpdateResult> result) {
    if (auto reply = std::exchange(reply_, {})) return reply(std::move(result));
    if (!result.ok())
        log_warn("collection", "shard_cleanup_failed", "collection={} shard={} error={:?}",
                 options_.collection, options_.id.value, describe(result.error()));
}

}  // namespace qdrantd::collection
