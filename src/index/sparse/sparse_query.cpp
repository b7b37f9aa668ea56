// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <bit>

#include <qdrantd/index/sparse_index.hpp>

namespace qdrantd::index {

SparseQuery::SparseQuery(SparseVectorView row) : row_(row) {
    const auto size = std::bit_ceil(std::max<std::size_t>(row.dimensions.size() * 2, 2));
    cells_.resize(size);
    shift_ = 32U - static_cast<std::uint32_t>(std::countr_zero(size));
    // The Bloom filter is large enough that false positives are rare.
    constexpr std::uint32_t kMarksPerCellLog2 = 5;  // Each cell has 2^5 marks.
    mark_shift_ = shift_ - std::min(shift_, kMarksPerCellLog2);
    marks_.resize((std::size_t{1} << (32U - mark_shift_)) / 64);
    for (std::size_t i = 0; i < row.dimensions.size(); ++i) {
        auto at = home_bucket(row.dimensions[i]);
        while (cells_[at].used)
            at = (at + 1) & (size - 1);
        cells_[at] = {row.dimensions[i], row.weights[i], true};
        const auto mark = mark_of(row.dimensions[i]);
        marks_[mark / 64] |= std::uint64_t{1} << (mark % 64);
    }
}

bool SparseQuery::dot(const SparseVectorView& other, float& product) const noexcept {
    float sum = 0;
    bool shared = false;
    const auto query_size = row_.dimensions.size();
    const auto other_size = other.dimensions.size();
    if (query_size * static_cast<std::size_t>(std::bit_width(other_size)) < other_size) {
        // For a short query and a long vector, binary search is cheaper than hashing.
        auto from = other.dimensions.begin();
        for (std::size_t i = 0; i < query_size; ++i) {
            from = std::lower_bound(from, other.dimensions.end(), row_.dimensions[i]);
            if (from == other.dimensions.end()) break;
            if (*from != row_.dimensions[i]) continue;
            sum += other.weights[static_cast<std::size_t>(from - other.dimensions.begin())] *
                   row_.weights[i];
            shared = true;
        }
    } else {
        const auto mask = cells_.size() - 1;
        for (std::size_t i = 0; i < other_size; ++i) {
            const auto dimension = other.dimensions[i];
            if (!may_have(dimension)) continue;
            for (auto at = home_bucket(dimension); cells_[at].used; at = (at + 1) & mask) {
                if (cells_[at].dimension != dimension) continue;
                sum += other.weights[i] * cells_[at].weight;
                shared = true;
                break;
            }
        }
    }
    if (shared) product = sum;
    return shared;
}

}  // namespace qdrantd::index
