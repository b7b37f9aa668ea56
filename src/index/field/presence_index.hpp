// SPDX-License-Identifier: Apache-2.0
// Tracks how many values a field has in each slot and where it is null, for is_empty, is_null and
// values_count conditions. Every indexed path has one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include <roaring/roaring.hh>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/point/payload_reader.hpp>

namespace qdrantd::index {

class PresenceIndex {
  public:
    void put(Slot slot, const model::PathValues& values);
    void remove(Slot slot, const model::PathValues& values);

    /// Slots with at least one value that is neither null nor an empty array.
    [[nodiscard]] Roaring not_empty() const { return with_count({.gte = 1}); }
    /// Slots where a value of the path is null, or an array there has a null.
    [[nodiscard]] const Roaring& null_elements() const { return null_elements_; }
    /// Slots with a value whose length is within the bounds. Missing values are not considered.
    [[nodiscard]] Roaring with_count(const model::ValuesCount& bounds) const;
    /// Slots that have a value at the path at all.
    [[nodiscard]] Roaring present() const { return with_count({}); }

    [[nodiscard]] std::size_t bytes() const;

  private:
    std::map<std::uint64_t, Roaring> by_count_;
    Roaring null_elements_;
};

}  // namespace qdrantd::index
