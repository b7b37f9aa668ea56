// SPDX-License-Identifier: Apache-2.0
// The process's open files: shards need descriptors to keep their data, so clients may take half
// of them and no more; idle shards are closed to live on the rest. Thread safety: called from main.
// Errors: a limit that cannot be raised stays, and is told in the log.
#pragma once

#include <cstddef>
#include <cstdint>

#include <qdrantd/collection/open_shard_cache.hpp>

namespace qdrantd {

/// Raises the soft limit to the hard one. Returns the limit that is in force then.
std::size_t raise_open_files_limit();

/// `wanted` connections, or fewer where the descriptors are few.
std::size_t connection_limit(std::size_t open_files, std::size_t wanted);

/// What open shards may hold beside so many connections, and of `memory_bytes`, those of the
/// machine. `replicas`: some stay open whatever comes, and connections have what those leave.
collection::OpenShardCache::Limits open_shard_limits(std::size_t open_files, std::size_t connections,
                                             std::uint64_t memory_bytes, bool replicas);

}  // namespace qdrantd
