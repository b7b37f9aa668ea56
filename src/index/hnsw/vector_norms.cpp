// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/vector_norms.hpp"

#include <algorithm>
#include <functional>

#include <qdrantd/vector/kernel_table.hpp>

#include "index/hnsw/graph.hpp"

namespace qdrantd::index::hnsw {
namespace {

// Unit vectors that were rounded to bytes stay within this ratio of squared lengths.
constexpr double kEqualLengthsRatio = 1.1 * 1.1;
constexpr double kWideLengthsRatio = 4 * 4;
constexpr std::size_t kLongestVectors = 64;
// Sums of inverse squares within these bounds stay finite and normal floats.
constexpr double kSquaredLengthMin = 1e-36;
constexpr double kSquaredLengthMax = 1e36;

}  // namespace

double VectorNorms::squared_length(Slot slot) const {
    constexpr std::size_t kKernelUnit = 16;
    const std::size_t padded = vec::round_up(rows_.dimension(), kKernelUnit);
    std::vector<float> row(padded);
    rows_.codec().decode(rows_.encoded(slot), row.data());
    return vec::kernels().squared_length(row.data(), padded);
}

void VectorNorms::observe(Slot slot) {
    const double squared = squared_length(slot);
    if (!(squared > 0)) return;
    const std::lock_guard lock(mutex_);
    squared_norm_min_ = std::min(squared_norm_min_, squared);
    squared_norm_max_ = std::max(squared_norm_max_, squared);
    if (squared_norm_max_ > kEqualLengthsRatio * squared_norm_min_) start_varying();
    if (longest_.size() == kLongestVectors) {
        if (squared <= longest_.front().first) return;
        std::pop_heap(longest_.begin(), longest_.end(), std::greater<>{});
        longest_.pop_back();
    }
    longest_.emplace_back(squared, slot);
    std::push_heap(longest_.begin(), longest_.end(), std::greater<>{});
}

void VectorNorms::assume_varying() {
    const std::lock_guard lock(mutex_);
    start_varying();
}

bool VectorNorms::norms_vary_widely() const {
    const std::lock_guard lock(mutex_);
    return squared_norm_max_ > kWideLengthsRatio * squared_norm_min_;
}

void VectorNorms::start_varying() {
    if (blocks_ != nullptr) return;
    blocks_ = table_.allocate_array<std::atomic<Cell*>>(Graph::kMaxSlots >> kBlockShift);
    norms_vary_.store(true, std::memory_order_release);
}

void VectorNorms::append_longest(std::vector<Slot>& out) const {
    const std::lock_guard lock(mutex_);
    for (const auto& entry : longest_)
        out.push_back(entry.second);
}

float VectorNorms::compute(Slot slot) const {
    cells_.allocate_once(blocks_[slot >> kBlockShift], kBlockSlots);
    const double squared = squared_length(slot);
    const auto inverse =
        static_cast<float>(1 / (squared > kSquaredLengthMin ? std::min(squared, kSquaredLengthMax)
                                                            : kSquaredLengthMin));
    cell_of(slot)->store(inverse, std::memory_order_relaxed);
    return inverse;
}

}  // namespace qdrantd::index::hnsw
