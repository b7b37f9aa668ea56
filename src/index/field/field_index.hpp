// SPDX-License-Identifier: Apache-2.0
// The index of one field by its values. Its answers are those of reading the payloads; where values
// of other types than its own are in play it says which slots have some, and the answer is a span.
// How to use: read() what a payload has, then put/remove it; find() and estimate() for clauses.
// Thread safety: none; concurrent const calls are fine, and read() beside all others. Ownership:
// copies the strings it keeps.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include <roaring/roaring.hh>

#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/model/point/payload_reader.hpp>

#include "index/postings/bulk_load.hpp"
#include "index/geo/geo_area.hpp"
#include "index/postings/slot_list.hpp"
#include "index/payload/match_bounds.hpp"
#include "index/text/text_document.hpp"

namespace qdrantd::index {

class TextIndex;

/// The numbers of a span over `total` slots.
CardinalityEstimate estimate_of(const MatchBounds& span, std::uint64_t total);

/// What a payload, or one element of its array, has for one index. Kept for its memory.
struct ExtractedField {
    model::PathValues values;
    TextDocument text;  // of a text index
};

/// Takes the values of a field one by one, each with the slots that have it.
class ValueSink {
  public:
    virtual ~ValueSink() = default;
    /// False when no more are wanted.
    virtual bool take(const FieldValue& value, const SlotList& slots) = 0;
    virtual bool take(const FieldValue& value, const Roaring& slots) = 0;
};

class FieldIndex {
  public:
    /// Errors: kBadInput for a text index of a language that is not known.
    static Result<std::shared_ptr<FieldIndex>> make(const model::FieldSchema& schema);
    virtual ~FieldIndex() = default;

    /// Completes a reading whose values are there.
    virtual void read(ExtractedField& reading) const { reading.text.words.clear(); }
    void put(Slot slot, const ExtractedField& reading);
    /// REQUIRES: the reading that was put.
    void remove(Slot slot, const ExtractedField& reading);

    /// Much comes now, and nobody asks before all of take_bulk_loads() is settled.
    virtual void begin_bulk_load() {}
    [[nodiscard]] virtual BulkLoads take_bulk_loads() { return {}; }

    [[nodiscard]] virtual MatchBounds find(const model::Match& match) const = 0;
    [[nodiscard]] virtual MatchBounds find(const model::Range& range) const;
    [[nodiscard]] virtual MatchBounds find(const model::ExactRange& range) const;
    [[nodiscard]] virtual MatchBounds find(const model::DatetimeRange& range) const;
    [[nodiscard]] virtual MatchBounds find(const GeoArea& area) const;
    /// Cheaper than find() where the values' own counts tell.
    [[nodiscard]] virtual CardinalityEstimate estimate(const model::Match& match) const;
    [[nodiscard]] virtual CardinalityEstimate estimate(const model::Range& range) const;
    [[nodiscard]] virtual CardinalityEstimate estimate(const model::ExactRange& range) const;
    [[nodiscard]] virtual CardinalityEstimate estimate(const model::DatetimeRange& range) const;
    [[nodiscard]] virtual CardinalityEstimate estimate(const GeoArea& area) const;

    /// In any order. False where it does not keep values that can be told apart.
    [[nodiscard]] virtual bool each_value(ValueSink& /*sink*/) const { return false; }
    /// False where its values have no order.
    [[nodiscard]] virtual bool each_in_order(const ValueOrder& /*order*/,
                                             ValueSink& /*sink*/) const {
        return false;
    }
    /// Itself where it is one.
    [[nodiscard]] virtual const TextIndex* text() const { return nullptr; }

    /// Slots with at least one value that counts as indexed (spec data.md §4.2).
    [[nodiscard]] Roaring counted() const { return own_type_ - uncounted_; }
    /// Their number outside `tombstoned`.
    [[nodiscard]] std::uint64_t points(const Roaring& tombstoned) const {
        return own_type_.cardinality() - uncounted_.cardinality() - own_type_.and_cardinality(tombstoned) +
               uncounted_.and_cardinality(tombstoned);
    }
    [[nodiscard]] virtual std::size_t bytes() const;

  protected:
    /// Is the value of the type of this index?
    [[nodiscard]] virtual bool accepts_type(const model::ValueView& value) const = 0;
    /// Does a value of the own type make its slot count as indexed?
    [[nodiscard]] virtual bool counts_as_indexed(const model::ValueView& /*value*/) const { return true; }
    virtual void add(Slot slot, const model::ValueView& value) = 0;
    virtual void erase(Slot slot, const model::ValueView& value) = 0;
    /// Of a text index: all strings together.
    virtual void add_text(Slot /*slot*/, const TextDocument& /*text*/) {}
    virtual void erase_text(Slot /*slot*/, const TextDocument& /*text*/) {}

    /// The answer to a clause that no value of the own type satisfies, but another may.
    [[nodiscard]] MatchBounds other_types_may_match() const { return MatchBounds::between({}, other_types_); }
    /// The same where any value of the own type may satisfy it, too.
    [[nodiscard]] MatchBounds any_value_may_match() const { return MatchBounds::between({}, own_type_ | other_types_); }
    /// The answer of an index that does not keep its strings as they were written.
    [[nodiscard]] MatchBounds find_by_original_text(const model::Match& match) const;
    /// The answer to an `except` list that holds no value of the own type.
    [[nodiscard]] MatchBounds except_no_own_values() const { return MatchBounds::between(own_type_, own_type_ | other_types_); }
    /// The answer to an `except` list, given the slots that have one of its values.
    [[nodiscard]] MatchBounds except_values(const Roaring& in_list) const;
    /// The estimate for lists of values that few slots share: of the largest and the sum of all.
    [[nodiscard]] CardinalityEstimate estimate_from_counts(std::uint64_t largest,
                                                     std::uint64_t sum) const;
    [[nodiscard]] bool has_multi_valued() const { return !multi_valued_.isEmpty(); }
    [[nodiscard]] const Roaring& own() const { return own_type_; }

  private:
    template <typename Clause>
    [[nodiscard]] CardinalityEstimate estimate_by_finding(const Clause& clause) const {
        return estimate_of(find(clause), own_type_.cardinality() + other_types_.cardinality());
    }

    Roaring own_type_;        // slots with a value of the type of this index
    Roaring other_types_;     // slots with a value of another type, null aside
    Roaring multi_valued_;    // slots with more than one value of the own type
    Roaring uncounted_;  // slots of own_type_ where no value counts as indexed
};

}  // namespace qdrantd::index
