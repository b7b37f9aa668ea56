// SPDX-License-Identifier: Apache-2.0
// Evaluates a filter within one read: it gets candidates from the payload indexes and checks slots
// against their payloads. Without a filter, every point matches.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include <qdrantd/model/filter/filter_eval.hpp>

#include "segment/query/read_context.hpp"

namespace qdrantd::segment {

class PointFilter {
  public:
    enum class Indexes { kUse, kIgnore };
    /// `filter` may be null, and must outlive this object.
    PointFilter(ReadContext& read, const model::Filter* filter, Indexes indexes = Indexes::kUse);
    PointFilter(ReadContext& read, const std::optional<model::Filter>& filter)
        : PointFilter(read, filter && !filter->empty() ? &*filter : nullptr) {}
    PointFilter(const PointFilter&) = delete;
    PointFilter& operator=(const PointFilter&) = delete;

    [[nodiscard]] bool is_set() const { return evaluator_.has_value(); }
    /// The candidates from the indexes, or null if they cannot narrow the filter.
    [[nodiscard]] const FilterCandidates* candidates() const { return candidates_.get(); }
    /// The number of candidates, or `otherwise` if the indexes cannot narrow the filter.
    [[nodiscard]] std::uint64_t candidate_count(std::uint64_t otherwise = UINT64_MAX) const {
        return candidates_ ? candidates_->slots.cardinality() : otherwise;
    }
    [[nodiscard]] bool may_match(Slot slot) const {
        return !candidates_ || candidates_->slots.contains(slot);
    }
    /// Whether may_match() is conclusive for visible slots, so that nothing else must be checked.
    [[nodiscard]] bool is_exact() const { return !is_set() || (candidates_ && candidates_->exact); }
    /// Whether checking a slot reads its payload.
    [[nodiscard]] bool needs_payload() const { return !is_exact() && evaluator_->needs_payload(); }
    /// How a report describes a scan or a graph search under this filter.
    [[nodiscard]] model::ReadStrategy strategy(bool is_scan) const;

    /// Removes the slots that do not match, preserving the order. REQUIRES: all may_match().
    Status keep_matching(std::vector<Slot>& slots);
    /// The same for entries with a `slot` member.
    template <typename Entry>
    Status keep_matching(std::vector<Entry>& entries) {
        if (is_exact()) return {};
        auto slots = slots_of(entries);
        QD_TRY(keep_matching(slots));
        auto kept = slots.begin();
        std::erase_if(entries, [&](const Entry& entry) {
            if (kept == slots.end() || *kept != entry.slot) return true;
            ++kept;
            return false;
        });
        return {};
    }
    /// Calls `visit` for every visible, matching slot below `end`, in ascending order.
    Status each_match(const std::function<void(Slot)>& visit, Slot end = kNoSlot);
    /// These describe the visible candidates and the visible matches to the payload indexes, which
    /// also contain newer and tombstoned slots.
    [[nodiscard]] index::SlotSelection select_candidates() const;
    Result<index::SlotSelection> select_matches();

  private:
    void explain(const model::Filter& filter, model::ReadReport& report) const;
    [[nodiscard]] Status check(Slot slot, std::string_view payload_json, bool& matches);

    ReadContext& read_;
    std::optional<model::FilterEvaluator> evaluator_;
    FilterCache::Found candidates_;
    Slot current_slot_ = kNoSlot;  // the slot that has_vector_ refers to
    std::function<bool(std::string_view)> has_vector_;
};

}  // namespace qdrantd::segment
