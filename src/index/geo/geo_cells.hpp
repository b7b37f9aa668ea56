// SPDX-License-Identifier: Apache-2.0
// Places on earth with the slots that have them, ordered along a Z curve (Morton, 1966), so that
// each cell of longitudes and latitudes is one stretch of them. An area takes whole cells where
// they lie inside, and looks at single places only where its border runs. How to use: add/remove as
// payloads change, then find() an area. Thread safety: none; concurrent const calls are fine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <tuple>
#include <vector>

#include <roaring/roaring.hh>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/filter/filter.hpp>

#include "index/geo/geo_area.hpp"
#include "index/payload/match_bounds.hpp"

namespace qdrantd::index {

class GeoCells {
  public:
    void add(const model::GeoPoint& place, Slot slot);
    void remove(const model::GeoPoint& place, Slot slot);
    /// Slots with a place inside, as model::inside() judges; where that takes too long, with those
    /// that may have one.
    [[nodiscard]] MatchBounds find(const GeoArea& area) const;
    /// At least and at most so many places are inside. Looks at a few cells only.
    struct Bounds {
        std::uint64_t least = 0;
        std::uint64_t most = 0;
    };
    [[nodiscard]] Bounds count(const GeoArea& area) const;
    [[nodiscard]] std::size_t bytes() const;

  private:
    struct Entry {
        std::uint64_t code = 0;
        Slot slot = 0;
        model::GeoPoint place;
        bool operator<(const Entry& other) const { return key() < other.key(); }
        [[nodiscard]] std::tuple<std::uint64_t, Slot, double, double> key() const {
            return {code, slot, place.lon, place.lat};
        }
    };
    /// Sorted; neither empty nor of more than kBlockEntries.
    using Block = std::vector<Entry>;
    struct Position {
        std::size_t block = 0, entry = 0;
        bool operator==(const Position&) const = default;
    };
    struct EntryRange {
        Position begin, end;
    };
    class Search;

    static Entry entry_of(const model::GeoPoint& place, Slot slot);
    /// The first entry that is not before this one; at the end {blocks, 0}.
    [[nodiscard]] Position lower_bound(const Entry& entry) const;
    [[nodiscard]] std::uint64_t size_of(const EntryRange& stretch) const;
    template <typename Each>
    void each(const EntryRange& stretch, Each each) const;

    std::vector<Block> blocks_;
    std::uint64_t size_ = 0;
};

}  // namespace qdrantd::index
