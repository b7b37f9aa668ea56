// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/low_memory.hpp>

#include <atomic>

namespace qdrantd {

namespace {
std::atomic<LowMemoryMode> low_memory_mode{LowMemoryMode::kDisabled};
}  // namespace

void set_low_memory_mode(LowMemoryMode mode) { low_memory_mode.store(mode); }

bool is_low_memory_mode(LowMemoryMode mode) {
    return low_memory_mode.load(std::memory_order_relaxed) >= mode;
}

}  // namespace qdrantd
