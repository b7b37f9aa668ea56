// SPDX-License-Identifier: Apache-2.0
#include "index/geo/geo_cells.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include <qdrantd/index/slot_bits.hpp>

namespace qdrantd::index {

namespace {

constexpr std::size_t kBlockEntries = 512;
constexpr unsigned kLevels = 32;           // Bits per axis.
constexpr std::uint64_t kFewEntries = 32;  // A cell with at most this many entries is not split.
constexpr std::size_t kSearchSteps = 1 << 22;  // The work limit, in steps of a few nanoseconds.

/// Returns which of 2^32 equal parts of a range contains `value`.
std::uint64_t part_of(double value, double begin, double length) {
    const double part = std::floor((value - begin) / length * 0x1p32);
    return static_cast<std::uint64_t>(std::clamp(part, 0.0, 0x1p32 - 1));
}

/// Inserts a zero bit before each of the 32 low bits.
std::uint64_t spread(std::uint64_t bits) {
    bits = (bits | (bits << 16)) & 0x0000FFFF0000FFFF;
    bits = (bits | (bits << 8)) & 0x00FF00FF00FF00FF;
    bits = (bits | (bits << 4)) & 0x0F0F0F0F0F0F0F0F;
    bits = (bits | (bits << 2)) & 0x3333333333333333;
    return (bits | (bits << 1)) & 0x5555555555555555;
}

struct Cell {
    std::uint64_t x = 0, y = 0;  // The position among the 2^level parts of each axis.
    unsigned level = 0;

    [[nodiscard]] GeoBox box() const {
        const double lon = std::ldexp(360.0, -static_cast<int>(level));
        const double lat = std::ldexp(180.0, -static_cast<int>(level));
        const auto west = -180 + static_cast<double>(x) * lon;
        const auto south = -90 + static_cast<double>(y) * lat;
        return {west, south, west + lon, south + lat};
    }
    /// The lowest Morton code in the cell.
    [[nodiscard]] std::uint64_t code() const {
        return spread(x << (kLevels - level)) << 1 | spread(y << (kLevels - level));
    }
    /// Quarters are numbered in the order of their codes.
    [[nodiscard]] Cell quarter(unsigned number) const {
        return {x * 2 + number / 2, y * 2 + number % 2, level + 1};
    }
};

}  // namespace

GeoCells::Entry GeoCells::entry_of(const model::GeoPoint& place, Slot slot) {
    const auto x = part_of(place.lon, -180, 360);
    const auto y = part_of(place.lat, -90, 180);
    return {spread(x) << 1 | spread(y), slot, place};
}

GeoCells::Position GeoCells::lower_bound(const Entry& entry) const {
    const auto block =
        std::partition_point(blocks_.begin(), blocks_.end(),
                             [&](const Block& candidate) { return candidate.back() < entry; });
    const auto number = static_cast<std::size_t>(block - blocks_.begin());
    if (block == blocks_.end()) return {number, 0};
    const auto found = std::lower_bound(block->begin(), block->end(), entry);
    return {number, static_cast<std::size_t>(found - block->begin())};
}

void GeoCells::add(const model::GeoPoint& place, Slot slot) {
    const auto entry = entry_of(place, slot);
    if (blocks_.empty()) {
        blocks_.push_back({entry});
        ++size_;
        return;
    }
    auto at = lower_bound(entry);
    if (at.block == blocks_.size()) at = {at.block - 1, blocks_.back().size()};
    auto& block = blocks_[at.block];
    const auto found = block.begin() + static_cast<std::ptrdiff_t>(at.entry);
    if (found != block.end() && found->key() == entry.key()) return;
    block.insert(found, entry);
    ++size_;
    if (block.size() <= kBlockEntries) return;
    const auto middle = block.begin() + static_cast<std::ptrdiff_t>(kBlockEntries / 2);
    Block upper(middle, block.end());
    block.erase(middle, block.end());
    blocks_.insert(blocks_.begin() + static_cast<std::ptrdiff_t>(at.block) + 1, std::move(upper));
}

void GeoCells::remove(const model::GeoPoint& place, Slot slot) {
    const auto entry = entry_of(place, slot);
    const auto at = lower_bound(entry);
    if (at.block == blocks_.size()) return;
    auto& block = blocks_[at.block];
    const auto found = block.begin() + static_cast<std::ptrdiff_t>(at.entry);
    if (found->key() != entry.key()) return;
    block.erase(found);
    --size_;
    if (block.empty()) blocks_.erase(blocks_.begin() + static_cast<std::ptrdiff_t>(at.block));
}

std::uint64_t GeoCells::size_of(const EntryRange& range) const {
    const auto& [begin, end] = range;
    if (begin.block == end.block) return end.entry - begin.entry;
    std::uint64_t sum = blocks_[begin.block].size() - begin.entry + end.entry;
    for (auto block = begin.block + 1; block < end.block; ++block)
        sum += blocks_[block].size();
    return sum;
}

template <typename Visit>
void GeoCells::for_each_entry(const EntryRange& range, Visit visit) const {
    for (auto at = range.begin; at != range.end;) {
        const auto& block = blocks_[at.block];
        visit(block[at.entry]);
        if (++at.entry == block.size()) at = {at.block + 1, 0};
    }
}

/// Descends from the whole globe into the cells that the border of an area crosses.
class GeoCells::Search {
  public:
    Search(const GeoCells& cells, const GeoArea& area) : cells_(cells), area_(area) {}

    /// Passes entry ranges to `inside` and `possible`. A possible range has at most `leaf_size`
    /// entries, unless the work limit was reached before it could be split.
    template <typename Inside, typename Possible>
    void run(std::uint64_t leaf_size, Inside inside, Possible possible) {
        const EntryRange all{{0, 0}, {cells_.blocks_.size(), 0}};
        visit({}, all, area_.all_lines(), leaf_size, inside, possible);
    }
    /// Charges `steps` against the work limit, and returns whether any budget remains.
    bool spend(std::size_t steps) {
        if (steps > steps_left_) steps_left_ = 0;
        steps_left_ -= std::min(steps_left_, steps);
        return steps_left_ > 0;
    }

  private:
    template <typename Inside, typename Possible>
    void visit(const Cell& cell, const EntryRange& range, GeoArea::Lines lines,
               std::uint64_t leaf_size, Inside& inside, Possible& possible) {
        if (range.begin == range.end) return;
        const bool has_budget = spend(area_.steps() + lines.size());
        const auto relation =
            has_budget ? area_.relate(cell.box(), lines) : GeoArea::Relation::kIntersects;
        if (relation == GeoArea::Relation::kOutside) return;
        if (relation == GeoArea::Relation::kInside) return inside(range);
        if (!has_budget || cell.level == kLevels || cells_.size_of(range) <= leaf_size) {
            return possible(range);
        }
        auto begin = range.begin;
        for (unsigned number = 0; number < 4; ++number) {
            auto end = range.end;
            if (number < 3) end = cells_.lower_bound({cell.quarter(number + 1).code(), 0, kLowest});
            visit(cell.quarter(number), {begin, end}, lines, leaf_size, inside, possible);
            begin = end;
        }
    }

    static constexpr model::GeoPoint kLowest{-180, -90};
    const GeoCells& cells_;
    const GeoArea& area_;
    std::size_t steps_left_ = kSearchSteps;
};

MatchBounds GeoCells::find(const GeoArea& area) const {
    std::vector<Slot> certain;
    std::vector<Slot> untested;
    Search search(*this, area);
    search.run(
        kFewEntries,
        [&](const EntryRange& range) {
            for_each_entry(range, [&](const Entry& entry) { certain.push_back(entry.slot); });
        },
        [&](const EntryRange& range) {
            for_each_entry(range, [&](const Entry& entry) {
                if (!search.spend(area.steps())) {
                    untested.push_back(entry.slot);
                } else if (area.contains(entry.place)) {
                    certain.push_back(entry.slot);
                }
            });
        });
    auto inside = bitmap_of_slots(std::move(certain));
    if (untested.empty()) return MatchBounds::exactly(std::move(inside));
    auto possible = inside | bitmap_of_slots(std::move(untested));
    return MatchBounds::between(std::move(inside), std::move(possible));
}

GeoCells::Bounds GeoCells::count(const GeoArea& area) const {
    constexpr std::uint64_t kParts = 128;
    Bounds bounds;
    Search(*this, area)
        .run(
            std::max(kFewEntries, size_ / kParts),
            [&](const EntryRange& range) { bounds.min += size_of(range); },
            [&](const EntryRange& range) { bounds.max += size_of(range); });
    bounds.max += bounds.min;
    return bounds;
}

std::size_t GeoCells::bytes() const {
    std::size_t sum = blocks_.capacity() * sizeof(Block);
    for (const auto& block : blocks_)
        sum += block.capacity() * sizeof(Entry);
    return sum;
}

}  // namespace qdrantd::index
