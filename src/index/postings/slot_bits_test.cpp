// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/slot_bits.hpp>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>

#include "index/postings/radix_sort.hpp"

namespace qdrantd::index {
namespace {

TEST(SlotBits, ConversionsAgreeAtEveryDensity) {
    Random random(1);
    for (const std::size_t count : {0U, 1U, 200U, 5'000U, 9'000U, 60'000U}) {
        std::vector<Slot> slots;
        Roaring expected;
        for (std::size_t i = 0; i < count; ++i) {
            // The second container stays empty.
            const auto slot = static_cast<Slot>(random.below(140'000));
            expected.add(slots.emplace_back(slot < 65'536 ? slot : slot + 65'536));
        }
        ASSERT_TRUE(bitmap_of_slots(slots) == expected) << count;
        expected.addRange(262'000, 270'000);
        expected.runOptimize();
        for (const Slot end : {0U, 63U, 65'536U, 200'001U, 400'000U}) {
            Roaring below;
            below.addRange(0, end);
            const auto bits = bits_of(expected, end);
            ASSERT_EQ(bits.size(), end / 64 + 1);
            ASSERT_TRUE(bitmap_of_bits(bits) == (expected & below)) << count << " " << end;
        }
    }
}

TEST(RadixSort, IsStableForNumbersOfBothSigns) {
    Random random(2);
    std::vector<std::pair<double, int>> items;
    for (int i = 0; i < 3000; ++i) {
        const auto magnitude = static_cast<double>(random.below(200)) / 7;
        items.emplace_back(random.chance(0.5) ? magnitude : -magnitude, i);
    }
    auto expected = items;
    std::sort(expected.begin(), expected.end());
    radix_sort(items, [](const auto& item) { return radix_key(item.first); });
    EXPECT_EQ(items, expected);
}

}  // namespace
}  // namespace qdrantd::index
