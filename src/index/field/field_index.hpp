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

#include <cstddef>
#include <memory>
#include <span>

#include <roaring/roaring.hh>

#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/model/point/payload_reader.hpp>

#include "index/geo/geo_area.hpp"
#include "index/payload/match_bounds.hpp"
#include "index/postings/bulk_load.hpp"
#include "index/postings/slot_list.hpp"
#include "index/text/text_document.hpp"

namespace qdrantd::index {

class TextIndex;

/// Converts match bounds over `total` slots into a cardinality estimate.
CardinalityEstimate estimate_of(const MatchBounds& bounds, std::uint64_t total);

/// The values that a payload, or one array element, has for one index. Reused to avoid allocations.
struct ExtractedField {
    model::PathValues values;
    TextDocument text;  // Used by text indexes only.
};

/// Receives the values of a field one by one, each with the slots that have it.
class ValueSink {
  public:
    virtual ~ValueSink() = default;
    /// Returns false to stop the iteration.
    virtual bool take(const FieldValue& value, const SlotList& slots) = 0;
    virtual bool take(const FieldValue& value, const Roaring& slots) = 0;
};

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

    [[nodiscard]] virtual MatchBounds find(const model::Match& match) const = 0;
    [[nodiscard]] virtual MatchBounds find(const model::Range& range) const;
    [[nodiscard]] virtual MatchBounds find(const model::ExactRange& range) const;
    [[nodiscard]] virtual MatchBounds find(const model::DatetimeRange& range) const;
    [[nodiscard]] virtual MatchBounds find(const GeoArea& area) const;
    /// Cheaper than find() if the sizes of the posting lists suffice.
    [[nodiscard]] virtual CardinalityEstimate estimate(const model::Match& match) const;
    [[nodiscard]] virtual CardinalityEstimate estimate(const model::Range& range) const;
    [[nodiscard]] virtual CardinalityEstimate estimate(const model::ExactRange& range) const;
    [[nodiscard]] virtual CardinalityEstimate estimate(const model::DatetimeRange& range) const;
    [[nodiscard]] virtual CardinalityEstimate estimate(const GeoArea& area) const;

    /// Visits the values in any order. Returns false if the index cannot enumerate them.
    [[nodiscard]] virtual bool each_value(ValueSink& /*sink*/) const { return false; }
    /// Returns false if the values have no order.
    [[nodiscard]] virtual bool each_in_order(const ValueOrder& /*order*/,
                                             ValueSink& /*sink*/) const {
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

    /// The result for a clause that only values of other types can satisfy.
    [[nodiscard]] MatchBounds other_types_may_match() const {
        return MatchBounds::between({}, other_types_);
    }
    /// The result for a clause that any value may satisfy.
    [[nodiscard]] MatchBounds any_value_may_match() const {
        return MatchBounds::between({}, own_type_ | other_types_);
    }
    /// The result for an index that does not store strings as they were written.
    [[nodiscard]] MatchBounds find_by_original_text(const model::Match& match) const;
    /// The result for an `except` list without values of the index's own type.
    [[nodiscard]] MatchBounds except_no_own_values() const {
        return MatchBounds::between(own_type_, own_type_ | other_types_);
    }
    /// The result for an `except` list, given the slots that have one of its values.
    [[nodiscard]] MatchBounds except_values(const Roaring& in_list) const;
    /// Estimates a union of posting lists that rarely overlap from their largest and total size.
    [[nodiscard]] CardinalityEstimate estimate_from_counts(std::uint64_t largest,
                                                           std::uint64_t sum) const;
    [[nodiscard]] bool has_multi_valued() const { return !multi_valued_.isEmpty(); }
    [[nodiscard]] const Roaring& own_type_slots() const { return own_type_; }

  private:
    template <typename Clause>
    [[nodiscard]] CardinalityEstimate estimate_by_finding(const Clause& clause) const {
        return estimate_of(find(clause), own_type_.cardinality() + other_types_.cardinality());
    }

    Roaring own_type_;      // Slots with a value of this index's own type.
    Roaring other_types_;   // Slots with a non-null value of another type.
    Roaring multi_valued_;  // Slots with more than one value of the own type.
    Roaring uncounted_;     // Slots of own_type_ in which no value counts as indexed.
};

}  // namespace qdrantd::index
