// SPDX-License-Identifier: Apache-2.0
// Strings that are UUIDs, and the slots that have them. They are compared as UUIDs, however they
// are written (spec data.md §5.3). Thread safety: none; concurrent const calls are fine.
#pragma once

#include <unordered_map>

#include <qdrantd/model/point/point_id.hpp>

#include "index/field/field_index.hpp"

namespace qdrantd::index {

class UuidIndex final : public FieldIndex {
  public:
    using FieldIndex::estimate;
    using FieldIndex::find;

    [[nodiscard]] MatchBounds find(const model::Match& match) const override;
    [[nodiscard]] CardinalityEstimate estimate(const model::Match& match) const override;
    [[nodiscard]] bool each_value(ValueSink& sink) const override;
    [[nodiscard]] std::size_t bytes() const override;

  private:
    /// Slots with one of the texts.
    struct Found {
        Roaring slots;
        std::uint64_t largest = 0, sum = 0;  // of the slots of each
        bool all_uuids = true;               // else values of another type may match, too
    };
    [[nodiscard]] Found with_any(std::span<const std::string> texts) const;

    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override;
    void add(Slot slot, const model::ValueView& value) override;
    void erase(Slot slot, const model::ValueView& value) override;

    std::unordered_map<model::PointId, SlotList> postings_;
    std::size_t list_bytes_ = 0;  // of all slot lists
};

}  // namespace qdrantd::index
