// SPDX-License-Identifier: Apache-2.0
// Assigns a row number to each object of one array in all payloads, so that indexes of array
// elements can be queried and combined like indexes of points. The rows of a slot are consecutive,
// and stay the same as long as its number of objects does.
// Call place() before indexing the elements of a slot, and release() after removing them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include <roaring/roaring.hh>

#include <qdrantd/base/ids.hpp>

#include "index/payload/match_bounds.hpp"

namespace qdrantd::index {

class ElementRows {
  public:
    /// Element indexes store rows where other indexes store slots.
    using Row = Slot;
    struct Range {
        Row first = 0;
        std::uint32_t count = 0;
    };

    [[nodiscard]] Range of(Slot slot) const {
        return slot < ranges_.size() ? ranges_[slot] : Range();
    }
    /// Assigns rows to `count` objects. The slot gets new rows if its count has changed.
    Range place(Slot slot, std::uint32_t count);
    void release(Slot slot) { place(slot, 0); }
    /// False once the row numbers are exhausted, after which some elements are not indexed.
    [[nodiscard]] bool complete() const { return complete_; }
    [[nodiscard]] Slot slot_of(Row row) const { return slots_[row]; }
    /// All rows in use.
    [[nodiscard]] const Roaring& all() const { return all_; }

    /// Returns the slots that own at least one of the rows.
    [[nodiscard]] Roaring slots_of(const Roaring& rows) const;
    /// Converts bounds on matching elements into bounds on the slots with a matching element.
    [[nodiscard]] MatchBounds slots_of(const MatchBounds& rows) const;
    [[nodiscard]] Roaring rows_of(const Roaring& slots) const;
    [[nodiscard]] std::size_t bytes() const;

  private:
    std::vector<Range> ranges_;  // Indexed by slot.
    std::vector<Slot> slots_;    // Indexed by row; kNoSlot for a free row.
    Roaring all_;
    std::map<std::uint32_t, std::vector<Row>> free_;  // The first rows of free ranges, by length.
    bool complete_ = true;
};

}  // namespace qdrantd::index
