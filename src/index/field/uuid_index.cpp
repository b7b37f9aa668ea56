// SPDX-License-Identifier: Apache-2.0
#include "index/field/uuid_index.hpp"

#include <algorithm>

namespace qdrantd::index {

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

UuidIndex::Lookup UuidIndex::with_any(std::span<const std::string> texts) const {
    Lookup lookup;
    SlotUnionBuilder builder;
    for (const auto& text : texts) {
        const auto uuid = model::PointId::parse_uuid(text);
        if (!uuid.ok()) {
            lookup.all_uuids = false;
            continue;
        }
        const auto found = postings_.find(*uuid);
        if (found == postings_.end()) continue;
        builder.add(found->second);
        lookup.largest = std::max<std::uint64_t>(lookup.largest, found->second.size());
        lookup.sum += found->second.size();
    }
    lookup.slots = builder.build();
    return lookup;
}

MatchBounds UuidIndex::find(const model::Match& match) const {
    const auto bounds_for = [this](std::span<const std::string> texts) {
        auto found = with_any(texts);
        auto exact = MatchBounds::exactly(std::move(found.slots));
        return found.all_uuids ? exact : MatchBounds::unite(exact, other_types_may_match());
    };
    if (const auto* value = std::get_if<model::MatchValue>(&match)) {
        if (const auto* text = std::get_if<std::string>(&value->value))
            return bounds_for({text, 1});
    }
    if (const auto* any = std::get_if<model::MatchAny>(&match)) {
        if (const auto* texts = std::get_if<std::vector<std::string>>(&any->values)) {
            return bounds_for(*texts);
        }
    }
    if (const auto* except = std::get_if<model::MatchExcept>(&match)) {
        if (const auto* texts = std::get_if<std::vector<std::string>>(&except->values)) {
            auto found = with_any(*texts);
            return found.all_uuids ? except_values(found.slots) : find_by_original_text(match);
        }
    }
    return find_by_original_text(match);
}

CardinalityEstimate UuidIndex::estimate(const model::Match& match) const {
    if (const auto* value = std::get_if<model::MatchValue>(&match)) {
        if (const auto* text = std::get_if<std::string>(&value->value)) {
            const auto found = with_any({text, 1});
            if (found.all_uuids) return {found.sum, found.sum, found.sum};
        }
    }
    if (const auto* any = std::get_if<model::MatchAny>(&match)) {
        if (const auto* texts = std::get_if<std::vector<std::string>>(&any->values)) {
            const auto found = with_any(*texts);
            if (found.all_uuids) return estimate_from_counts(found.largest, found.sum);
        }
    }
    return FieldIndex::estimate(match);
}

bool UuidIndex::each_value(ValueSink& sink) const {
    for (const auto& [uuid, slots] : postings_) {
        const auto text = uuid.to_string();
        if (!sink.take(std::string_view(text), slots)) break;
    }
    return true;
}

std::size_t UuidIndex::bytes() const {
    constexpr std::size_t kNode = sizeof(std::pair<const model::PointId, SlotList>) + 24;
    return FieldIndex::bytes() + postings_.size() * kNode + list_bytes_ +
           postings_.bucket_count() * sizeof(void*);
}

}  // namespace qdrantd::index
