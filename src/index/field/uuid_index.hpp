// SPDX-License-Identifier: Apache-2.0
// The index of a UUID field. Values are compared as UUIDs, regardless of how they are written.
#pragma once

#include <unordered_map>

#include <qdrantd/model/point/point_id.hpp>

#include "index/field/field_index.hpp"

namespace qdrantd::index {

class UuidIndex final : public FieldIndex {
  public:
    [[nodiscard]] MatchBounds find(const FieldClause& clause) const override;
    [[nodiscard]] CardinalityEstimate estimate(const FieldClause& clause) const override;
    [[nodiscard]] bool each_value(const ValueSink& sink) const override;
    [[nodiscard]] std::size_t bytes() const override;

  private:
    /// Returns null if the text is no UUID, or if no slot has it.
    [[nodiscard]] const SlotList* postings_of(const std::string& text) const;

    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override;
    void add(Slot slot, const model::ValueView& value) override;
    void erase(Slot slot, const model::ValueView& value) override;

    std::unordered_map<model::PointId, SlotList> postings_;
    std::size_t list_bytes_ = 0;  // The heap memory of all slot lists.
};

}  // namespace qdrantd::index
