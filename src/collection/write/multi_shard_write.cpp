// SPDX-License-Identifier: Apache-2.0
#include "collection/write/multi_shard_write.hpp"

#include <optional>

#include <fmt/core.h>

#include <qdrantd/collection/query_merge.hpp>
#include <qdrantd/base/concurrency/gather.hpp>

namespace qdrantd::collection {

namespace {

/// The sum, or the first failure; where other parts were written, it says so (spec data.md §1.2).
Result<model::UpdateResult> merge_parts(std::vector<Result<model::UpdateResult>> parts) {
    std::vector<model::UpdateResult> done;
    std::optional<Error> failure;
    for (auto& part : parts) {
        if (part.ok()) {
            done.push_back(*part);
        } else if (!failure || failure->code == ErrorCode::kNotFound) {
            // A point that one part misses says less than what kept another from being written.
            failure = std::move(part).error();
        }
    }
    if (!failure) return merge_results(done);
    if (done.empty()) return std::move(*failure);
    return with_context(
        fmt::format("{} out of {} shards failed to apply operation. First error captured",
                    parts.size() - done.size(), parts.size()),
        std::move(*failure));
}

}  // namespace

void MultiShardWrite::run(Options options, Reply<model::UpdateResult> reply) {
    const std::shared_ptr<MultiShardWrite> write(new MultiShardWrite(std::move(options), std::move(reply)));
    write->reserve_next();
}

void MultiShardWrite::reserve_next() {
    trampoline_.run([this] {
        if (permits_.size() == options_.parts.size()) return queue_all();
        const auto& part = options_.parts[permits_.size()];
        part.client->reserve(
            part.operation, options_.write_options.deadline,
            [self = shared_from_this()](Result<std::unique_ptr<shard::UpdatePermit>> room) {
                if (self->take(std::move(room))) self->reserve_next();
            });
    });
}

bool MultiShardWrite::take(Result<std::unique_ptr<shard::UpdatePermit>> room) {
    if (room.ok()) {
        permits_.push_back(std::move(*room));
        return true;
    }
    permits_.clear();
    reply_(std::move(room).error());
    return false;
}

void MultiShardWrite::queue_all() {
    using Outcome = Result<model::UpdateResult>;
    auto gather = Gather<Outcome>::make(
        permits_.size(), [reply = std::move(reply_)](Result<std::vector<Outcome>> parts) mutable {
            reply(merge_parts(std::move(*parts)));
        });
    for (std::size_t i = 0; i < permits_.size(); ++i) {
        const auto room = std::move(permits_[i]);
        room->update(std::move(options_.parts[i].operation), options_.write_options,
                     [part = gather->part(i)](Outcome result) mutable {
                         part(Result<Outcome>(std::move(result)));
                     });
    }
}

}  // namespace qdrantd::collection
