// SPDX-License-Identifier: Apache-2.0
// The index of a geo field.
#pragma once

#include "index/field/field_index.hpp"
#include "index/geo/geo_cells.hpp"

namespace qdrantd::index {

class GeoIndex final : public FieldIndex {
  public:
    [[nodiscard]] MatchBounds find(const FieldClause& clause) const override {
        const auto area = area_of(clause);
        return area ? cells_.find(*area) : find_other_types(clause);
    }
    [[nodiscard]] CardinalityEstimate estimate(const FieldClause& clause) const override {
        const auto area = area_of(clause);
        if (!area) return FieldIndex::estimate(clause);
        const auto locations = cells_.count(*area);
        const auto upper = std::min(locations.max, own_type_slots().cardinality());
        // Several locations of one slot count once.
        const auto lower =
            has_multi_valued() ? std::min<std::uint64_t>(locations.min, 1) : locations.min;
        return {lower, std::clamp((locations.min + upper) / 2, lower, upper), upper};
    }
    [[nodiscard]] std::size_t bytes() const override {
        return FieldIndex::bytes() + cells_.bytes();
    }

  private:
    static std::optional<GeoArea> area_of(const FieldClause& clause) {
        if (const auto* circle = std::get_if<model::GeoRadius>(&clause)) return GeoArea(*circle);
        if (const auto* box = std::get_if<model::GeoBoundingBox>(&clause)) return GeoArea(*box);
        if (const auto* polygon = std::get_if<model::GeoPolygon>(&clause)) return GeoArea(*polygon);
        return std::nullopt;
    }
    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override {
        return value.place.has_value();
    }
    void add(Slot slot, const model::ValueView& value) override { cells_.add(*value.place, slot); }
    void erase(Slot slot, const model::ValueView& value) override {
        cells_.remove(*value.place, slot);
    }

    GeoCells cells_;
};

}  // namespace qdrantd::index
