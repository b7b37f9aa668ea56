// SPDX-License-Identifier: Apache-2.0
// The base class of the value indexes of one field. An index gives the same results as evaluating
// the payloads. It also tracks which slots have values of other types; if those could match, the
// result is a pair of bounds (MatchBounds).
//
// How to use: read() the values of a payload, then put() or remove() them. Query clauses with
// find() and estimate().
// Thread safety: const methods may be called concurrently, and read() concurrently with any method.
// Ownership: the index copies the strings that it stores.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include <roaring/roaring.hh>

#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/model/point/payload_reader.hpp>

#include "index/payload/match_bounds.hpp"
#include "index/postings/bulk_load.hpp"
#include "index/postings/slot_list.hpp"
#include "index/text/text_document.hpp"

namespace qdrantd::index {

class TextIndex;

using FieldClause = decltype(model::FieldCondition::clause);

/// Returns the clause's match if it is of the given kind, and otherwise null.
template <typename Kind>
const Kind* match_of(const FieldClause& clause) {
    return std::get_if<Kind>(std::get_if<model::Match>(&clause));
}

/// The values that a `value`, `any` or `except` match lists.
template <typename Value>
struct ValueList {
    std::span<const Value> values;
    bool is_except = false;

    /// Returns nullopt for other clauses, and for values of another type.
    static std::optional<ValueList> of(const FieldClause& clause) {
        if (const auto* one = match_of<model::MatchValue>(clause)) {
            const auto* value = std::get_if<Value>(&one->value);
            return value ? std::optional(ValueList{{value, 1}}) : std::nullopt;
        }
        const auto* any = match_of<model::MatchAny>(clause);
        const auto* except = match_of<model::MatchExcept>(clause);
        if (any == nullptr && except == nullptr) return std::nullopt;
        const auto* list = std::get_if<std::vector<Value>>(any ? &any->values : &except->values);
        return list ? std::optional(ValueList{*list, except != nullptr}) : std::nullopt;
    }
};

/// The values that a payload, or one array element, has for one index. Reused to avoid allocations.
struct ExtractedField {
    model::PathValues values;
    TextDocument text;  // Used by text indexes only.
};

/// Receives the values of a field, each with the slots that have it. Returns false to stop.
using ValueSink = std::function<bool(const FieldValue& value, const SlotList& slots)>;

class FieldIndex {
  public:
    /// Errors: kBadInput for a text index with an unknown language.
    static Result<std::shared_ptr<FieldIndex>> make(const model::FieldSchema& schema);
    virtual ~FieldIndex() = default;

    /// Derives whatever else the index needs from `extracted.values`, such as the tokens of a text.
    virtual void read(ExtractedField& extracted) const { extracted.text.words.clear(); }
    void put(Slot slot, const ExtractedField& extracted);
    /// REQUIRES: `extracted` equals what was put.
    void remove(Slot slot, const ExtractedField& extracted);

    /// Starts buffering changes. The index must not be queried until all results of
    /// take_bulk_loads() have been applied.
    virtual void begin_bulk_load() {}
    [[nodiscard]] virtual BulkLoads take_bulk_loads() { return {}; }

    /// The result is never open. REQUIRES: the clause is not one that PresenceIndex serves.
    [[nodiscard]] virtual MatchBounds find(const FieldClause& clause) const = 0;
    /// Cheaper than find() if the sizes of the posting lists suffice.
    [[nodiscard]] virtual CardinalityEstimate estimate(const FieldClause& clause) const;
    /// The number of entries that find() reads for a range of sorted values, or else 0.
    [[nodiscard]] virtual std::uint64_t range_entries(const FieldClause& /*clause*/) const {
        return 0;
    }

    /// Visits the values in any order. Returns false if the index cannot enumerate them.
    [[nodiscard]] virtual bool each_value(const ValueSink& /*sink*/) const { return false; }
    /// Returns false if the values have no order.
    [[nodiscard]] virtual bool each_in_order(const ValueOrder& /*order*/,
                                             const ValueSink& /*sink*/) const {
        return false;
    }
    /// Returns this index if it is a text index, and null otherwise.
    [[nodiscard]] virtual const TextIndex* text() const { return nullptr; }

    /// The slots with at least one value that counts as indexed.
    [[nodiscard]] Roaring counted() const { return own_type_ - uncounted_; }
    /// The number of counted() slots outside `tombstoned`.
    [[nodiscard]] std::uint64_t points(const Roaring& tombstoned) const {
        return own_type_.cardinality() - uncounted_.cardinality() -
               own_type_.and_cardinality(tombstoned) + uncounted_.and_cardinality(tombstoned);
    }
    [[nodiscard]] virtual std::size_t bytes() const;

  protected:
    /// Whether the value has this index's own type.
    [[nodiscard]] virtual bool accepts_type(const model::ValueView& value) const = 0;
    /// Whether a value of the index's own type makes its slot count as indexed.
    [[nodiscard]] virtual bool counts_as_indexed(const model::ValueView& /*value*/) const {
        return true;
    }
    virtual void add(Slot slot, const model::ValueView& value) = 0;
    virtual void erase(Slot slot, const model::ValueView& value) = 0;
    /// A text index receives all strings of a slot as one document.
    virtual void add_text(Slot /*slot*/, const TextDocument& /*text*/) {}
    virtual void erase_text(Slot /*slot*/, const TextDocument& /*text*/) {}

    /// The result for a clause whose operands do not have the index's own type.
    [[nodiscard]] MatchBounds find_other_types(const FieldClause& clause) const;
    /// The result for a clause that any value may satisfy.
    [[nodiscard]] MatchBounds any_value_may_match() const {
        return MatchBounds::between({}, own_type_ | other_types_);
    }
    /// The result for an index that does not store strings as they were written.
    [[nodiscard]] MatchBounds find_by_original_text(const FieldClause& clause) const;
    /// Here and below, `postings_of(value)` returns a posting list, or null if there is none.
    template <typename Value, typename PostingsOf>
    [[nodiscard]] MatchBounds find_listed(const ValueList<Value>& list,
                                          const PostingsOf& postings_of) const {
        SlotUnionBuilder builder;
        for (const auto& value : list.values) {
            if (const auto* slots = postings_of(value)) builder.add(*slots);
        }
        return list.is_except ? except_values(builder.build())
                              : MatchBounds::exactly(builder.build());
    }
    /// The cost of a range with `pairs` pairs of value and slot. If each slot has one value, a
    /// range that covers most of them is found from the values outside it.
    [[nodiscard]] std::uint64_t entries_to_read(std::uint64_t pairs) const {
        return has_multi_valued() ? pairs : std::min(pairs, own_type_.cardinality() - pairs);
    }
    /// Finds the slots with a value in the range. `lists` are SortedPostings that together hold all
    /// values of the own type.
    template <typename Bounds, typename... Lists>
    [[nodiscard]] MatchBounds find_range(const Bounds& range, const Lists&... lists) const {
        const auto pairs = (lists.count(range) + ...);
        const auto entries = entries_to_read(pairs);
        SlotUnionBuilder builder(entries, own_type_.maximum());
        if (entries == pairs) {
            (lists.gather(range, builder), ...);
            return MatchBounds::exactly(builder.build());
        }
        (lists.gather_outside(range, builder), ...);
        return MatchBounds::exactly(own_type_ - builder.build());
    }
    /// Estimates the slots that have one of the values, assuming that few have several.
    template <typename Values, typename PostingsOf>
    [[nodiscard]] CardinalityEstimate estimate_any(const Values& values,
                                                   const PostingsOf& postings_of) const {
        std::uint64_t largest = 0;
        std::uint64_t sum = 0;
        for (const auto& value : values) {
            const auto* slots = postings_of(value);
            if (slots == nullptr) continue;
            largest = std::max<std::uint64_t>(largest, slots->size());
            sum += slots->size();
        }
        return estimate_from_counts(largest, sum);
    }
    /// Estimates the slots of a range that contains `pairs` pairs of value and slot.
    [[nodiscard]] CardinalityEstimate estimate_range(std::uint64_t pairs) const {
        return estimate_from_counts(has_multi_valued() ? 0 : pairs, pairs);
    }
    [[nodiscard]] bool has_multi_valued() const { return !multi_valued_.isEmpty(); }
    [[nodiscard]] const Roaring& own_type_slots() const { return own_type_; }

  private:
    /// The result for an `except` list, given the slots that have one of its values.
    [[nodiscard]] MatchBounds except_values(const Roaring& in_list) const;
    [[nodiscard]] CardinalityEstimate estimate_from_counts(std::uint64_t largest,
                                                           std::uint64_t sum) const;

    Roaring own_type_;      // Slots with a value of this index's own type.
    Roaring other_types_;   // Slots with a non-null value of another type.
    Roaring multi_valued_;  // Slots with more than one value of the own type.
    Roaring uncounted_;     // Slots of own_type_ in which no value counts as indexed.
};

}  // namespace qdrantd::index
