// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/query_merge.hpp>

#include <gtest/gtest.h>

namespace qdrantd::collection {
namespace {

using IdValuePairs = std::vector<std::pair<std::uint64_t, std::int64_t>>;  // id, value

model::ScrollPage page_of(const IdValuePairs& pairs) {
    model::ScrollPage page;
    for (const auto& [id, value] : pairs) {
        auto& record = page.points.emplace_back();
        record.id = model::PointId(id);
        record.order_value = value;
    }
    return page;
}

IdValuePairs merged(bool descending, std::uint64_t limit, const std::vector<IdValuePairs>& pages) {
    std::vector<model::ScrollPage> parts;
    for (const auto& pairs : pages)
        parts.push_back(page_of(pairs));
    const auto page = merge_ordered_pages(std::move(parts), descending, limit);
    EXPECT_FALSE(page.next_offset);
    IdValuePairs result;
    for (const auto& record : page.points)
        result.emplace_back(record.id.number(), std::get<std::int64_t>(*record.order_value));
    return result;
}

TEST(OrderedPages, OrdersByValueThenId) {
    EXPECT_EQ(merged(false, 10, {{{3, 1}, {1, 5}}, {{2, 1}, {2, 4}}}),
              (IdValuePairs{{2, 1}, {3, 1}, {2, 4}, {1, 5}}));
    EXPECT_EQ(merged(true, 3, {{{1, 5}, {3, 1}}, {{2, 4}, {2, 1}}}),
              (IdValuePairs{{1, 5}, {2, 4}, {3, 1}}));
}

TEST(OrderedPages, DistinguishesLargeIntegers) {
    constexpr std::int64_t kLarge = (std::int64_t{1} << 60) + 1;
    EXPECT_EQ(merged(false, 10, {{{1, kLarge}}, {{2, kLarge - 1}}}),
              (IdValuePairs{{2, kLarge - 1}, {1, kLarge}}));
}

}  // namespace
}  // namespace qdrantd::collection
