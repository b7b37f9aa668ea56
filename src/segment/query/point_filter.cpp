// SPDX-License-Identifier: Apache-2.0
#include "segment/query/point_filter.hpp"

#include <qdrantd/model/config/collection_config_json.hpp>

namespace qdrantd::segment {
namespace {

/// Payload bytes that can be evaluated in one DeadlineCheck step.
constexpr std::size_t kStepBytes = 1024;

}  // namespace

PointFilter::PointFilter(const Segment::Impl& segment, const ReadView& view,
                         const model::Filter& filter, DeadlineCheck& deadline, Indexes indexes)
    : segment_(segment),
      view_(view),
      vectors_(segment.vectors()),
      deadline_(deadline),
      evaluator_(filter, deadline.deadline(), segment.payload_index.indexed_fields()) {
    if (indexes == Indexes::kUse) {
        candidates_ = segment.filter_cache.of(filter, view, [&] {
            return segment.payload_index.candidates(
                filter,
                [&](const model::PointId& id) { return segment.id_tracker.slot_at(id, view); },
                deadline.deadline());
        });
    }
    has_vector_ = [this](std::string_view name) {
        const auto* column = vectors_->find(name);
        return column != nullptr && column->has(current_slot_);
    };
    auto& report = deadline.report();
    if (candidates_) report.index_bytes += candidates_->slots.cardinality() * sizeof(Slot);
    if (report.detailed) explain(filter, report);
}

/// The last filter of a read selects its points and overwrites the figures of any IDF corpus
/// filter.
void PointFilter::explain(const model::Filter& filter, model::ReadReport& report) const {
    const auto fields = segment_.payload_index.fields_of(filter, deadline_.deadline());
    for (const auto& [path, type] : fields.indexed)
        report.add_index({path.to_string(), std::string(model::field_type_name(type))});
    for (const auto& path : fields.unindexed)
        report.add_missing(path.to_string());
    report.estimated =
        segment_.payload_index.estimate(filter, view_.live(), deadline_.deadline()).expected;
    report.matched = 0;
    report.matched_all = is_exact();
    if (!is_exact()) return;
    for (const auto slot : candidates_->slots) {
        if (view_.is_visible(segment_.columns, slot)) ++report.matched;
    }
}

Status PointFilter::check(Slot slot, std::string_view payload_json, bool& matches) {
    current_slot_ = slot;
    matches = evaluator_.matches({segment_.columns.id[slot], payload_json, &has_vector_});
    auto& report = deadline_.report();
    if (matches) ++report.matched;
    if (needs_payload()) {
        ++report.payloads_read;
        ++report.payloads_checked;
        report.payload_bytes += payload_json.size();
        report.compared_bytes += payload_json.size();
    }
    if (matches || !evaluator_.timed_out()) return deadline_.step(payload_json.size() / kStepBytes);
    return deadline_.check_now();
}

Status PointFilter::keep_matching(std::vector<Slot>& slots) {
    if (is_exact() || slots.empty()) return {};
    std::size_t kept = 0;
    const auto keep = [&](std::size_t i, std::string_view json) -> Status {
        bool matches = false;
        QD_TRY(check(slots[i], json, matches));
        // Compacting in place is safe because kept <= i.
        if (matches) slots[kept++] = slots[i];
        return {};
    };
    if (needs_payload()) {
        QD_TRY(segment_.payloads.each(slots, keep));
    } else {
        for (std::size_t i = 0; i < slots.size(); ++i)
            QD_TRY(keep(i, "{}"));
    }
    slots.resize(kept);
    return {};
}

Status PointFilter::each_match(Slot end, const std::function<void(Slot)>& visit) {
    std::optional<PayloadCursor> cursor;
    const bool reads_payloads = !is_exact() && needs_payload();
    auto& report = deadline_.report();
    if (!is_exact()) report.matched = 0;  // this pass counts all matches from scratch
    const auto check_slot = [&](Slot slot) -> Status {
        QD_TRY(deadline_.step());
        if (!view_.is_visible(segment_.columns, slot)) return {};
        if (!is_exact()) {
            std::string_view json = "{}";
            if (reads_payloads) {
                if (!cursor) cursor.emplace(segment_.payloads.cursor(slot));
                QD_ASSIGN(json, cursor->at(slot));
            }
            bool matches = false;
            QD_TRY(check(slot, json, matches));
            if (!matches) return {};
        }
        visit(slot);
        return {};
    };
    if (!candidates_) {
        for (Slot slot = 0; slot < end; ++slot)
            QD_TRY(check_slot(slot));
        report.matched_all = true;
        return {};
    }
    for (const auto slot : candidates_->slots) {
        if (slot >= end) break;
        QD_TRY(check_slot(slot));
    }
    report.matched_all = true;
    return {};
}

}  // namespace qdrantd::segment
