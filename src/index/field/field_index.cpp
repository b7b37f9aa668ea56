// SPDX-License-Identifier: Apache-2.0
#include "index/field/field_index.hpp"

#include <algorithm>

#include "index/field/bool_index.hpp"
#include "index/field/datetime_index.hpp"
#include "index/field/geo_index.hpp"
#include "index/field/keyword_index.hpp"
#include "index/field/number_index.hpp"
#include "index/field/text_index.hpp"
#include "index/field/uuid_index.hpp"

namespace qdrantd::index {

Result<std::shared_ptr<FieldIndex>> FieldIndex::make(const model::FieldSchema& schema) {
    using IndexPointer = std::shared_ptr<FieldIndex>;
    switch (schema.type) {
        case model::FieldType::kKeyword:
            return IndexPointer(std::make_shared<KeywordIndex>(schema.prefix.value_or(false)));
        case model::FieldType::kInteger:
            return IndexPointer(std::make_shared<NumberIndex>(NumberIndex::Counted::kIntegers));
        case model::FieldType::kFloat:
            return IndexPointer(std::make_shared<NumberIndex>(NumberIndex::Counted::kAll));
        case model::FieldType::kBool:
            return IndexPointer(std::make_shared<BoolIndex>());
        case model::FieldType::kGeo:
            return IndexPointer(std::make_shared<GeoIndex>());
        case model::FieldType::kDatetime:
            return IndexPointer(std::make_shared<DatetimeIndex>());
        case model::FieldType::kUuid:
            return IndexPointer(std::make_shared<UuidIndex>());
        case model::FieldType::kText:
            break;
    }
    QD_ASSIGN(auto analyzer, text::Analyzer::make(schema.text.analyzer()));
    return IndexPointer(std::make_shared<TextIndex>(
        std::make_shared<const text::Analyzer>(std::move(analyzer)),
        TextIndex::Features{schema.text.phrase_matching.value_or(false), schema.text.scoring}));
}

void FieldIndex::put(Slot slot, const ExtractedField& extracted) {
    std::size_t own_count = 0;
    bool counted = !extracted.text.words.empty();
    for (const auto& value : extracted.values.elements) {
        if (value.kind == model::ValueView::Kind::kNull) continue;
        if (accepts_type(value)) {
            add(slot, value);
            ++own_count;
            counted = counted || counts_as_indexed(value);
        } else {
            other_types_.add(slot);
        }
    }
    if (own_count == 0) return;
    add_text(slot, extracted.text);
    own_type_.add(slot);
    if (own_count > 1) multi_valued_.add(slot);
    if (!counted) uncounted_.add(slot);
}

void FieldIndex::remove(Slot slot, const ExtractedField& extracted) {
    bool has_own_type = false;
    for (const auto& value : extracted.values.elements) {
        if (!accepts_type(value)) continue;
        erase(slot, value);
        has_own_type = true;
    }
    if (has_own_type) erase_text(slot, extracted.text);
    own_type_.remove(slot);
    other_types_.remove(slot);
    multi_valued_.remove(slot);
    uncounted_.remove(slot);
}

CardinalityEstimate FieldIndex::estimate(const FieldClause& clause) const {
    const auto bounds = find(clause);
    const auto lower = bounds.certain().cardinality();
    const auto upper = bounds.possible().cardinality();
    return {lower, (lower + upper) / 2, upper};
}

MatchBounds FieldIndex::find_other_types(const FieldClause& clause) const {
    // A value of the own type equals no operand, so it satisfies every `except` list.
    if (match_of<model::MatchExcept>(clause))
        return MatchBounds::between(own_type_, own_type_ | other_types_);
    return MatchBounds::between({}, other_types_);
}

MatchBounds FieldIndex::find_by_original_text(const FieldClause& clause) const {
    const bool by_text = match_of<model::MatchText>(clause) || ValueList<std::string>::of(clause);
    return by_text ? any_value_may_match() : find_other_types(clause);
}

MatchBounds FieldIndex::except_values(const Roaring& in_list) const {
    // A slot whose only value is in the list cannot match, but a slot with several values may.
    Roaring certain = own_type_ - in_list;
    certain |= other_types_;
    Roaring possible = in_list & multi_valued_;
    possible |= certain;
    return MatchBounds::between(std::move(certain), std::move(possible));
}

CardinalityEstimate FieldIndex::estimate_from_counts(std::uint64_t largest,
                                                     std::uint64_t sum) const {
    const auto upper = std::min(sum, own_type_.cardinality());
    return {std::min(largest, upper), upper, upper};
}

std::size_t FieldIndex::bytes() const {
    return own_type_.getSizeInBytes(false) + other_types_.getSizeInBytes(false) +
           multi_valued_.getSizeInBytes(false) + uncounted_.getSizeInBytes(false);
}

}  // namespace qdrantd::index
