// SPDX-License-Identifier: Apache-2.0
#include "index/field/geo_index.hpp"

#include <algorithm>

namespace qdrantd::index {

MatchBounds GeoIndex::find(const model::Match& match) const {
    // A geo point equals no value, so it satisfies every `except` list.
    return std::holds_alternative<model::MatchExcept>(match) ? except_no_own_values()
                                                             : other_types_may_match();
}

CardinalityEstimate GeoIndex::estimate(const GeoArea& area) const {
    const auto locations = cells_.count(area);
    const auto upper = std::min(locations.max, own_type_slots().cardinality());
    // Several locations of one slot count once.
    const auto lower =
        has_multi_valued() ? std::min<std::uint64_t>(locations.min, 1) : locations.min;
    return {lower, std::clamp((locations.min + upper) / 2, lower, upper), upper};
}

}  // namespace qdrantd::index
