// SPDX-License-Identifier: Apache-2.0
// Asks for memory that is read soon, so that the processor need not wait for it then. Any address
// will do. Thread safety: free functions.
#pragma once

#include <cstddef>

namespace qdrantd {

inline constexpr std::size_t kCacheLine = 64;

[[gnu::always_inline]] inline void prefetch(const void* memory) noexcept {
    __builtin_prefetch(memory);
    // To g++ a function that only prefetches has no effect, and it leaves out calls of it.
    asm volatile("");
}

[[gnu::always_inline]] inline void prefetch(const void* memory, std::size_t bytes) noexcept {
    for (std::size_t at = 0; at < bytes; at += kCacheLine)
        prefetch(static_cast<const std::byte*>(memory) + at);
}

}  // namespace qdrantd
