// SPDX-License-Identifier: Apache-2.0
#include "index/field/uuid_index.hpp"

#include <algorithm>

#include "index/text/term_map.hpp"

namespace qdrantd::index {
namespace {

bool are_uuids(std::span<const std::string> texts) {
    return std::all_of(texts.begin(), texts.end(),
                       [](const auto& text) { return model::PointId::parse_uuid(text).ok(); });
}

}  // namespace

bool UuidIndex::accepts_type(const model::ValueView& value) const {
    return value.kind == model::ValueView::Kind::kString &&
           model::PointId::parse_uuid(value.string).ok();
}

void UuidIndex::add(Slot slot, const model::ValueView& value) {
    auto& slots = postings_[*model::PointId::parse_uuid(value.string)];
    list_bytes_ -= slots.heap_bytes();
    slots.add(slot);
    list_bytes_ += slots.heap_bytes();
}

void UuidIndex::erase(Slot slot, const model::ValueView& value) {
    const auto found = postings_.find(*model::PointId::parse_uuid(value.string));
    if (found == postings_.end()) return;
    list_bytes_ -= found->second.heap_bytes();
    found->second.remove(slot);
    list_bytes_ += found->second.heap_bytes();
    if (found->second.size() == 0) postings_.erase(found);
}

const SlotList* UuidIndex::postings_of(const std::string& text) const {
    const auto uuid = model::PointId::parse_uuid(text);
    const auto found = uuid.ok() ? postings_.find(*uuid) : postings_.end();
    return found == postings_.end() ? nullptr : &found->second;
}

MatchBounds UuidIndex::find(const FieldClause& clause) const {
    const auto list = ValueList<std::string>::of(clause);
    if (!list) return find_by_original_text(clause);
    auto found = find_listed(*list, [this](const auto& text) { return postings_of(text); });
    if (are_uuids(list->values)) return found;
    // Other strings count as values of another type, and may equal the operands that are no UUIDs.
    return list->is_except ? any_value_may_match()
                           : MatchBounds::unite(found, find_other_types(clause));
}

CardinalityEstimate UuidIndex::estimate(const FieldClause& clause) const {
    const auto list = ValueList<std::string>::of(clause);
    if (!list || list->is_except || !are_uuids(list->values)) return FieldIndex::estimate(clause);
    return estimate_any(list->values, [this](const auto& text) { return postings_of(text); });
}

bool UuidIndex::each_value(const ValueSink& sink) const {
    for (const auto& [uuid, slots] : postings_) {
        const auto text = uuid.to_string();
        if (!sink(std::string_view(text), slots)) break;
    }
    return true;
}

std::size_t UuidIndex::bytes() const {
    return FieldIndex::bytes() + table_bytes(postings_) + list_bytes_;
}

}  // namespace qdrantd::index
