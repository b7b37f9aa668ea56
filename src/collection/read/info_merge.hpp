// SPDX-License-Identifier: Apache-2.0
// Combines the info of shards into the info of their collection.
// Thread safety: pure functions.
#pragma once

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/shard/shard.hpp>

namespace qdrantd::collection {

/// True if the shard may be healthy but could not be reached.
inline bool is_unreachable_error(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout;
}

/// Wraps `part` so that an unreachable shard yields an empty info with the error as its failure.
inline Reply<shard::ShardInfo> tolerate_unreachable(Reply<shard::ShardInfo> part) {
    return [part = std::move(part)](Result<shard::ShardInfo> info) mutable {
        if (info.ok() || !is_unreachable_error(info.error())) return part(std::move(info));
        shard::ShardInfo empty;
        empty.segments = 0;
        empty.failure = info.error().message;
        part(std::move(empty));
    };
}

inline void add(shard::ShardInfo& sum, ShardId id, const shard::ShardInfo& part) {
    sum.points += part.points;
    sum.deferred_points += part.deferred_points;
    sum.slots += part.slots;
    sum.indexed_vectors += part.indexed_vectors;
    sum.pending_vectors += part.pending_vectors;
    sum.segments += part.segments;
    sum.queue_length += part.queue_length;
    sum.applied = std::max(sum.applied, part.applied);
    sum.optimizing = sum.optimizing || part.optimizing;
    if (sum.failure.empty() && !part.failure.empty())
        sum.failure = fmt::format("shard {}: {}", id.value, part.failure);
    for (const auto& [path, points] : part.indexed_payloads)
        sum.indexed_payloads[path] += points;
    for (const auto& [path, reason] : part.failed_indexes)
        sum.failed_indexes.emplace(path, fmt::format("shard {}: {}", id.value, reason));
    sum.disk_bytes += part.disk_bytes;
    sum.memory_bytes += part.memory_bytes;
}

}  // namespace qdrantd::collection
