// SPDX-License-Identifier: Apache-2.0
#include "collection/read/ordered_pages.hpp"

#include <algorithm>
#include <iterator>

namespace qdrantd::collection {

namespace {

/// A long double holds both the integers and the floats of a field without rounding.
long double sort_key(const model::Record& record) {
    if (!record.order_value) return 0;
    return std::visit([](auto value) { return static_cast<long double>(value); },
                      *record.order_value);
}

}  // namespace

model::ScrollPage merge_ordered_pages(std::vector<model::ScrollPage> pages, bool descending,
                                      std::uint64_t limit) {
    model::ScrollPage merged;
    for (auto& page : pages)
        std::move(page.points.begin(), page.points.end(), std::back_inserter(merged.points));
    const auto before = [](const model::Record& a, const model::Record& b) {
        const auto left = sort_key(a);
        const auto right = sort_key(b);
        return left != right ? left < right : a.id < b.id;
    };
    std::stable_sort(merged.points.begin(), merged.points.end(), [&](const auto& a, const auto& b) {
        return descending ? before(b, a) : before(a, b);
    });
    if (merged.points.size() > limit) merged.points.resize(static_cast<std::size_t>(limit));
    return merged;
}

}  // namespace qdrantd::collection
