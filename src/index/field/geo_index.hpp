// SPDX-License-Identifier: Apache-2.0
// The index of a geo field. Thread safety: only const methods may be called concurrently.
#pragma once

#include "index/field/field_index.hpp"
#include "index/geo/geo_cells.hpp"

namespace qdrantd::index {

class GeoIndex final : public FieldIndex {
  public:
    using FieldIndex::estimate;
    using FieldIndex::find;

    [[nodiscard]] MatchBounds find(const model::Match& match) const override;
    [[nodiscard]] MatchBounds find(const GeoArea& area) const override { return cells_.find(area); }
    [[nodiscard]] CardinalityEstimate estimate(const GeoArea& area) const override;
    [[nodiscard]] std::size_t bytes() const override {
        return FieldIndex::bytes() + cells_.bytes();
    }

  private:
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
