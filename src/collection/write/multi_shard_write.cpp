// SPDX-License-Identifier: Apache-2.0
#include "collection/write/multi_shard_write.hpp"

#include <optional>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/collection/query_merge.hpp>

namespace qdrantd::collection {

namespace {

/// Returns the merged result or the first failure. As in Qdrant, the error says if other parts were
/// written.
Result<model::UpdateResult> merge_parts(std::vector<Result<model::UpdateResult>> parts) {
    std::vector<model::UpdateResult> done;
    std::optional<Error> failure;
    for (auto& part : parts) {
        if (part.ok()) {
            done.push_back(*part);
        } else if (!failure || failure->code == ErrorCode::kNotFound) {
            // Any other failure is more informative than a missing point.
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
    const std::shared_ptr<MultiShardWrite> write(
        new MultiShardWrite(std::move(options), std::move(reply)));
    write->reserve_next();
}

void MultiShardWrite::reserve_next() {
    trampoline_.run([this] {
        if (permits_.size() == options_.parts.size()) return queue_all();
        const auto& part = options_.parts[permits_.size()];
        part.client->reserve(
            part.batch, options_.write_options.deadline,
            [self = shared_from_this()](Result<std::unique_ptr<shard::UpdatePermit>> permit) {
                if (self->accept_permit(std::move(permit))) self->reserve_next();
            });
    });
}

bool MultiShardWrite::accept_permit(Result<std::unique_ptr<shard::UpdatePermit>> permit) {
    if (permit.ok()) {
        permits_.push_back(std::move(*permit));
        return true;
    }
    permits_.clear();
    reply_(std::move(permit).error());
    return false;
}

void MultiShardWrite::queue_all() {
    using Outcome = Result<model::UpdateResult>;
    auto gather = Gather<Outcome>::make(
        permits_.size(), [reply = std::move(reply_)](Result<std::vector<Outcome>> parts) mutable {
            reply(merge_parts(std::move(*parts)));
        });
    for (std::size_t i = 0; i < permits_.size(); ++i) {
        const auto permit = std::move(permits_[i]);
        permit->update(std::move(options_.parts[i].batch), options_.write_options,
                       [part = gather->part(i)](Outcome result) mutable {
                           part(Result<Outcome>(std::move(result)));
                       });
    }
}

}  // namespace qdrantd::collection
