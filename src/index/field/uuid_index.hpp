// SPDX-License-Identifier: Apache-2.0
// The index of a UUID field. Values are compared as UUIDs, regardless of how they are written.
// Thread safety: only const methods may be called concurrently.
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
    /// The slots that have one of several UUIDs.
    struct Lookup {
        Roaring slots;
        std::uint64_t largest = 0, sum = 0;  // The largest and the total posting list size.
        bool all_uuids = true;               // If false, values of another type may match too.
    };
    [[nodiscard]] Lookup with_any(std::span<const std::string> texts) const;

    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override;
    void add(Slot slot, const model::ValueView& value) override;
    void erase(Slot slot, const model::ValueView& value) override;

    std::unordered_map<model::PointId, SlotList> postings_;
    std::size_t list_bytes_ = 0;  // The heap memory of all slot lists.
};

}  // namespace qdrantd::index
