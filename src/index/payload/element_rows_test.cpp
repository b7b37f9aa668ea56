// SPDX-License-Identifier: Apache-2.0
#include "index/payload/element_rows.hpp"

#include <gtest/gtest.h>

namespace qdrantd::index {
namespace {

TEST(ElementRows, KeepsRowsWhileTheCountIsUnchanged) {
    ElementRows rows;
    const auto first = rows.place(7, 3);
    EXPECT_EQ(first.count, 3U);
    const auto second = rows.place(2, 1);
    EXPECT_EQ(rows.place(7, 3).first, first.first);
    EXPECT_EQ(rows.of(2).first, second.first);
    EXPECT_EQ(rows.all().cardinality(), 4U);
    EXPECT_EQ(rows.slots_of(rows.all()), Roaring::bitmapOf(2, 2, 7));
    EXPECT_EQ(rows.slots_of(Roaring::bitmapOf(1, first.first + 2)), Roaring::bitmapOf(1, 7));
    EXPECT_EQ(rows.rows_of(Roaring::bitmapOf(2, 7, 9)).cardinality(), 3U);
}

TEST(ElementRows, ReusesReleasedRows) {
    ElementRows rows;
    const auto first = rows.place(1, 2);
    rows.place(1, 5);
    EXPECT_EQ(rows.of(1).count, 5U);
    EXPECT_EQ(rows.place(3, 2).first, first.first);
    rows.release(1);
    EXPECT_EQ(rows.slots_of(rows.all()), Roaring::bitmapOf(1, 3));
    EXPECT_EQ(rows.of(1).count, 0U);
    EXPECT_TRUE(rows.complete());
}

}  // namespace
}  // namespace qdrantd::index
