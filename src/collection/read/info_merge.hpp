// SPDX-License-Identifier: Apache-2.0
// What a collection says of itself, put together from what its shards say. Thread safety: pure
// functions.
#pragma once

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/shard/shard.hpp>

namespace qdrantd::collection {

/// Whether the shard may be well, but out of reach.
inline bool is_unreachable_error(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout;
}

/// `part`, given nothing but the reason where the shard cannot be asked.
inline Reply<shard::ShardInfo> tolerate_unreachable(Reply<shard::ShardInfo> part) {
    return [part = std::move(part)](Result<shard::ShardInfo> info) mutable {
        if (info.ok() || !is_unreachable_error(info.error())) return part(std::move(info));
        shard::ShardInfo none;
        none.segments = 0;
        none.failure = info.error().message;
        part(std::move(none));
    };
}

inline void add(shard::ShardInfo& sum, ShardId id, const shard::ShardInfo& one) {
    sum.points += one.points;
    sum.deferred_points += one.deferred_points;
    sum.slots += one.slots;
    sum.indexed_vectors += one.indexed_vectors;
    sum.pending_vectors += one.pending_vectors;
    sum.segments += one.segments;
    sum.queue_length += one.queue_length;
    sum.applied = std::max(sum.applied, one.applied);
    sum.optimizing = sum.optimizing || one.optimizing;
    if (sum.failure.empty() && !one.failure.empty())
        sum.failure = fmt::format("shard {}: {}", id.value, one.failure);
    for (const auto& [path, points] : one.indexed_payloads)
        sum.indexed_payloads[path] += points;
    for (const auto& [path, reason] : one.failed_indexes)
        sum.failed_indexes.emplace(path, fmt::format("shard {}: {}", id.value, reason));
    sum.disk_bytes += one.disk_bytes;
    sum.memory_bytes += one.memory_bytes;
}

}  // namespace qdrantd::collection
