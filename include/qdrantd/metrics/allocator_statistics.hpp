// SPDX-License-Identifier: Apache-2.0
// What the program's allocator says of itself, for GET /metrics and GET /telemetry. How to use: the
// program, which alone knows its allocator, calls set_allocator_reader() once before other threads
// start; others call read_allocator_statistics(). Thread safety: read_allocator_statistics() from any thread. Errors:
// nothing where the allocator tells nothing, as that of a sanitizer. Units: bytes.
#pragma once

#include <cstdint>
#include <optional>

namespace qdrantd::metrics {

struct AllocatorStatistics {
    std::uint64_t active = 0;     // of pages that have something in use
    std::uint64_t allocated = 0;  // asked for and not given back
    std::uint64_t metadata = 0;   // of the allocator itself
    std::uint64_t resident = 0;   // in memory, with pages that it keeps for later
    std::uint64_t retained = 0;   // addresses without memory that it keeps for later
};

using AllocatorReader = std::optional<AllocatorStatistics> (*)();
void set_allocator_reader(AllocatorReader reader);
[[nodiscard]] std::optional<AllocatorStatistics> read_allocator_statistics();

}  // namespace qdrantd::metrics
