// SPDX-License-Identifier: Apache-2.0
// What this process may use of its machine: the one source for the sizes of pools and budgets. Of
// processors: those it may run on (sched_getaffinity(2)), and the share of time that its control
// groups allow; or the number in QDRANT_NUM_CPUS, which wins. Of memory: that of the machine, or
// what its control groups allow. Every group from that of the process up to the root counts, the
// least of them; cgroup v2 (cpu.max, memory.max) and v1 (cpu.cfs_quota_us, memory.limit_in_bytes).
// Sources: Linux, Documentation/admin-guide/cgroup-v2.rst and cgroup-v1. Thread safety: free
// functions. Units: bytes. Errors: what cannot be read counts as no limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace qdrantd {

/// At least 1.
[[nodiscard]] std::size_t available_cpus();

/// What control groups say; nothing where none sets a limit.
struct CgroupLimits {
    std::optional<std::size_t> cpus;       // rounded up
    std::optional<std::uint64_t> memory;         // allowed
    std::optional<std::uint64_t> memory_available;  // of that, with what the cache could give back
};
/// `groups`: the content of /proc/self/cgroup. `mounted`: where the groups are mounted.
[[nodiscard]] CgroupLimits read_cgroup_limits(std::string_view groups,
                                            const std::string& mounted = "/sys/fs/cgroup");
/// Of this process, as of now.
[[nodiscard]] CgroupLimits cgroup_limits();

}  // namespace qdrantd
