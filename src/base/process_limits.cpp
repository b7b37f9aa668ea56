// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/process_limits.hpp>

#include <sched.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <thread>

namespace qdrantd {

namespace {

/// Without a limit, cgroup v1 reports a number near 2^63.
constexpr std::uint64_t kNoLimit = std::uint64_t{1} << 62U;
constexpr int kCpusMax = 1 << 16;

/// Returns the first number in a file, or nullopt if the file says "max".
std::optional<std::uint64_t> number_of(const std::string& path) {
    std::ifstream file(path);
    std::uint64_t number = 0;
    if (file >> number) return number;
    return std::nullopt;
}

/// Returns the sum of two values in a file of name-value lines.
std::uint64_t sum_of(const std::string& path, std::string_view first, std::string_view second) {
    std::ifstream file(path);
    std::string name;
    std::uint64_t number = 0;
    std::uint64_t sum = 0;
    while (file >> name >> number)
        if (name == first || name == second) sum += number;
    return sum;
}

template <typename T>
void keep_minimum(std::optional<T>& minimum, T value) {
    minimum = std::min(minimum.value_or(value), value);
}

void apply_cpu_quota(CgroupLimits& limits, std::int64_t quota, std::int64_t period) {
    if (quota <= 0 || period <= 0) return;
    keep_minimum(limits.cpus, static_cast<std::size_t>((quota + period - 1) / period));
}

void apply_memory_limit(CgroupLimits& limits, std::optional<std::uint64_t> allowed,
                        std::optional<std::uint64_t> used, std::uint64_t cached) {
    if (!allowed || *allowed == 0 || *allowed >= kNoLimit) return;
    keep_minimum(limits.memory, *allowed);
    if (!used) return;
    const auto unreclaimable = *used - std::min(*used, cached);
    keep_minimum(limits.memory_available, *allowed - std::min(*allowed, unreclaimable));
}

void read_v2(CgroupLimits& limits, const std::string& directory) {
    std::ifstream time(directory + "/cpu.max");
    std::int64_t quota = 0;
    std::int64_t period = 0;
    if (time >> quota >> period) apply_cpu_quota(limits, quota, period);
    const auto allowed = number_of(directory + "/memory.max");
    if (!allowed) return;
    apply_memory_limit(limits, allowed, number_of(directory + "/memory.current"),
                       sum_of(directory + "/memory.stat", "active_file", "inactive_file"));
}

void read_v1_cpus(CgroupLimits& limits, const std::string& directory) {
    std::ifstream quota_file(directory + "/cpu.cfs_quota_us");
    std::ifstream period_file(directory + "/cpu.cfs_period_us");
    std::int64_t quota = 0;
    std::int64_t period = 0;
    if (quota_file >> quota && period_file >> period) apply_cpu_quota(limits, quota, period);
}

void read_v1_memory(CgroupLimits& limits, const std::string& directory) {
    const auto allowed = number_of(directory + "/memory.limit_in_bytes");
    if (!allowed) return;
    apply_memory_limit(
        limits, allowed, number_of(directory + "/memory.usage_in_bytes"),
        sum_of(directory + "/memory.stat", "total_active_file", "total_inactive_file"));
}

/// Calls `read(directory)` for the cgroup and all its ancestors. In a container, `path` may be the
/// host's path, of which only the last cgroup is visible, as the root. The missing directories then
/// contribute no limits.
template <typename Read>
void read_upwards(const std::string& root, std::string path, Read read) {
    while (!path.empty() && path != "/") {
        // A path with ".." leads outside the process's cgroup namespace.
        if (path.find("..") == std::string::npos) read(root + path);
        path.resize(path.rfind('/') == std::string::npos ? 0 : path.rfind('/'));
    }
    read(root);
}

/// Returns the number of CPUs in the affinity mask of this process.
std::size_t affinity_cpus() {
    for (int capacity = 1024; capacity <= kCpusMax; capacity *= 4) {
        cpu_set_t* const set = CPU_ALLOC(static_cast<std::size_t>(capacity));
        if (set == nullptr) break;
        const auto size = CPU_ALLOC_SIZE(static_cast<std::size_t>(capacity));
        const bool known = ::sched_getaffinity(0, size, set) == 0;
        const bool too_small = !known && errno == EINVAL;
        const int count = known ? CPU_COUNT_S(size, set) : 0;
        CPU_FREE(set);
        if (count > 0) return static_cast<std::size_t>(count);
        if (!too_small) break;
    }
    return std::max<std::size_t>(1, std::thread::hardware_concurrency());
}

}  // namespace

CgroupLimits read_cgroup_limits(std::string_view groups, const std::string& mount_point) {
    CgroupLimits limits;
    std::istringstream lines{std::string(groups)};
    std::string line;
    // Each line is "<id>:<comma-separated controllers>:<path>". In v2 the list is empty.
    while (std::getline(lines, line)) {
        const auto first = line.find(':');
        const auto second = first == std::string::npos ? first : line.find(':', first + 1);
        if (second == std::string::npos) continue;
        const auto controllers = "," + line.substr(first + 1, second - first - 1) + ",";
        const auto path = line.substr(second + 1);
        if (controllers == ",,") {
            const auto read = [&](const std::string& directory) { read_v2(limits, directory); };
            read_upwards(mount_point, path, read);
        }
        if (controllers.find(",cpu,") != std::string::npos) {
            const auto read = [&](const std::string& directory) {
                read_v1_cpus(limits, directory);
            };
            read_upwards(mount_point + "/cpu", path, read);
        }
        if (controllers.find(",memory,") != std::string::npos) {
            const auto read = [&](const std::string& directory) {
                read_v1_memory(limits, directory);
            };
            read_upwards(mount_point + "/memory", path, read);
        }
    }
    return limits;
}

CgroupLimits cgroup_limits() {
    std::ifstream file("/proc/self/cgroup");
    std::ostringstream groups;
    groups << file.rdbuf();
    return read_cgroup_limits(groups.str());
}

std::size_t available_cpus() {
    if (const char* configured = std::getenv("QDRANT_NUM_CPUS")) {
        const auto count = std::strtoul(configured, nullptr, 10);
        if (count > 0) return count;
    }
    const auto allowed = affinity_cpus();
    return std::max<std::size_t>(1, std::min(allowed, cgroup_limits().cpus.value_or(allowed)));
}

}  // namespace qdrantd
