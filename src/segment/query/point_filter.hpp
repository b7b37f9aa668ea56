// SPDX-License-Identifier: Apache-2.0
// Evaluates a filter on one view of a segment: it gets candidates from the payload indexes and
// checks slots against their payloads.
// Thread safety: not thread-safe; create one per read.
// Ownership: borrows the segment, the view, the filter and the deadline.
// Errors: kTimeout; those of the store.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <qdrantd/model/filter/filter_eval.hpp>

#include "segment/query/deadline_check.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {

class PointFilter {
  public:
    enum class Indexes { kUse, kIgnore };
    PointFilter(const Segment::Impl& segment, const ReadView& view, const model::Filter& filter,
                DeadlineCheck& deadline, Indexes indexes = Indexes::kUse);
    PointFilter(const PointFilter&) = delete;
    PointFilter& operator=(const PointFilter&) = delete;

    /// The candidates from the indexes, or null if they cannot narrow the filter.
    [[nodiscard]] const FilterCache::Found& candidates() const { return candidates_; }
    /// Whether every visible candidate matches, so that no payload needs to be checked.
    [[nodiscard]] bool is_exact() const { return candidates_ && candidates_->exact; }
    [[nodiscard]] bool may_match(Slot slot) const {
        return !candidates_ || candidates_->slots.contains(slot);
    }
    [[nodiscard]] bool needs_payload() const { return evaluator_.needs_payload(); }
    /// Removes the slots that do not match, preserving the order.
    Status keep_matching(std::vector<Slot>& slots);
    /// Calls `visit` for every visible, matching slot below `end`, in ascending order.
    Status each_match(Slot end, const std::function<void(Slot)>& visit);

  private:
    void explain(const model::Filter& filter, model::ReadReport& report) const;
    [[nodiscard]] Status check(Slot slot, std::string_view payload_json, bool& matches);

    const Segment::Impl& segment_;
    const ReadView& view_;
    const std::shared_ptr<const VectorColumnSet> vectors_;
    DeadlineCheck& deadline_;
    model::FilterEvaluator evaluator_;
    FilterCache::Found candidates_;
    Slot current_slot_ = kNoSlot;  // the slot that has_vector_ refers to
    std::function<bool(std::string_view)> has_vector_;
};

}  // namespace qdrantd::segment
