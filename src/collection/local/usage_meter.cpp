// SPDX-License-Identifier: Apache-2.0
#include "collection/local/usage_meter.hpp"

#include <array>

#include <fmt/core.h>

#include <qdrantd/shard/update_size.hpp>

#include "collection/local/rate_limits.hpp"

namespace qdrantd::collection {

namespace {

/// Indexed by the alternative of UpdateOperation.
constexpr std::array<std::string_view, std::variant_size_v<model::UpdateOperation>> kWriteNames{
    "upsert",         "delete",       "update_vectors",
    "delete_vectors", "set_payload",  "overwrite_payload",
    "delete_payload", "clear_payload"};

/// Returns the number of points that the operation contains or names.
std::uint64_t point_count_of(const model::UpdateOperation& operation) {
    if (const auto* upsert = std::get_if<model::UpsertPoints>(&operation))
        return upsert->points.size();
    if (const auto* update = std::get_if<model::UpdateVectors>(&operation))
        return update->points.size();
    return explicit_point_count(operation).value_or(0);
}

}  // namespace

Reply<model::UpdateResult> metered_write(const std::shared_ptr<UsageObserver>& observer,
                                         const model::UpdateOperation& operation, bool indexed,
                                         Reply<model::UpdateResult> reply) {
    if (observer == nullptr) return reply;
    // The operation is too large to keep until its duration is known, so only a summary is
    // captured.
    return
        [observer, kind = operation.index(), points = point_count_of(operation),
         usage = shard::write_usage(operation, indexed), started_at = SystemClock::instance().now(),
         reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
            if (result.ok()) observer->add(usage);
            const auto took = SystemClock::instance().now() - started_at;
            if (took >= observer->slow_threshold()) {
                observer->slow(
                    {"points-update",
                     fmt::format(R"({{"{}":{{"points":{}}}}})", kWriteNames.at(kind), points),
                     took,
                     {}});
            }
            reply(std::move(result));
        };
}

}  // namespace qdrantd::collection
