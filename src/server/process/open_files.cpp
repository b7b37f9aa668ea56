// SPDX-License-Identifier: Apache-2.0
#include "server/process/open_files.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <qdrantd/base/log.hpp>

namespace qdrantd {

namespace {

/// A shard keeps a few dozen files open, and opens more temporarily.
constexpr std::size_t kLowOpenFilesLimit = 4096;
/// The memory of an open, empty shard, including allocator overhead.
constexpr std::uint64_t kShardBytes = 400UL << 10;
constexpr std::size_t kShardsMin = 16;

}  // namespace

std::size_t raise_open_files_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        log_warn("daemon", "open_files_limit_not_raised", "reason=\"{}\"", std::strerror(errno));
        return kLowOpenFilesLimit;
    }
    if (limit.rlim_cur < limit.rlim_max) {
        rlimit raised = limit;
        raised.rlim_cur = limit.rlim_max;
        if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) {
            limit = raised;
        } else {
            log_warn("daemon", "open_files_limit_not_raised", "limit={} reason=\"{}\"",
                     limit.rlim_cur, std::strerror(errno));
        }
    }
    const auto files = static_cast<std::size_t>(limit.rlim_cur);
    if (files < kLowOpenFilesLimit) {
        log_warn("daemon", "open_files_limit_low", "limit={} connections={}", files,
                 connection_limit(files, files));
    }
    return files;
}

std::size_t connection_limit(std::size_t open_files, std::size_t requested) {
    return std::min(requested, std::max<std::size_t>(1, open_files / 2));
}

collection::OpenShardCache::Limits open_shard_limits(std::size_t open_files,
                                                     std::size_t connections,
                                                     std::uint64_t memory_bytes, bool replicas) {
    constexpr auto files_min = kShardsMin * collection::OpenShardCache::kInitialFilesEstimate;
    // Reserve descriptors for metadata, pipes, the log and short-lived files.
    const auto reserved = 32 + open_files / 32;
    const auto remaining = [&](std::size_t taken) {
        return std::max(open_files - std::min(open_files, taken), files_min);
    };
    collection::OpenShardCache::Limits limits;
    limits.files = remaining(connections + reserved) / 4 * 3;
    limits.files_max = remaining(replicas ? reserved : connections + reserved);
    limits.shards = std::max<std::size_t>(memory_bytes / 8 / kShardBytes, kShardsMin);
    return limits;
}

}  // namespace qdrantd
