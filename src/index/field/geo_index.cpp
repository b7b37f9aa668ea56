// SPDX-License-Identifier: Apache-2.0
#include "index/field/geo_index.hpp"

#include <algorithm>

namespace qdrantd::index {

MatchBounds GeoIndex::find(const model::Match& match) const {
    // A place equals nothing, and so is outside every list.
    return std::holds_alternative<model::MatchExcept>(match) ? except_no_own_values() : other_types_may_match();
}

CardinalityEstimate GeoIndex::estimate(const GeoArea& area) const {
    const auto places = cells_.count(area);
    const auto most = std::min(places.most, own().cardinality());
    // Several places of one slot count once.
    const auto least = has_multi_valued() ? std::min<std::uint64_t>(places.least, 1) : places.least;
    return {least, std::clamp((places.least + most) / 2, least, most), most};
}

}  // namespace qdrantd::index
