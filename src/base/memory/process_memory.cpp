// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/process_memory.hpp>

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <fstream>
#include <limits>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

#include <qdrantd/base/process_limits.hpp>

namespace qdrantd {

namespace {

std::atomic<std::uint64_t> memory_limit_override{0};

std::uint64_t bytes_of_pages(std::uint64_t pages) {
    const auto page = sysconf(_SC_PAGE_SIZE);
    return page > 0 ? pages * static_cast<std::uint64_t>(page) : 0;
}

/// Returns the number after `name` in a file of name-value lines.
std::optional<std::uint64_t> number_in(const char* path, std::string_view name) {
    std::ifstream file(path);
    std::string line;
    while (std::getline(file, line)) {
        if (!line.starts_with(name)) continue;
        std::uint64_t number = 0;
        if (std::istringstream(line.substr(name.size())) >> number) return number;
    }
    return std::nullopt;
}

}  // namespace

std::uint64_t available_memory() {
    constexpr std::uint64_t kKib = 1024;
    const auto kibibytes = number_in("/proc/meminfo", "MemAvailable:");
    const auto machine_bytes =
        kibibytes ? *kibibytes * kKib : std::numeric_limits<std::uint64_t>::max();
    const auto available =
        std::min(machine_bytes, cgroup_limits().memory_available.value_or(machine_bytes));
    const auto limit = memory_limit_override.load();
    return limit == 0 ? available : std::min(available, limit - std::min(limit, resident_memory()));
}

void override_memory_limit(std::uint64_t bytes) { memory_limit_override.store(bytes); }

std::uint64_t resident_memory() {
    std::ifstream file("/proc/self/statm");
    std::uint64_t total = 0;
    std::uint64_t resident = 0;
    std::uint64_t file_backed = 0;
    if (!(file >> total >> resident >> file_backed)) return 0;
    // The kernel evicts pages of mapped files under pressure, so they do not count.
    return bytes_of_pages(resident - std::min(resident, file_backed));
}

std::uint64_t memory_limit() {
    if (const auto limit = memory_limit_override.load(); limit != 0) return limit;
    auto memory = std::numeric_limits<std::uint64_t>::max();
    const auto pages = sysconf(_SC_PHYS_PAGES);
    const auto bytes = pages > 0 ? bytes_of_pages(static_cast<std::uint64_t>(pages)) : 0;
    if (bytes > 0) memory = bytes;
    return std::min(memory, cgroup_limits().memory.value_or(memory));
}

std::uint64_t cached_bytes(std::span<const std::byte> mapped) {
    constexpr std::size_t kPagesPerCall = 4096;
    const std::size_t page = bytes_of_pages(1);
    if (page == 0 || mapped.empty()) return 0;
    const auto page_offset = reinterpret_cast<std::uintptr_t>(mapped.data()) % page;
    const auto* at = mapped.data() - page_offset;
    std::size_t left = mapped.size() + page_offset;
    std::array<unsigned char, kPagesPerCall> pages{};
    std::uint64_t cached = 0;
    while (left > 0) {
        const auto length = std::min(left, kPagesPerCall * page);
        // mincore() does not modify the memory, although its parameter is not const.
        if (::mincore(const_cast<std::byte*>(at), length, pages.data()) != 0) break;
        const auto count = (length + page - 1) / page;
        for (std::size_t i = 0; i < count; ++i)
            cached += (pages[i] & 1U) * page;
        at += length;
        left -= length;
    }
    return std::min<std::uint64_t>(cached, mapped.size());
}

std::uint64_t resident_memory_percent() { return resident_memory() / (memory_limit() / 100 + 1); }

}  // namespace qdrantd
