// SPDX-License-Identifier: Apache-2.0
// How little memory the process is to take for what it can read from files instead (spec
// operations.md §5.6), whatever the collections say: their configuration stays. How to use:
// set_low_memory_mode() once, before the first shard is opened; whoever places data asks. Thread safety:
// all.
#pragma once

#include <cstdint>

namespace qdrantd {

enum class LowMemoryMode : std::uint8_t {
    kDisabled,
    kNoResident,  // codes and payload indexes lie in mapped files
    kNoPopulate,  // so do vectors, which are read as searches need them
};

void set_low_memory_mode(LowMemoryMode mode);
/// Whether `mode` holds, or one that spares more.
[[nodiscard]] bool is_low_memory_mode(LowMemoryMode mode);

}  // namespace qdrantd
