// SPDX-License-Identifier: Apache-2.0
// The payload field indexes of one segment: which slots can satisfy a filter, and about how many.
// An indexed field gives the same answers as reading the payloads (model/filter_eval.hpp is the
// reference). How to use: the writer calls put()/remove() as payloads change; readers call
// candidates(). Thread safety: all methods (one internal reader-writer lock, never held across
// I/O).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <roaring/roaring.hh>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/filter/indexed_fields.hpp>
#include <qdrantd/model/query/term_statistics.hpp>

namespace qdrantd::index {

/// Slots that may match a filter.
struct Candidates {
    Roaring slots;
    /// True: exactly the matching slots (dead ones included). False: a superset; check each with a
    /// FilterEvaluator.
    bool exact = false;
};

/// Number of matching slots among the ones indexed (spec search.md §7.2).
struct CardinalityEstimate {
    std::uint64_t min = 0;
    std::uint64_t expected = 0;
    std::uint64_t max = 0;
};

/// The fields that a filter asks about, each once for each condition.
struct FilterFields {
    std::vector<std::pair<model::JsonPath, model::FieldType>> indexed;  // an index narrows them
    std::vector<model::JsonPath> unindexed;                             // payloads tell them
};

/// Which slots are counted, or wanted.
struct SlotSelection {
    Slot end = 0;                  // those below
    Roaring deferred;                // apart from these, which are below, too
    std::optional<Roaring> among;  // these alone; the others mean nothing then
};

/// A value of a field as its index knows it.
using FieldValue = std::variant<std::string_view, std::int64_t, bool, double>;

/// In which order values are wanted, and from where on: upwards from the lower bounds of `from`, or
/// downwards from the upper ones.
struct ValueOrder {
    bool descending = false;
    model::ExactRange from;
};

/// Asks for the best texts of a field by BM25 (spec new-in-1.20.md §3).
struct TextSearchRequest {
    std::string_view text;
    float k = 1.2F, b = 0.75F;
    std::optional<float> above;  // scores above it alone
    std::size_t limit = 10;
    SlotSelection corpus;  // the statistics are of these
    SlotSelection wanted;
    const model::TermStatistics* statistics = nullptr;  // replace those of `corpus` if given
    std::function<bool()> should_continue;  // asked now and then; false ends the search. Never null
};
struct TextHit {
    Slot slot = 0;
    float score = 0;
};

class PayloadIndex {
  public:
    PayloadIndex();
    ~PayloadIndex();

    /// Starts an empty index of `path`; the caller then put()s existing payloads with put_field.
    /// Replaces an index of another schema. kBadInput for a schema that cannot be served.
    Status add_field(const model::JsonPath& path, const model::FieldSchema& schema);
    void remove_field(const model::JsonPath& path);
    [[nodiscard]] bool has_field(const model::JsonPath& path) const;
    /// A field answers no query before this: its building has seen every live slot.
    void mark_ready(const model::JsonPath& path);

    /// Indexes the payload of a new slot in all fields.
    void put(Slot slot, std::string_view payload_json);
    /// Forgets `slot`, whose payload was `payload_json`.
    void remove(Slot slot, std::string_view payload_json);
    /// As remove(old) and put(now), in one step for readers: a slot that matches before and after
    /// is never missed.
    void replace(Slot slot, std::string_view old_json, std::string_view new_json);
    /// As put, for one field that is being built. Idempotent.
    void put_field(const model::JsonPath& path, Slot slot, std::string_view payload_json);

    // What was there when a segment was opened comes in by a PayloadLoader for each thread that
    // reads payloads, beside all other changes.

    /// `slots` are there, ascending. Fields that were added until now lack their payloads and
    /// answer no query before end_loading(). REQUIRES: nothing was put yet.
    void begin_loading(std::span<const Slot> slots);
    /// REQUIRES: all payloads were loaded, or their slots changed since. One call.
    void end_loading();
    [[nodiscard]] bool is_loading(const model::JsonPath& path) const;
    /// Does the filter ask about a field that is loading?
    [[nodiscard]] bool is_loading(const model::Filter& filter) const;

    /// A set for the part of the filter that the ready fields can serve; nullopt when they cannot
    /// narrow it at all, or once `deadline` has passed. `id_to_slot` resolves has_id conditions
    /// (kNoSlot when unknown).
    [[nodiscard]] std::optional<Candidates> candidates(
        const model::Filter& filter, const std::function<Slot(const model::PointId&)>& id_to_slot,
        const Deadline& deadline = Deadline::never()) const;
    /// Estimate for `filter` over `total` live slots; unindexed conditions count as (0, total/2,
    /// total). The result means nothing once `deadline` has passed, as for fields_of().
    [[nodiscard]] CardinalityEstimate estimate(const model::Filter& filter, std::uint64_t total,
                                               const Deadline& deadline = Deadline::never()) const;
    /// The same; nothing where it would have to wait for a writer, or to look at many values.
    [[nodiscard]] std::optional<CardinalityEstimate> try_estimate(const model::Filter& filter,
                                                                      std::uint64_t total) const;

    /// For who wants to know why a filter costs what it costs; takes as long as candidates().
    [[nodiscard]] FilterFields fields_of(const model::Filter& filter,
                                         const Deadline& deadline = Deadline::never()) const;

    // Writers wait while the following work.

    /// Shows each value of the field, in any order, with how many of the counted slots have it,
    /// while `visit` answers true. False where no ready index of the field can (spec data.md §3.6).
    [[nodiscard]] bool count_values(
        const model::JsonPath& path, const SlotSelection& counted,
        const std::function<bool(const FieldValue&, std::uint64_t)>& visit) const;
    /// Shows the values of the field in order, each once with all slots that have it, while `visit`
    /// answers true. False where no ready index of the field can (spec data.md §3.5).
    [[nodiscard]] bool values_in_order(
        const model::JsonPath& path, const ValueOrder& order,
        const std::function<bool(const FieldValue&, std::span<const Slot>)>& visit) const;
    /// Slots below `end` in the order in which they are best stored: those of one tenant together
    /// (FieldSchema::is_tenant), in the order of the principal field. Empty where no ready index is
    /// either.
    [[nodiscard]] std::vector<Slot> storage_order(Slot end) const;
    /// Best first. Errors: kBadInput where the field has no index that scores.
    [[nodiscard]] Result<std::vector<TextHit>> rank_texts(const model::JsonPath& path,
                                                          const TextSearchRequest& question) const;
    /// The statistics of `question.corpus` for the words of `question.text`. Errors: as above.
    [[nodiscard]] Result<model::TermStatistics> text_statistics(const model::JsonPath& path,
                                                                const TextSearchRequest& question) const;
    /// Fields whose index says what conditions on them mean, for a FilterEvaluator; null: none.
    [[nodiscard]] std::shared_ptr<const model::IndexedFields> indexed_fields() const;

    /// Slots outside `tombstoned` with at least one indexed value, by path.
    [[nodiscard]] std::map<model::JsonPath, std::uint64_t> points_indexed(
        const Roaring& tombstoned = {}) const;
    [[nodiscard]] std::size_t bytes() const;
    /// Those of a field; what several share counts for the first of them.
    struct FieldBytes {
        std::uint64_t all = 0;
        bool in_files = false;  // in memory that the system may write out (FileBackedHeap)
    };
    [[nodiscard]] std::map<model::JsonPath, FieldBytes> bytes_by_field() const;

  private:
    friend class PayloadLoader;
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// Puts the payloads of an opening into the fields that load, some at a time. Thread safety: one
/// thread. Ownership: borrows the index.
class PayloadLoader {
  public:
    explicit PayloadLoader(PayloadIndex& index);
    ~PayloadLoader();
    /// The payload of the slot as it was at begin_loading(). Shown by the next flush() at the
    /// latest; does nothing where the slot was changed before that.
    void put(Slot slot, std::string_view payload_json);
    void flush();

  private:
    struct Batch;
    PayloadIndex::Impl& index_;
    std::unique_ptr<Batch> batch_;
};

}  // namespace qdrantd::index
