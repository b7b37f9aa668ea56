// SPDX-License-Identifier: Apache-2.0
// The index of a boolean field: one posting list for true and one for false.
#pragma once

#include "index/field/field_index.hpp"

namespace qdrantd::index {

class BoolIndex final : public FieldIndex {
  public:
    [[nodiscard]] MatchBounds find(const FieldClause& clause) const override {
        const auto* match = match_of<model::MatchValue>(clause);
        const auto* value = match ? std::get_if<bool>(&match->value) : nullptr;
        return value ? MatchBounds::exactly((*value ? true_ : false_).to_bitmap())
                     : find_other_types(clause);
    }
    [[nodiscard]] bool each_value(const ValueSink& sink) const override {
        if (sink(false, false_)) sink(true, true_);
        return true;
    }
    [[nodiscard]] std::size_t bytes() const override {
        return FieldIndex::bytes() + true_.heap_bytes() + false_.heap_bytes();
    }

  private:
    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override {
        return value.kind == model::ValueView::Kind::kBool;
    }
    void add(Slot slot, const model::ValueView& value) override {
        (value.boolean ? true_ : false_).add(slot);
    }
    void erase(Slot slot, const model::ValueView& value) override {
        (value.boolean ? true_ : false_).remove(slot);
    }

    SlotList true_;
    SlotList false_;
};

}  // namespace qdrantd::index
