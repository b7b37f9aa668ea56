// SPDX-License-Identifier: Apache-2.0
// Allocator statistics for GET /metrics and GET /telemetry.
// Usage: the main program, which alone knows its allocator, calls set_allocator_reader() once
// before other threads start.
// Thread safety: read_allocator_statistics() is thread-safe.
// Errors: it returns nullopt if the allocator provides no statistics, as under a sanitizer.
// Units: bytes.
#pragma once

#include <cstdint>
#include <optional>

namespace qdrantd::metrics {

struct AllocatorStatistics {
    std::uint64_t active = 0;     // in pages that contain live allocations
    std::uint64_t allocated = 0;  // in live allocations
    std::uint64_t metadata = 0;   // the allocator's own bookkeeping
    std::uint64_t resident = 0;   // in RAM, including pages that are cached for reuse
    std::uint64_t retained = 0;   // address space without memory that is kept for reuse
};

using AllocatorReader = std::optional<AllocatorStatistics> (*)();
void set_allocator_reader(AllocatorReader reader);
[[nodiscard]] std::optional<AllocatorStatistics> read_allocator_statistics();

}  // namespace qdrantd::metrics
