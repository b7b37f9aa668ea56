// SPDX-License-Identifier: Apache-2.0
// The memory usage and memory limit of this process.
// Thread safety: thread-safe.
// Units: bytes.
// Errors: an unreadable usage counts as 0, and an unreadable limit as unlimited.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace qdrantd {

/// Returns the resident anonymous memory of this process. Mapped files do not count.
[[nodiscard]] std::uint64_t resident_memory();
/// Returns the physical memory of the machine, or the cgroup limit if that is lower.
[[nodiscard]] std::uint64_t memory_limit();
/// Makes memory_limit() return `bytes` instead. 0 restores the detected limit.
void override_memory_limit(std::uint64_t bytes);
/// Returns the memory that is still available within that limit, including reclaimable page cache.
[[nodiscard]] std::uint64_t available_memory();
/// Returns resident_memory() as a percentage of memory_limit(), rounded down.
[[nodiscard]] std::uint64_t resident_memory_percent();

/// Returns how much of a file mapping is in the page cache, whichever process read it.
[[nodiscard]] std::uint64_t cached_bytes(std::span<const std::byte> mapped);

}  // namespace qdrantd
