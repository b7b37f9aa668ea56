// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <qdrantd/index/sparse_index.hpp>

namespace qdrantd::index {

std::size_t DimensionCounts::place_of(std::uint32_t dimension) const noexcept {
    const auto mask = cells_.size() - 1;
    // The upper half of the product is well mixed.
    auto at = static_cast<std::size_t>((dimension * 0x9E3779B97F4A7C15ULL) >> 32U) & mask;
    while (cells_[at].used && cells_[at].dimension != dimension)
        at = (at + 1) & mask;
    return at;
}

std::uint32_t DimensionCounts::of(std::uint32_t dimension) const noexcept {
    return cells_.empty() ? 0 : cells_[place_of(dimension)].count;
}

void DimensionCounts::grow() {
    std::vector<Cell> old(std::max<std::size_t>(cells_.size() * 2, 64));
    old.swap(cells_);
    used_ = 0;
    for (const auto& cell : old) {
        // Drop the dimensions that no vector has any more.
        if (cell.count == 0) continue;
        cells_[place_of(cell.dimension)] = cell;
        ++used_;
    }
}

DimensionCounts::Cell& DimensionCounts::cell_of(std::uint32_t dimension) {
    if (cells_.empty()) grow();
    auto at = place_of(dimension);
    if (!cells_[at].used) {
        if ((used_ + 1) * 2 > cells_.size()) {
            grow();
            at = place_of(dimension);
        }
        cells_[at] = {dimension, 0, true};
        ++used_;
    }
    return cells_[at];
}

void DimensionCounts::change(const SparseVectorView& row, int by) {
    for (const auto dimension : row.dimensions)
        cell_of(dimension).count += static_cast<std::uint32_t>(by);
}

}  // namespace qdrantd::index
