// SPDX-License-Identifier: Apache-2.0
// A float is an integer significand times a power of two. Scaled by a power of ten, its shortest
// decimal form is an integer between the midpoints to its two neighbours. This follows Giulietti's
// Schubfach algorithm. Within the supported range, all arithmetic is exact in 128 bits.
#include "model/json/short_float.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstring>

namespace qdrantd::model {

namespace {

using Wide = unsigned __int128;

constexpr std::uint32_t kFractionBits = 23;
constexpr std::uint32_t kBias = 127 + kFractionBits;

constexpr auto kPowersOfTen = [] {
    std::array<std::uint64_t, 16> powers{};
    std::uint64_t power = 1;
    for (auto& entry : powers) {
        entry = power;
        power *= 10;
    }
    return powers;
}();

/// Represents `digits` * 10^-`places`.
struct Decimal {
    std::uint32_t digits;
    std::uint32_t places;
};

/// From this shift on, the products need 128 bits.
constexpr std::uint32_t kWideShift = 37;

/// Returns the shortest decimal for `significand` * 2^-`shift`, with 0 <= shift <= 40. `Product` is
/// an unsigned type that holds 4 * `significand` times the power of ten.
template <typename Product>
Decimal shortest_of(std::uint32_t significand, std::uint32_t shift) {
    // Just below a power of two, floats are spaced half as far apart.
    const bool is_power = significand == std::uint32_t{1} << kFractionBits;
    // Choose enough places that one unit in the last place is no larger than the float spacing.
    // That is shift * log10(2) rounded up, after adding log10(4 / 3) for a power of two.
    const auto places = (shift * 1262611U + 4194303U + (is_power ? 524031U : 0U)) >> 22U;
    const auto scale = kPowersOfTen[places];
    // The unit is a quarter of the float spacing, times `scale`. One unit in the last decimal place
    // is `step`.
    const auto exact = Product{4 * significand} * scale;
    const auto step = std::uint64_t{4} << shift;
    const auto floor = static_cast<std::uint64_t>(exact >> (shift + 2));
    const auto above_floor = static_cast<std::uint64_t>(exact) & (step - 1);
    const auto tens = floor / 10;
    const auto above_tens = (floor - 10 * tens) * step + above_floor;
    // These are the distances to the two midpoints. Parsing rounds ties to even, so the midpoints
    // belong to even significands.
    const std::uint64_t odd = significand & 1U;
    const auto down = (is_power ? scale : 2 * scale) - odd;
    const auto up = 2 * scale - odd;
    // Both candidates are computed and one is selected without a branch, because the choice is
    // unpredictable and a misprediction costs more.
    const bool ten_below = above_tens <= down;
    const bool ten_above = 10 * step - above_tens <= up;
    const bool is_shorter = (ten_below != ten_above) & (tens > 0) & (places > 0);
    const bool below = above_floor <= down;
    const bool above = step - above_floor <= up;
    const bool nearer = 2 * above_floor + (floor & 1U) > step;
    const bool next = (above & !below) | ((below == above) & nearer);
    const auto exactly = floor + std::uint64_t{next};
    const auto shorter = tens + std::uint64_t{ten_above};
    const auto digits = exactly ^ ((exactly ^ shorter) & (0 - std::uint64_t{is_shorter}));
    return {static_cast<std::uint32_t>(digits), places - std::uint32_t{is_shorter}};
}

/// Returns eight ASCII digits, the first in the lowest byte. The number is halved three times
/// within one register (SWAR). The divisions are multiplications, which are exact in this range.
std::uint64_t eight_digits(std::uint32_t number) {
    const std::uint64_t fours = number / 10'000 | std::uint64_t{number % 10'000} << 32U;
    const auto hundreds = (fours * 10486 >> 20U) & 0x7F0000007F;
    const auto twos = hundreds | (fours - 100 * hundreds) << 16U;
    const auto tens = (twos * 103 >> 10U) & 0xF000F000F000F;
    return (tens | (twos - 10 * tens) << 8U) + 0x3030303030303030;
}

/// Writes the last `count` of nine zero-padded digits. It always stores 16 characters.
void write_digits(char* out, std::uint32_t digits, std::uint32_t count) {
    static_assert(std::endian::native == std::endian::little);
    const auto first = static_cast<unsigned char>('0' + digits / 100'000'000);
    const auto nine = Wide{eight_digits(digits % 100'000'000)} << 8U | first;
    // This avoids an array, because a store-forwarding stall would cost more than all the rest.
    const auto significant = nine >> (8 * (9 - count));
    std::memcpy(out, &significant, sizeof(significant));
}

std::uint32_t length_of(std::uint32_t digits) {
    std::uint32_t length = 1;
    while (digits >= kPowersOfTen[length])
        ++length;
    return length;
}

}  // namespace

char* write_short_float(char* out, float value) {
    const auto bits = std::bit_cast<std::uint32_t>(value);
    const float size = std::abs(value);
    if (!(size >= 1e-5F && size < 1e7F)) return nullptr;
    // The sign is unpredictable, so it is handled without a branch.
    *out = '-';
    out += bits >> 31U;
    const auto significand = (bits & ((1U << kFractionBits) - 1)) | (1U << kFractionBits);
    const auto shift = kBias - ((bits >> kFractionBits) & 0xFFU);
    auto [digits, places] = shift < kWideShift ? shortest_of<std::uint64_t>(significand, shift)
                                               : shortest_of<Wide>(significand, shift);
    while (places > 1 && digits % 10 == 0) {
        digits /= 10;
        --places;
    }
    if (places == 0) {
        digits *= 10;
        places = 1;
    }
    if (size < 1) {
        std::copy_n("0.0000", 6, out);  // covers the most zeros that precede nine digits
        out += 2;
        const auto count = std::min(places, 9U);
        write_digits(out + places - count, digits, count);
    } else {
        const auto scale = static_cast<std::uint32_t>(kPowersOfTen[places]);
        const auto front = digits / scale;
        const auto length = length_of(front);
        write_digits(out, front, length);
        out += length;
        *out++ = '.';
        write_digits(out, digits % scale, places);
    }
    return out + places;
}

}  // namespace qdrantd::model
