// SPDX-License-Identifier: Apache-2.0
#include "collection/local/usage_meter.hpp"

#include <array>

#include <fmt/core.h>

#include <qdrantd/shard/update_size.hpp>

#include "collection/local/rate_limits.hpp"

namespace qdrantd::collection {

namespace {

/// By the place in the variant.
constexpr std::array<std::string_view, std::variant_size_v<model::UpdateOperation>> kWriteNames{
    "upsert",         "delete",       "update_vectors",
    "delete_vectors", "set_payload",  "overwrite_payload",
    "delete_payload", "clear_payload"};

/// Points that an upsert has; of others, those that it names.
std::uint64_t points_of(const model::UpdateOperation& operation) {
    if (const auto* upsert = std::get_if<model::UpsertPoints>(&operation))
        return upsert->points.size();
    if (const auto* update = std::get_if<model::UpdateVectors>(&operation))
        return update->points.size();
    return explicit_point_count(operation).value_or(0);
}

}  // namespace

Reply<model::UpdateResult> metered_write(const std::shared_ptr<UsageObserver>& watch,
                                         const model::UpdateOperation& operation, bool indexed,
                                         Reply<model::UpdateResult> reply) {
    if (watch == nullptr) return reply;
    // The operation is gone when the time is known, and too large to be kept.
    return [watch, kind = operation.index(), points = points_of(operation),
            usage = shard::write_usage(operation, indexed), began = SystemClock::instance().now(),
            reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
        if (result.ok()) watch->add(usage);
        const auto took = SystemClock::instance().now() - began;
        if (took >= watch->slow_threshold()) {
            watch->slow({"points-update",
                         fmt::format(R"({{"{}":{{"points":{}}}}})", kWriteNames.at(kind), points),
                         took,
                         {}});
        }
        reply(std::move(result));
    };
}

}  // namespace qdrantd::collection
