// SPDX-License-Identifier: Apache-2.0
// A stable least-significant-digit radix sort. It makes one pass per 11 bits in which the keys
// differ, and none if the items are sorted already.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace qdrantd::index {

/// Maps numbers to unsigned keys in the same order. REQUIRES: the value is not NaN.
inline std::uint64_t radix_key(std::uint64_t value) { return value; }
inline std::uint64_t radix_key(std::int64_t value) {
    return static_cast<std::uint64_t>(value) ^ (std::uint64_t{1} << 63);
}
inline std::uint64_t radix_key(double value) {
    const auto bits = std::bit_cast<std::uint64_t>(value == 0 ? 0.0 : value);  // -0.0 equals 0.0
    return value < 0 ? ~bits : bits | (std::uint64_t{1} << 63);
}

/// `key_of(item)` returns a std::uint64_t.
template <typename Item, typename KeyOf>
void radix_sort(std::vector<Item>& items, KeyOf key_of) {
    constexpr std::size_t kItemsMin = 128;  // Fewer items sort faster by comparison.
    constexpr unsigned kBits = 11;
    constexpr std::uint64_t kMask = (1U << kBits) - 1;
    const auto is_less = [&](const Item& a, const Item& b) { return key_of(a) < key_of(b); };
    if (std::is_sorted(items.begin(), items.end(), is_less)) return;
    if (items.size() < kItemsMin) return std::stable_sort(items.begin(), items.end(), is_less);
    std::uint64_t varying = 0;
    for (const auto first = key_of(items.front()); const auto& item : items)
        varying |= key_of(item) ^ first;
    std::vector<Item> other(items.size());
    for (unsigned shift = 0; shift < 64; shift += kBits) {
        if (((varying >> shift) & kMask) == 0) continue;
        std::array<std::size_t, kMask + 1> start{};
        for (const auto& item : items)
            ++start[(key_of(item) >> shift) & kMask];
        std::size_t sum = 0;
        for (auto& offset : start)
            sum += std::exchange(offset, sum);
        for (const auto& item : items)
            other[start[(key_of(item) >> shift) & kMask]++] = item;
        items.swap(other);
    }
}

}  // namespace qdrantd::index
