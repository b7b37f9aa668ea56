// SPDX-License-Identifier: Apache-2.0
// The index of a boolean field: one bitmap of slots for true and one for false.
// Thread safety: only const methods may be called concurrently.
#pragma once

#include "index/field/field_index.hpp"

namespace qdrantd::index {

class BoolIndex final : public FieldIndex {
  public:
    using FieldIndex::find;

    [[nodiscard]] MatchBounds find(const model::Match& match) const override;
    [[nodiscard]] bool each_value(ValueSink& sink) const override;
    [[nodiscard]] std::size_t bytes() const override;

  private:
    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override;
    void add(Slot slot, const model::ValueView& value) override;
    void erase(Slot slot, const model::ValueView& value) override;

    Roaring true_;
    Roaring false_;
};

}  // namespace qdrantd::index
