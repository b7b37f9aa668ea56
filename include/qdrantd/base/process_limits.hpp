// SPDX-License-Identifier: Apache-2.0
// The CPU and memory limits of this process, from which all pools and budgets are sized.
//
// The CPU count is the size of the affinity mask (sched_getaffinity(2)), capped by the cgroup
// quota; QDRANT_NUM_CPUS overrides it. Memory is that of the machine, capped by the cgroup limit.
// The lowest limit between the process's own cgroup and the root applies. Both cgroup v2 (cpu.max,
// memory.max) and v1 (cpu.cfs_quota_us, memory.limit_in_bytes) are supported; see
// Documentation/admin-guide/cgroup-v2.rst and cgroup-v1 in Linux.
//
// Thread safety: thread-safe.
// Units: bytes.
// Errors: an unreadable limit counts as unlimited.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace qdrantd {

/// Returns at least 1.
[[nodiscard]] std::size_t available_cpus();

/// A field is empty if no cgroup sets that limit.
struct CgroupLimits {
    std::optional<std::size_t> cpus;  // rounded up
    std::optional<std::uint64_t> memory;
    std::optional<std::uint64_t> memory_available;  // including reclaimable page cache
};
/// `groups` is the content of /proc/self/cgroup, and `mount_point` the root of the hierarchy.
[[nodiscard]] CgroupLimits read_cgroup_limits(std::string_view groups,
                                              const std::string& mount_point = "/sys/fs/cgroup");
/// Reads the current limits of this process.
[[nodiscard]] CgroupLimits cgroup_limits();

}  // namespace qdrantd
