// SPDX-License-Identifier: Apache-2.0
// Geo points and their slots, sorted along a Z-order curve (Morton, 1966), so that each quadtree
// cell is a contiguous range of entries. A query accepts whole cells that lie inside its area, and
// tests individual points only along the border.
// How to use: call add() and remove() as payloads change, and find() to query an area.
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
    /// Returns the slots with a point inside the area, as defined by model::inside(). If the work
    /// limit is reached, untested slots are reported as possible matches.
    [[nodiscard]] MatchBounds find(const GeoArea& area) const;
    /// Bounds on the number of points inside an area. count() visits only a few cells.
    struct Bounds {
        std::uint64_t min = 0;
        std::uint64_t max = 0;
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
    /// A block is sorted and has between 1 and kBlockEntries entries.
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
    /// Returns the first entry that is not less than `entry`, or {blocks_.size(), 0}.
    [[nodiscard]] Position lower_bound(const Entry& entry) const;
    [[nodiscard]] std::uint64_t size_of(const EntryRange& range) const;
    template <typename Visit>
    void for_each_entry(const EntryRange& range, Visit visit) const;

    std::vector<Block> blocks_;
    std::uint64_t size_ = 0;
};

}  // namespace qdrantd::index
