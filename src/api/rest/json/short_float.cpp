// SPDX-License-Identifier: Apache-2.0
// A float is a whole number times a power of two. Times a power of ten it is compared with whole
// numbers: the shortest text is a whole one between the middles to both neighbours. The idea is
// that of Giulietti's Schubfach; within the range here all of it is exact in 128 bits.
#include "api/rest/json/short_float.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstring>

namespace qdrantd::rest {

namespace {

using Wide = unsigned __int128;

constexpr std::uint32_t kFractionBits = 23;
constexpr std::uint32_t kBias = 127 + kFractionBits;

constexpr auto kPowersOfTen = [] {
    std::array<std::uint64_t, 16> powers{};
    std::uint64_t power = 1;
    for (auto& one : powers) {
        one = power;
        power *= 10;
    }
    return powers;
}();

/// `digits` * 10^-`places`
struct Decimal {
    std::uint32_t digits;
    std::uint32_t places;
};

/// From here on products need 128 bits.
constexpr std::uint32_t kWideShift = 37;

/// Of `whole` * 2^-`shift`, with 0 <= shift <= 40. `Product`: an unsigned type that holds
/// 4 * `whole` times the power of ten.
template <typename Product>
Decimal shortest_of(std::uint32_t whole, std::uint32_t shift) {
    // Below a power of two neighbours are half as far apart.
    const bool is_power = whole == std::uint32_t{1} << kFractionBits;
    // So many places that one step of the last is no more than the distance to the next float:
    // shift * log10(2) rounded up, for powers of two after log10(4 / 3) was added.
    const auto places = (shift * 1262611U + 4194303U + (is_power ? 524031U : 0U)) >> 22U;
    const auto scale = kPowersOfTen[places];
    // In quarters of the distance between floats, of which one step of the last place has `step`.
    const auto exact = Product{4 * whole} * scale;
    const auto step = std::uint64_t{4} << shift;
    const auto floor = static_cast<std::uint64_t>(exact >> (shift + 2));
    const auto above_floor = static_cast<std::uint64_t>(exact) & (step - 1);
    const auto tens = floor / 10;
    const auto above_tens = (floor - 10 * tens) * step + above_floor;
    // How far the middles to both neighbours are. They belong to even numbers, which win ties when
    // text is read.
    const std::uint64_t odd = whole & 1U;
    const auto down = (is_power ? scale : 2 * scale) - odd;
    const auto up = 2 * scale - odd;
    // Both ways are worked out and one is chosen: which it is changes from number to number, and a
    // processor that guesses wrong loses more.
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

/// Eight digits, the first in the lowest byte. They are split in halves that lie beside each other
/// in one register, three times. Divisions are products here, exact for numbers of so few digits.
std::uint64_t eight_digits(std::uint32_t number) {
    const std::uint64_t fours = number / 10'000 | std::uint64_t{number % 10'000} << 32U;
    const auto hundreds = (fours * 10486 >> 20U) & 0x7F0000007F;
    const auto twos = hundreds | (fours - 100 * hundreds) << 16U;
    const auto tens = (twos * 103 >> 10U) & 0xF000F000F000F;
    return (tens | (twos - 10 * tens) << 8U) + 0x3030303030303030;
}

/// The last `count` of nine digits, with zeros in front. Writes 16 characters.
void write_digits(char* out, std::uint32_t digits, std::uint32_t count) {
    static_assert(std::endian::native == std::endian::little);
    const auto first = static_cast<unsigned char>('0' + digits / 100'000'000);
    const auto nine = Wide{eight_digits(digits % 100'000'000)} << 8U | first;
    // Not by way of an array: to load what was just stored in parts takes longer than all the rest.
    const auto wanted = nine >> (8 * (9 - count));
    std::memcpy(out, &wanted, sizeof(wanted));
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
    // Signs are past guessing, so there is no branch.
    *out = '-';
    out += bits >> 31U;
    const auto whole = (bits & ((1U << kFractionBits) - 1)) | (1U << kFractionBits);
    const auto shift = kBias - ((bits >> kFractionBits) & 0xFFU);
    auto [digits, places] = shift < kWideShift ? shortest_of<std::uint64_t>(whole, shift)
                                               : shortest_of<Wide>(whole, shift);
    while (places > 1 && digits % 10 == 0) {
        digits /= 10;
        --places;
    }
    if (places == 0) {
        digits *= 10;
        places = 1;
    }
    if (size < 1) {
        std::copy_n("0.0000", 6, out);  // more than there are zeros before nine digits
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

}  // namespace qdrantd::rest
