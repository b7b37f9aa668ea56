// SPDX-License-Identifier: Apache-2.0
#include "segment/query/point_filter.hpp"

#include <qdrantd/model/config/collection_config_json.hpp>

namespace qdrantd::segment {
namespace {

/// Payload bytes that can be evaluated in one DeadlineCheck step.
constexpr std::size_t kStepBytes = 1024;

}  // namespace

PointFilter::PointFilter(ReadContext& read, const model::Filter* filter, Indexes indexes)
    : read_(read) {
    if (filter == nullptr) return;
    evaluator_.emplace(*filter, read.deadline(), read.payload_index().indexed_fields());
    if (indexes == Indexes::kUse)
        candidates_ = read.payloads().candidates(*filter, read.view(), read.deadline());
    has_vector_ = [this](std::string_view name) {
        const auto* column = read_.vectors().find(name);
        return column != nullptr && column->has(current_slot_);
    };
    auto& report = read.report();
    report.index_bytes += candidate_count(0) * sizeof(Slot);
    if (report.detailed) explain(*filter, report);
}

model::ReadStrategy PointFilter::strategy(bool is_scan) const {
    using Strategy = model::ReadStrategy;
    if (candidates_) return is_scan ? Strategy::kFilteredScan : Strategy::kFilteredGraph;
    return is_scan ? Strategy::kScan : Strategy::kGraph;
}

/// The last filter of a read selects its points and overwrites the figures of any IDF corpus
/// filter.
void PointFilter::explain(const model::Filter& filter, model::ReadReport& report) const {
    const auto fields = read_.payload_index().fields_of(filter, read_.deadline());
    for (const auto& [path, type] : fields.indexed)
        report.add_index({path.to_string(), std::string(model::field_type_name(type))});
    for (const auto& path : fields.unindexed)
        report.add_missing(path.to_string());
    report.estimated =
        read_.payload_index().estimate(filter, read_.view().live(), read_.deadline()).expected;
    report.matched = 0;
    report.matched_all = is_exact();
    if (!is_exact()) return;
    for (const auto slot : candidates_->slots) {
        if (read_.is_visible(slot)) ++report.matched;
    }
}

Status PointFilter::check(Slot slot, std::string_view payload_json, bool& matches) {
    current_slot_ = slot;
    matches = evaluator_->matches({read_.columns().id[slot], payload_json, &has_vector_});
    auto& report = read_.report();
    if (matches) ++report.matched;
    if (needs_payload()) {
        ++report.payloads_read;
        ++report.payloads_checked;
        report.payload_bytes += payload_json.size();
        report.compared_bytes += payload_json.size();
    }
    if (matches || !evaluator_->timed_out()) return read_.step(payload_json.size() / kStepBytes);
    return read_.check_now();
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
        QD_TRY(read_.payloads().storage().each(slots, keep));
    } else {
        for (std::size_t i = 0; i < slots.size(); ++i)
            QD_TRY(keep(i, "{}"));
    }
    slots.resize(kept);
    return {};
}

Status PointFilter::each_match(const std::function<void(Slot)>& visit, Slot end) {
    end = std::min(end, read_.view().slots());
    std::optional<PayloadCursor> cursor;
    const bool reads_payloads = needs_payload();
    auto& report = read_.report();
    if (!is_exact()) report.matched = 0;  // this pass counts all matches from scratch
    const auto check_slot = [&](Slot slot) -> Status {
        QD_TRY(read_.step());
        if (!read_.is_visible(slot)) return {};
        if (!is_exact()) {
            std::string_view json = "{}";
            if (reads_payloads) {
                if (!cursor) cursor.emplace(read_.payloads().storage().cursor(slot));
                QD_ASSIGN(json, cursor->at(slot));
            }
            bool matches = false;
            QD_TRY(check(slot, json, matches));
            if (!matches) return {};
        }
        visit(slot);
        return {};
    };
    if (candidates_) {
        for (const auto slot : candidates_->slots) {
            if (slot >= end) break;
            QD_TRY(check_slot(slot));
        }
    } else {
        for (Slot slot = 0; slot < end; ++slot)
            QD_TRY(check_slot(slot));
    }
    report.matched_all = true;
    return {};
}

index::SlotSelection PointFilter::select_candidates() const {
    index::SlotSelection selection;
    selection.end = read_.view().slots();
    // Tombstoned slots that are missing here have been purged from the index, or are about to be.
    for (const auto tombstoned = read_.points().tombstoned(); const auto slot : tombstoned) {
        if (slot < selection.end && !read_.is_visible(slot)) selection.deferred.add(slot);
    }
    if (!candidates_) return selection;
    auto& among = selection.among.emplace(candidates_->slots - selection.deferred);
    auto newer = candidates_->slots.begin();
    for (newer.equalorlarger(selection.end); newer != candidates_->slots.end(); ++newer)
        among.remove(*newer);
    return selection;
}

Result<index::SlotSelection> PointFilter::select_matches() {
    auto selection = select_candidates();
    if (is_exact()) return selection;
    auto& among = selection.among.emplace();
    QD_TRY(each_match([&](Slot slot) { among.add(slot); }));
    return selection;
}

}  // namespace qdrantd::segment
