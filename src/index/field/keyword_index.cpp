// SPDX-License-Identifier: Apache-2.0
#include "index/field/keyword_index.hpp"

#include <qdrantd/model/filter/datetime.hpp>
#include <qdrantd/model/filter/match.hpp>

namespace qdrantd::index {

namespace {

constexpr std::size_t kInlineChars = 15;

std::size_t heap_bytes_of(std::string_view text) {
    return text.size() > kInlineChars ? text.size() + 1 : 0;
}

}  // namespace

bool KeywordIndex::accepts_type(const model::ValueView& value) const {
    return value.kind == model::ValueView::Kind::kString;
}

void KeywordIndex::add(Slot slot, const model::ValueView& value) {
    auto found = postings_.find(value.string);
    if (found == postings_.end()) {
        found = postings_.emplace(value.string, SlotList{}).first;
        text_bytes_ += heap_bytes_of(value.string);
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
        text_bytes_ -= heap_bytes_of(value.string);
        sorted_.erase(value.string);
        postings_.erase(found);
    }
}

Roaring KeywordIndex::with_any(const std::vector<std::string>& texts) const {
    SlotUnionBuilder builder;
    for (const auto& text : texts) {
        if (const auto found = postings_.find(text); found != postings_.end()) {
            builder.add(found->second);
        }
    }
    return builder.build();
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

MatchBounds KeywordIndex::find(const model::Match& match) const {
    if (const auto* value = std::get_if<model::MatchValue>(&match)) {
        const auto* text = std::get_if<std::string>(&value->value);
        if (!text) return other_types_may_match();
        const auto found = postings_.find(*text);
        return MatchBounds::exactly(found == postings_.end() ? Roaring{}
                                                             : found->second.to_bitmap());
    }
    if (const auto* any = std::get_if<model::MatchAny>(&match)) {
        const auto* texts = std::get_if<std::vector<std::string>>(&any->values);
        return texts ? MatchBounds::exactly(with_any(*texts)) : other_types_may_match();
    }
    if (const auto* except = std::get_if<model::MatchExcept>(&match)) {
        const auto* texts = std::get_if<std::vector<std::string>>(&except->values);
        return texts ? except_values(with_any(*texts)) : except_no_own_values();
    }
    const auto& query = std::get<model::MatchText>(match);
    if (by_prefix_ && query.kind == model::MatchText::Kind::kPrefix) return with_prefix(query.text);
    model::TextMatcher matcher(query);
    return where([&](const std::string& text) { return matcher.matches(text); });
}

MatchBounds KeywordIndex::find(const model::DatetimeRange& range) const {
    return where([&](const std::string& text) {
        const auto micros = model::parse_datetime(text);
        return micros && model::within(range, *micros);
    });
}

CardinalityEstimate KeywordIndex::estimate(const model::Match& match) const {
    const auto count = [&](const std::string& text) -> std::uint64_t {
        const auto found = postings_.find(text);
        return found == postings_.end() ? 0 : found->second.size();
    };
    if (const auto* value = std::get_if<model::MatchValue>(&match)) {
        if (const auto* text = std::get_if<std::string>(&value->value)) {
            const auto slots = count(*text);
            return {slots, slots, slots};
        }
    }
    if (const auto* any = std::get_if<model::MatchAny>(&match)) {
        if (const auto* texts = std::get_if<std::vector<std::string>>(&any->values)) {
            std::uint64_t largest = 0;
            std::uint64_t sum = 0;
            for (const auto& text : *texts) {
                const auto slots = count(text);
                largest = std::max(largest, slots);
                sum += slots;
            }
            return estimate_from_counts(largest, sum);
        }
    }
    return FieldIndex::estimate(match);
}

bool KeywordIndex::each_value(ValueSink& sink) const {
    for (const auto& [text, slots] : postings_) {
        if (!sink.take(std::string_view(text), slots)) break;
    }
    return true;
}

std::size_t KeywordIndex::bytes() const {
    // A hash table node holds a next pointer, the hash, the key and the list, plus allocator
    // overhead.
    constexpr std::size_t kNode = sizeof(std::pair<const std::string, SlotList>) + 24;
    constexpr std::size_t kSortedNode = 64;
    return FieldIndex::bytes() + postings_.size() * kNode + text_bytes_ + list_bytes_ +
           sorted_.size() * kSortedNode + postings_.bucket_count() * sizeof(void*);
}

}  // namespace qdrantd::index
