// SPDX-License-Identifier: Apache-2.0
// Divides the process's file descriptors. Client connections may use at most half of them, because
// shards need descriptors to persist data. Idle shards are closed to stay within the rest.
// Thread safety: not thread-safe; only the main thread uses it.
// Errors: a failure to raise the limit is logged, and the old limit stays.
#pragma once

#include <cstddef>
#include <cstdint>

#include <qdrantd/collection/open_shard_cache.hpp>

namespace qdrantd {

/// Raises the soft limit to the hard limit, and returns the effective limit.
std::size_t raise_open_files_limit();

/// Returns `requested`, capped at half of the descriptors.
std::size_t connection_limit(std::size_t open_files, std::size_t requested);

/// Returns the limits for open shards, given the connection limit and the machine's memory. If
/// `replicas` is set, some shards cannot be closed, so shards may also use the descriptors of
/// connections.
collection::OpenShardCache::Limits open_shard_limits(std::size_t open_files,
                                                     std::size_t connections,
                                                     std::uint64_t memory_bytes, bool replicas);

}  // namespace qdrantd
