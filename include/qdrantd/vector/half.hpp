// SPDX-License-Identifier: Apache-2.0
// Conversions between float and IEEE 754 binary16, for storage.
// Thread safety: pure functions.
// Errors: none. Values out of range saturate, and NaN becomes zero.
#pragma once

#include <bit>
#include <cstdint>

namespace qdrantd::vec {

/// Rounds to nearest, ties to even.
inline std::uint16_t float_to_half(float value) {
    const auto bits = std::bit_cast<std::uint32_t>(value);
    const std::uint32_t sign = bits >> 16 & 0x8000U;
    std::uint32_t magnitude = bits & 0x7fffffffU;
    if (magnitude > 0x7f800000U) return 0;  // NaN
    if (magnitude >= 0x477ff000U) return static_cast<std::uint16_t>(sign | 0x7bffU);
    if (magnitude < 0x38800000U) {
        // Subnormal halves have the same spacing as the floats just above 0.5.
        const float shifted = std::bit_cast<float>(magnitude) + 0.5F;
        magnitude = std::bit_cast<std::uint32_t>(shifted) - 0x3f000000U;
        return static_cast<std::uint16_t>(sign | magnitude);
    }
    magnitude += 0xfffU + (magnitude >> 13 & 1U) - (112U << 23);
    return static_cast<std::uint16_t>(sign | magnitude >> 13);
}

inline float half_to_float(std::uint16_t half) {
    const auto magnitude = static_cast<std::uint32_t>(half & 0x7fffU) << 13;
    const float value = std::bit_cast<float>(magnitude) * 0x1p112F;
    return (half & 0x8000U) != 0 ? -value : value;
}

}  // namespace qdrantd::vec
