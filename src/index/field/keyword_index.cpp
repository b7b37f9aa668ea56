// SPDX-License-Identifier: Apache-2.0
#include "index/field/keyword_index.hpp"

#include <qdrantd/model/filter/datetime.hpp>
#include <qdrantd/model/filter/match.hpp>

namespace qdrantd::index {

bool KeywordIndex::accepts_type(const model::ValueView& value) const {
    return value.kind == model::ValueView::Kind::kString;
}

void KeywordIndex::add(Slot slot, const model::ValueView& value) {
    auto found = postings_.find(value.string);
    if (found == postings_.end()) {
        found = postings_.emplace(value.string, SlotList{}).first;
        text_bytes_ += heap_bytes(found->first);
        if (by_prefix_) sorted_.insert(found->first);
    }
    list_bytes_ -= found->second.heap_bytes();
    found->second.add(slot);
    list_bytes_ += found->second.heap_bytes();
}

void KeywordIndex::erase(Slot slot, const model::ValueView& value) {
    const auto found = postings_.find(value.string);
    if (found == postings_.end()) return;
    list_bytes_ -= found->second.heap_bytes();
    found->second.remove(slot);
    list_bytes_ += found->second.heap_bytes();
    if (found->second.size() == 0) {
        text_bytes_ -= heap_bytes(found->first);
        sorted_.erase(value.string);
        postings_.erase(found);
    }
}

template <typename Predicate>
MatchBounds KeywordIndex::where(Predicate predicate) const {
    SlotUnionBuilder builder;
    for (const auto& [text, slots] : postings_) {
        if (predicate(text)) builder.add(slots);
    }
    return MatchBounds::exactly(builder.build());
}

MatchBounds KeywordIndex::with_prefix(std::string_view prefix) const {
    SlotUnionBuilder builder;
    for (auto at = sorted_.lower_bound(prefix); at != sorted_.end() && at->starts_with(prefix);
         ++at)
        builder.add(postings_.find(*at)->second);
    return MatchBounds::exactly(builder.build());
}

MatchBounds KeywordIndex::find(const FieldClause& clause) const {
    if (const auto list = ValueList<std::string>::of(clause)) return find_listed(*list, lookup());
    if (const auto* range = std::get_if<model::DatetimeRange>(&clause)) {
        return where([&](const std::string& text) {
            const auto micros = model::parse_datetime(text);
            return micros && model::within(*range, *micros);
        });
    }
    const auto* query = match_of<model::MatchText>(clause);
    if (query == nullptr) return find_other_types(clause);
    if (by_prefix_ && query->kind == model::MatchText::Kind::kPrefix)
        return with_prefix(query->text);
    model::TextMatcher matcher(*query);
    return where([&](const std::string& text) { return matcher.matches(text); });
}

CardinalityEstimate KeywordIndex::estimate(const FieldClause& clause) const {
    const auto list = ValueList<std::string>::of(clause);
    return list && !list->is_except ? estimate_any(list->values, lookup())
                                    : FieldIndex::estimate(clause);
}

bool KeywordIndex::each_value(const ValueSink& sink) const {
    for (const auto& [text, slots] : postings_) {
        if (!sink(std::string_view(text), slots)) break;
    }
    return true;
}

std::size_t KeywordIndex::bytes() const {
    constexpr std::size_t kSortedNode = 64;
    return FieldIndex::bytes() + table_bytes(postings_) + text_bytes_ + list_bytes_ +
           sorted_.size() * kSortedNode;
}

}  // namespace qdrantd::index
