// SPDX-License-Identifier: Apache-2.0
// Floats of 16 bits (IEEE 754 binary16), for storage. Thread safety: pure functions. Errors: none;
// what is too large becomes the largest half, what is not a number zero.
#pragma once

#include <bit>
#include <cstdint>

namespace qdrantd::vec {

/// To the nearest, ties to even.
inline std::uint16_t float_to_half(float value) {
    const auto bits = std::bit_cast<std::uint32_t>(value);
    const std::uint32_t sign = bits >> 16 & 0x8000U;
    std::uint32_t size = bits & 0x7fffffffU;
    if (size > 0x7f800000U) return 0;  // not a number
    if (size >= 0x477ff000U) return static_cast<std::uint16_t>(sign | 0x7bffU);
    if (size < 0x38800000U) {
        // Below the normal halves: the steps of halves are those of floats just above 0.5.
        const float shifted = std::bit_cast<float>(size) + 0.5F;
        size = std::bit_cast<std::uint32_t>(shifted) - 0x3f000000U;
        return static_cast<std::uint16_t>(sign | size);
    }
    size += 0xfffU + (size >> 13 & 1U) - (112U << 23);
    return static_cast<std::uint16_t>(sign | size >> 13);
}

inline float half_to_float(std::uint16_t half) {
    const auto size = static_cast<std::uint32_t>(half & 0x7fffU) << 13;
    const float value = std::bit_cast<float>(size) * 0x1p112F;
    return (half & 0x8000U) != 0 ? -value : value;
}

}  // namespace qdrantd::vec
