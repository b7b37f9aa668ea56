// SPDX-License-Identifier: Apache-2.0
// Selects the best points of a search. Entries have a `slot` and a score `raw`, where larger is
// better.
#pragma once

#include <qdrantd/index/bounded_heap.hpp>
#include <qdrantd/index/hnsw_index.hpp>
#include <qdrantd/vector/distance.hpp>

#include "segment/points/slot_columns.hpp"

namespace qdrantd::segment {

using Hit = index::ScoredSlot;

/// A strict ordering of hits, best first. Ties go to the larger id if the metric prefers larger
/// scores, and otherwise to the smaller id, so that results are deterministic.
class HitComparator {
  public:
    explicit HitComparator(const SlotColumns& columns,
                           model::Distance distance = model::Distance::kDot)
        : columns_(&columns), larger_id_first_(vec::larger_is_better(distance)) {}
    template <typename Entry>
    bool operator()(const Entry& a, const Entry& b) const noexcept {
        if (a.raw != b.raw) return a.raw > b.raw;
        const auto& left = columns_->id[a.slot];
        const auto& right = columns_->id[b.slot];
        return larger_id_first_ ? left > right : left < right;
    }

  private:
    const SlotColumns* columns_;
    bool larger_id_first_;
};

using TopK = index::BoundedHeap<Hit, HitComparator>;

}  // namespace qdrantd::segment
