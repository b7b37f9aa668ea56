// SPDX-License-Identifier: Apache-2.0
// The process-wide low memory mode, which keeps data in files instead of RAM. It overrides the
// collections' configuration without changing it.
// Usage: call set_low_memory_mode() once, before the first shard is opened. Code that decides where
// to place data calls is_low_memory_mode().
// Thread safety: thread-safe.
#pragma once

#include <cstdint>

namespace qdrantd {

enum class LowMemoryMode : std::uint8_t {
    kDisabled,
    kNoResident,  // quantized vectors and payload indexes are memory-mapped
    kNoPopulate,  // so are the original vectors, which are paged in on demand
};

void set_low_memory_mode(LowMemoryMode mode);
/// Returns whether `mode` or a stricter mode is active.
[[nodiscard]] bool is_low_memory_mode(LowMemoryMode mode);

}  // namespace qdrantd
