// SPDX-License-Identifier: Apache-2.0
// Numbers the objects of one array in all payloads, so that indexes of single elements can be asked
// and joined as those of points are. The rows of a slot follow each other and stay the same as long
// as it has as many objects. How to use: place() before the elements of a slot are indexed,
// release() after they were removed. Thread safety: none; concurrent const calls are fine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <roaring/roaring.hh>

#include <qdrantd/base/ids.hpp>

#include "index/payload/match_bounds.hpp"

namespace qdrantd::index {

class ElementRows {
  public:
    /// Numbers of elements, used where others have slots.
    using Row = Slot;
    struct Range {
        Row first = 0;
        std::uint32_t count = 0;
    };

    [[nodiscard]] Range of(Slot slot) const {
        return slot < ranges_.size() ? ranges_[slot] : Range();
    }
    /// The rows of `count` objects; other ones than before where their number differs.
    Range place(Slot slot, std::uint32_t count);
    void release(Slot slot) { place(slot, 0); }
    /// False once numbers ran out: elements are missing from then on.
    [[nodiscard]] bool complete() const { return complete_; }
    [[nodiscard]] Slot slot_of(Row row) const { return slots_[row]; }
    /// All rows in use.
    [[nodiscard]] const Roaring& all() const { return all_; }

    /// Slots with at least one of the rows.
    [[nodiscard]] Roaring slots_of(const Roaring& rows) const;
    /// Slots where one element satisfies what `rows` do.
    [[nodiscard]] MatchBounds slots_of(const MatchBounds& rows) const;
    [[nodiscard]] Roaring rows_of(const Roaring& slots) const;
    [[nodiscard]] std::size_t bytes() const;

  private:
    std::vector<Range> ranges_;  // by slot
    std::vector<Slot> slots_;    // by row; kNoSlot where it is free
    Roaring all_;
    std::map<std::uint32_t, std::vector<Row>> free_;  // first rows, by their number
    bool complete_ = true;
};

}  // namespace qdrantd::index
