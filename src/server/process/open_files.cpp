// SPDX-License-Identifier: Apache-2.0
#include "server/process/open_files.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <qdrantd/base/log.hpp>

namespace qdrantd {

namespace {

/// A shard holds some dozens open, and opens others for a while.
constexpr std::size_t kFewFiles = 4096;
/// An empty shard that is open, with what an allocator adds.
constexpr std::uint64_t kShardBytes = 400UL << 10;
constexpr std::size_t kShardsMin = 16;

}  // namespace

std::size_t raise_open_files_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        log_warn("daemon", "open_files", "reason=\"{}\"", std::strerror(errno));
        return kFewFiles;
    }
    if (limit.rlim_cur < limit.rlim_max) {
        rlimit raised = limit;
        raised.rlim_cur = limit.rlim_max;
        if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) {
            limit = raised;
        } else {
            log_warn("daemon", "open_files", "limit={} reason=\"{}\"", limit.rlim_cur,
                     std::strerror(errno));
        }
    }
    const auto files = static_cast<std::size_t>(limit.rlim_cur);
    if (files < kFewFiles) {
        log_warn("daemon", "few_open_files", "limit={} connections={}", files,
                 connection_limit(files, files));
    }
    return files;
}

std::size_t connection_limit(std::size_t open_files, std::size_t wanted) {
    return std::min(wanted, std::max<std::size_t>(1, open_files / 2));
}

collection::OpenShardCache::Limits open_shard_limits(std::size_t open_files, std::size_t connections,
                                             std::uint64_t memory_bytes, bool replicas) {
    constexpr auto least = kShardsMin * collection::OpenShardCache::kInitialFilesEstimate;
    // Some for metadata, pipes, the log, and files that are open for a moment.
    const auto others = 32 + open_files / 32;
    const auto without = [&](std::size_t taken) {
        return std::max(open_files - std::min(open_files, taken), least);
    };
    collection::OpenShardCache::Limits limits;
    limits.files = without(connections + others) / 4 * 3;
    limits.files_max = without(replicas ? others : connections + others);
    limits.shards = std::max<std::size_t>(memory_bytes / 8 / kShardBytes, kShardsMin);
    return limits;
}

}  // namespace qdrantd
