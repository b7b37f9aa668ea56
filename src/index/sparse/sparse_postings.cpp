// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cmath>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/prefetch.hpp>
#include <qdrantd/index/sparse_index.hpp>
#include <qdrantd/vector/half.hpp>

namespace qdrantd::index {

using model::Datatype;

namespace {

/// Smaller windows are fast enough to search without columns.
constexpr std::size_t kColumnSlotsMin = 8192;
/// A dimension gets a column if at least one in this many slots has it.
constexpr std::size_t kSlotsPerColumnEntry = 16;

}  // namespace

SparsePostings::SparsePostings(Slot begin, Slot end, const RowOf& row_of, Datatype weights,
                               Bounds bounds)
    : begin_(begin), end_(end), datatype_(weights) {
    QD_ASSERT(begin <= end && end - begin <= kSlotsMax);
    // Count first and then fill, so that each list has exactly the space it needs and is sorted by
    // slot.
    DimensionCounts counts;
    std::size_t postings = 0;
    for (auto slot = begin; slot < end; ++slot) {
        const auto row = row_of(slot);
        counts.add(row);
        for (const auto dimension : row.dimensions) {
            if (counts.of(dimension) == 1) dimensions_.push_back(dimension);
        }
        postings += row.dimensions.size();
    }
    std::sort(dimensions_.begin(), dimensions_.end());
    dimensions_.shrink_to_fit();
    starts_.reserve(dimensions_.size() + 1);
    starts_.push_back(0);
    for (const auto dimension : dimensions_)
        starts_.push_back(starts_.back() + counts.of(dimension));
    QD_ASSERT(starts_.back() == postings);
    slot_offsets_.resize(postings);
    weights_.resize(postings);
    // Track the next position of each list by hash, which is faster than a binary search.
    std::vector<std::size_t> next(counts.places());
    for (std::size_t list = 0; list < dimensions_.size(); ++list)
        next[counts.place_of(dimensions_[list])] = starts_[list];
    for (auto slot = begin; slot < end; ++slot) {
        const auto row = row_of(slot);
        for (std::size_t i = 0; i < row.dimensions.size(); ++i) {
            const auto at = next[counts.place_of(row.dimensions[i])]++;
            slot_offsets_[at] = static_cast<std::uint16_t>(slot - begin);
            weights_[at] = row.weights[i];
        }
    }
    if (datatype_ != Datatype::kFloat32) {
        compress_weights();
    } else if (bounds == Bounds::kAuto) {
        make_columns();
    }
}

void SparsePostings::make_columns() {
    if (padded_size() < kColumnSlotsMin || !SparseBounds::is_accelerated()) return;
    for (std::size_t list = 0; list < dimensions_.size(); ++list) {
        const auto size = starts_[list + 1] - starts_[list];
        if (size * kSlotsPerColumnEntry < padded_size()) continue;
        columns_.try_emplace(list, padded_size(),
                             std::span(slot_offsets_).subspan(starts_[list], size),
                             std::span(weights_).subspan(starts_[list], size));
    }
}

void SparsePostings::compress_weights() {
    if (datatype_ == Datatype::kFloat16) {
        halves_.resize(weights_.size());
        std::transform(weights_.begin(), weights_.end(), halves_.begin(), vec::float_to_half);
    } else {
        QD_ASSERT(datatype_ == Datatype::kUint8);
        bytes_.resize(weights_.size());
        for (std::size_t list = 0; list < dimensions_.size(); ++list) {
            const auto first = weights_.begin() + static_cast<std::ptrdiff_t>(starts_[list]);
            const auto last = weights_.begin() + static_cast<std::ptrdiff_t>(starts_[list + 1]);
            const auto [smallest, largest] = std::minmax_element(first, last);
            // Use doubles, because the difference may overflow a float.
            const double low = *smallest;
            const double step = (*largest - low) / 255;
            ranges_.push_back({*smallest, static_cast<float>(step)});
            std::transform(first, last, bytes_.begin() + static_cast<std::ptrdiff_t>(starts_[list]),
                           [=](float weight) {
                               const double steps = step > 0 ? (weight - low) / step : 0.0;
                               return static_cast<std::uint8_t>(std::lrint(steps));
                           });
        }
    }
    std::vector<float>().swap(weights_);
}

std::size_t SparsePostings::interpolate_position(std::uint32_t dimension) const noexcept {
    if (dimensions_.empty() || dimension <= dimensions_.front()) return 0;
    if (dimension >= dimensions_.back()) return dimensions_.size() - 1;
    const std::uint64_t ahead = dimension - dimensions_.front();
    return ahead * (dimensions_.size() - 1) / (dimensions_.back() - dimensions_.front());
}

SparsePostings::List SparsePostings::list_of(std::uint32_t dimension) const noexcept {
    if (dimensions_.empty()) return {};
    const auto begin = dimensions_.begin();
    const auto last = dimensions_.end() - 1;
    auto low = begin + static_cast<std::ptrdiff_t>(interpolate_position(dimension));
    auto high = low;
    for (std::ptrdiff_t step = 8; *low > dimension && low != begin; step *= 2)
        low -= std::min(step, low - begin);
    for (std::ptrdiff_t step = 8; *high < dimension && high != last; step *= 2)
        high += std::min(step, last - high);
    const auto found = std::lower_bound(low, high, dimension);
    if (*found != dimension) return {};
    const auto at = static_cast<std::size_t>(found - begin);
    return {starts_[at], starts_[at + 1], at};
}

SparsePostings::QueryLists SparsePostings::query_lists(const SparseVectorView& query) const {
    QueryLists query_lists;
    query_lists.lists.reserve(query.dimensions.size());
    // Prefetch all lookups before the first one is needed.
    for (const auto dimension : query.dimensions) {
        const auto at = interpolate_position(dimension);
        prefetch(dimensions_.data() + at);
        prefetch(starts_.data() + at);
    }
    for (std::size_t i = 0; i < query.dimensions.size(); ++i) {
        auto list = list_of(query.dimensions[i]);
        if (list.begin == list.end) continue;
        list.weight = query.weights[i];
        const auto size = list.end - list.begin;
        query_lists.entries += size;
        if (list.weight > 0 && size * kSlotsPerColumnEntry >= padded_size() && !columns_.empty()) {
            list.column = &columns_.at(list.number);
            query_lists.in_columns += size;
        }
        query_lists.lists.push_back(list);
    }
    return query_lists;
}

std::size_t SparsePostings::count(std::uint32_t dimension) const noexcept {
    const auto list = list_of(dimension);
    return list.end - list.begin;
}

std::size_t SparsePostings::bytes() const {
    return dimensions_.size() * sizeof(std::uint32_t) + starts_.size() * sizeof(std::size_t) +
           slot_offsets_.size() * sizeof(std::uint16_t) + weights_.size() * sizeof(float) +
           halves_.size() * sizeof(std::uint16_t) + bytes_.size() + ranges_.size() * sizeof(Range) +
           columns_.size() * (sizeof(SparseColumn) + padded_size() / 2);
}

}  // namespace qdrantd::index
