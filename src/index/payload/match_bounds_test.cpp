// SPDX-License-Identifier: Apache-2.0
#include "index/payload/match_bounds.hpp"

#include <gtest/gtest.h>

namespace qdrantd::index {
namespace {

Roaring set(std::initializer_list<std::uint32_t> slots) {
    Roaring bitmap;
    for (const auto slot : slots)
        bitmap.add(slot);
    return bitmap;
}

TEST(MatchBounds, NegationSwapsTheBounds) {
    const auto universe = set({1, 2, 3, 4});
    const auto bounds = MatchBounds::between(set({1}), set({1, 2})).negated(universe);
    EXPECT_FALSE(bounds.is_exact());
    EXPECT_EQ(bounds.certain(), set({3, 4}));
    EXPECT_EQ(bounds.possible(), set({2, 3, 4}));
    EXPECT_EQ(MatchBounds::exactly(set({1})).negated(universe).possible(), set({2, 3, 4}));
    EXPECT_TRUE(MatchBounds::open().negated(universe).is_open());
    EXPECT_EQ(MatchBounds::open(set({1})).negated(universe).possible(), set({2, 3, 4}));
}

TEST(MatchBounds, IsExactWhenItsBoundsMeet) {
    EXPECT_TRUE(MatchBounds::between(set({1, 2}), set({1, 2})).is_exact());
    EXPECT_TRUE(MatchBounds::intersect(MatchBounds::open(), MatchBounds::exactly({})).is_exact());
    EXPECT_TRUE(
        MatchBounds::intersect(MatchBounds::between({}, set({1})), MatchBounds::exactly(set({2})))
            .is_exact());
}

TEST(MatchBounds, IntersectsAndUnites) {
    const auto a = MatchBounds::between(set({1}), set({1, 2}));
    const auto b = MatchBounds::exactly(set({1, 2, 3}));
    EXPECT_EQ(MatchBounds::intersect(a, b).certain(), set({1}));
    EXPECT_EQ(MatchBounds::intersect(a, b).possible(), set({1, 2}));
    EXPECT_EQ(MatchBounds::intersect(a, MatchBounds::open()).possible(), set({1, 2}));
    EXPECT_TRUE(MatchBounds::intersect(a, MatchBounds::open()).certain().isEmpty());
    EXPECT_TRUE(MatchBounds::unite(a, b).is_exact());
    EXPECT_TRUE(MatchBounds::unite(a, MatchBounds::open()).is_open());
    EXPECT_EQ(MatchBounds::unite(a, MatchBounds::open()).certain(), set({1}));
}

TEST(MatchBounds, EvaluatesAtLeast) {
    const auto universe = set({1, 2, 3, 4});
    const MatchBounds conditions[] = {MatchBounds::exactly(set({1, 2})),
                                      MatchBounds::exactly(set({2, 3})),
                                      MatchBounds::exactly(set({2, 4}))};
    EXPECT_EQ(MatchBounds::at_least(conditions, 1, universe).possible(), universe);
    EXPECT_EQ(MatchBounds::at_least(conditions, 2, universe).possible(), set({2}));
    EXPECT_EQ(MatchBounds::at_least(conditions, 3, universe).possible(), set({2}));
    EXPECT_TRUE(MatchBounds::at_least(conditions, 4, universe).possible().isEmpty());
    const MatchBounds loose[] = {MatchBounds::exactly(set({1})), MatchBounds::open()};
    EXPECT_EQ(MatchBounds::at_least(loose, 2, universe).possible(), set({1}));
    EXPECT_TRUE(MatchBounds::at_least(loose, 2, universe).certain().isEmpty());
    EXPECT_EQ(MatchBounds::at_least(loose, 1, universe).certain(), set({1}));
}

}  // namespace
}  // namespace qdrantd::index
