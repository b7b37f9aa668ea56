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

/// Where groups set no limit, files of v1 say a number near 2^63.
constexpr std::uint64_t kNoLimit = std::uint64_t{1} << 62U;
constexpr int kProcessorsMax = 1 << 16;

/// The first number of a file; nothing for the word "max".
std::optional<std::uint64_t> number_of(const std::string& path) {
    std::ifstream file(path);
    std::uint64_t number = 0;
    if (file >> number) return number;
    return std::nullopt;
}

/// Behind the names of a file of names and numbers, added up.
std::uint64_t sum_of(const std::string& path, std::string_view one, std::string_view other) {
    std::ifstream file(path);
    std::string name;
    std::uint64_t number = 0;
    std::uint64_t sum = 0;
    while (file >> name >> number)
        if (name == one || name == other) sum += number;
    return sum;
}

template <typename T>
void take_least(std::optional<T>& least, T found) {
    least = std::min(least.value_or(found), found);
}

void take_processors(CgroupLimits& limits, std::int64_t quota, std::int64_t period) {
    if (quota <= 0 || period <= 0) return;
    take_least(limits.cpus, static_cast<std::size_t>((quota + period - 1) / period));
}

void take_memory(CgroupLimits& limits, std::optional<std::uint64_t> allowed,
                 std::optional<std::uint64_t> used, std::uint64_t cached) {
    if (!allowed || *allowed == 0 || *allowed >= kNoLimit) return;
    take_least(limits.memory, *allowed);
    if (!used) return;
    const auto taken = *used - std::min(*used, cached);
    take_least(limits.memory_available, *allowed - std::min(*allowed, taken));
}

void read_v2(CgroupLimits& limits, const std::string& directory) {
    std::ifstream time(directory + "/cpu.max");
    std::int64_t quota = 0;
    std::int64_t period = 0;
    if (time >> quota >> period) take_processors(limits, quota, period);
    const auto allowed = number_of(directory + "/memory.max");
    if (!allowed) return;
    take_memory(limits, allowed, number_of(directory + "/memory.current"),
                sum_of(directory + "/memory.stat", "active_file", "inactive_file"));
}

void read_v1_processors(CgroupLimits& limits, const std::string& directory) {
    std::ifstream quota_file(directory + "/cpu.cfs_quota_us");
    std::ifstream period_file(directory + "/cpu.cfs_period_us");
    std::int64_t quota = 0;
    std::int64_t period = 0;
    if (quota_file >> quota && period_file >> period) take_processors(limits, quota, period);
}

void read_v1_memory(CgroupLimits& limits, const std::string& directory) {
    const auto allowed = number_of(directory + "/memory.limit_in_bytes");
    if (!allowed) return;
    take_memory(limits, allowed, number_of(directory + "/memory.usage_in_bytes"),
                sum_of(directory + "/memory.stat", "total_active_file", "total_inactive_file"));
}

/// `read(folder)` for the group and all above it. In a container the path may be that of the host,
/// of which only the last group is there, as the root: the others are not found, and say nothing.
template <typename Read>
void read_upwards(const std::string& root, std::string path, Read read) {
    while (!path.empty() && path != "/") {
        // A group outside of what the process may see.
        if (path.find("..") == std::string::npos) read(root + path);
        path.resize(path.rfind('/') == std::string::npos ? 0 : path.rfind('/'));
    }
    read(root);
}

/// Processors that the system may run this process on.
std::size_t allowed_processors() {
    for (int most = 1024; most <= kProcessorsMax; most *= 4) {
        cpu_set_t* const set = CPU_ALLOC(static_cast<std::size_t>(most));
        if (set == nullptr) break;
        const auto size = CPU_ALLOC_SIZE(static_cast<std::size_t>(most));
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

CgroupLimits read_cgroup_limits(std::string_view groups, const std::string& mounted) {
    CgroupLimits limits;
    std::istringstream lines{std::string(groups)};
    std::string line;
    // "<number>:<controllers, with commas>:<path>"; v2 has no controllers.
    while (std::getline(lines, line)) {
        const auto first = line.find(':');
        const auto second = first == std::string::npos ? first : line.find(':', first + 1);
        if (second == std::string::npos) continue;
        const auto controllers = "," + line.substr(first + 1, second - first - 1) + ",";
        const auto path = line.substr(second + 1);
        if (controllers == ",,") {
            const auto read = [&](const std::string& directory) { read_v2(limits, directory); };
            read_upwards(mounted, path, read);
        }
        if (controllers.find(",cpu,") != std::string::npos) {
            const auto read = [&](const std::string& directory) {
                read_v1_processors(limits, directory);
            };
            read_upwards(mounted + "/cpu", path, read);
        }
        if (controllers.find(",memory,") != std::string::npos) {
            const auto read = [&](const std::string& directory) { read_v1_memory(limits, directory); };
            read_upwards(mounted + "/memory", path, read);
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
    if (const char* given = std::getenv("QDRANT_NUM_CPUS")) {
        const auto count = std::strtoul(given, nullptr, 10);
        if (count > 0) return count;
    }
    const auto allowed = allowed_processors();
    return std::max<std::size_t>(1, std::min(allowed, cgroup_limits().cpus.value_or(allowed)));
}

}  // namespace qdrantd
