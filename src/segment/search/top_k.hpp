// SPDX-License-Identifier: Apache-2.0
// Keeps the best k of a stream of scored slots. Ties go to the larger id if larger scores are
// better, and otherwise to the smaller id, so that results are deterministic.
// Thread safety: not thread-safe.
// Ownership: borrows the columns.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include <qdrantd/index/hnsw_index.hpp>
#include <qdrantd/vector/distance.hpp>

#include "segment/points/slot_columns.hpp"

namespace qdrantd::segment {

using Hit = index::ScoredSlot;

/// A strict ordering of hits, best first.
class HitComparator {
  public:
    HitComparator(const SlotColumns& columns, model::Distance distance)
        : columns_(&columns), larger_id_first_(vec::larger_is_better(distance)) {}
    bool operator()(const Hit& a, const Hit& b) const noexcept {
        if (a.raw != b.raw) return a.raw > b.raw;
        const auto& left = columns_->id[a.slot];
        const auto& right = columns_->id[b.slot];
        return larger_id_first_ ? left > right : left < right;
    }

  private:
    const SlotColumns* columns_;
    bool larger_id_first_;
};

class TopK {
  public:
    TopK(std::size_t k, HitComparator better) : k_(k), better_(better) {}

    void push(Hit hit) {
        if (hits_.size() < k_) {
            hits_.push_back(hit);
            std::push_heap(hits_.begin(), hits_.end(), better_);
        } else if (k_ > 0 && hit.raw >= hits_.front().raw && better_(hit, hits_.front())) {
            std::pop_heap(hits_.begin(), hits_.end(), better_);
            hits_.back() = hit;
            std::push_heap(hits_.begin(), hits_.end(), better_);
        }
    }
    [[nodiscard]] std::size_t size() const { return hits_.size(); }
    /// Whether a slot with this raw similarity could still be among the best.
    [[nodiscard]] bool would_accept(float raw) const {
        return hits_.size() < k_ || (k_ > 0 && raw >= hits_.front().raw);
    }
    /// Returns the hits best first and empties the heap.
    std::vector<Hit> take() {
        std::sort_heap(hits_.begin(), hits_.end(), better_);
        return std::exchange(hits_, {});
    }

  private:
    const std::size_t k_;
    const HitComparator better_;
    std::vector<Hit> hits_;  // a heap with the worst hit first
};

}  // namespace qdrantd::segment
