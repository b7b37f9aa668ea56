// SPDX-License-Identifier: Apache-2.0
// Software prefetching. A prefetch never faults, so any address is allowed.
#pragma once

#include <cstddef>

namespace qdrantd {

inline constexpr std::size_t kCacheLine = 64;

[[gnu::always_inline]] inline void prefetch(const void* memory) noexcept {
    __builtin_prefetch(memory);
    // Without this, a compiler may treat a function that only prefetches as pure and drop its
    // calls.
    asm volatile("");
}

[[gnu::always_inline]] inline void prefetch(const void* memory, std::size_t bytes) noexcept {
    for (std::size_t at = 0; at < bytes; at += kCacheLine)
        prefetch(static_cast<const std::byte*>(memory) + at);
}

}  // namespace qdrantd
