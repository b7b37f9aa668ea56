// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/metrics/allocator_statistics.hpp>

#include <atomic>

namespace qdrantd::metrics {

namespace {

std::atomic<AllocatorReader> allocator_reader{nullptr};

}  // namespace

void set_allocator_reader(AllocatorReader reader) { allocator_reader.store(reader); }

std::optional<AllocatorStatistics> read_allocator_statistics() {
    const auto reader = allocator_reader.load();
    return reader != nullptr ? reader() : std::nullopt;
}

}  // namespace qdrantd::metrics
