// SPDX-License-Identifier: Apache-2.0
// The memory that this process has and may have. Thread safety: free functions. Units: bytes.
// Errors: what cannot be read counts as nothing used, and as no limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace qdrantd {

/// Anonymous pages of this process that are in memory. Mapped files do not count.
[[nodiscard]] std::uint64_t resident_memory();
/// Of the machine, or what its control group allows.
[[nodiscard]] std::uint64_t memory_limit();
/// What may still be taken of it, by anybody, with what the system's cache could give back.
[[nodiscard]] std::uint64_t available_memory();
/// The one in percent of the other, rounded down.
[[nodiscard]] std::uint64_t resident_memory_percent();

/// Of mapped files: those whose pages are in the system's cache, whoever read them.
[[nodiscard]] std::uint64_t cached_bytes(std::span<const std::byte> mapped);

}  // namespace qdrantd
