// SPDX-License-Identifier: Apache-2.0
// The payload indexes of one segment. They find the slots that can satisfy a filter and estimate
// their number. An indexed field gives the same results as evaluating the payloads, for which
// model/filter/filter_eval.hpp is the reference.
//
// How to use: the writer calls put() and remove() as payloads change; readers call candidates().
// Thread safety: all methods are thread-safe. One internal reader-writer lock is never held across
// I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <tuple>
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
    /// If true, `slots` are exactly the matching slots, deleted ones included. If false, they are a
    /// superset, and each must be checked with a FilterEvaluator.
    bool exact = false;
};

/// The estimated number of indexed slots that match a filter.
struct CardinalityEstimate {
    std::uint64_t min = 0;
    std::uint64_t expected = 0;
    std::uint64_t max = 0;
};

/// The fields that a filter refers to, with one entry per condition.
struct FilterFields {
    std::vector<std::pair<model::JsonPath, model::FieldType>> indexed;  // Narrowed by an index.
    std::vector<model::JsonPath> unindexed;  // Evaluated on the payloads.
};

/// The slots to count or to return.
struct SlotSelection {
    Slot end = 0;                  // Selects the slots below this one.
    Roaring deferred;              // Excluded slots, all below `end`.
    std::optional<Roaring> among;  // If set, replaces the two members above.
};

/// A field value as its index stores it.
using FieldValue = std::variant<std::string_view, std::int64_t, bool, double>;

/// The order and the starting point of an iteration over values: ascending from the lower bounds of
/// `from`, or descending from its upper bounds.
struct ValueOrder {
    bool descending = false;
    model::ExactRange from;
};

/// A request for the texts of a field with the best BM25 scores.
struct TextSearchRequest {
    std::string_view text;
    float k = 1.2F, b = 0.75F;
    std::optional<float> above;  // Only scores above this threshold are returned.
    std::size_t limit = 10;
    SlotSelection corpus;    // The slots from which term statistics are computed.
    SlotSelection eligible;  // The slots that may be returned.
    // If set, replaces the statistics of `corpus`.
    const model::TermStatistics* statistics = nullptr;
    // Polled periodically; returning false ends the search. Must not be empty.
    std::function<bool()> should_continue;
};
struct TextHit {
    Slot slot = 0;
    float score = 0;
};

/// Determines which values an index receives from a payload.
struct SavedField {
    model::JsonPath path;
    std::optional<model::JsonPath> nested;
    bool operator<(const SavedField& other) const {
        return std::tie(path, nested) < std::tie(other.path, other.nested);
    }
};
using SlotsByField = std::map<SavedField, Roaring>;

/// The values of all index types except text are saved (value_records.hpp). A text index spends its
/// loading time on tokens and posting lists, so saving the texts would gain little.
enum class LoadedFields { kSaved, kAll };

class PayloadIndex {
  public:
    PayloadIndex();
    ~PayloadIndex();

    /// Creates an empty index on `path`, replacing any existing one. The caller then adds the
    /// existing payloads with put_field(). Errors: kBadInput for an unsupported schema.
    Status add_field(const model::JsonPath& path, const model::FieldSchema& schema);
    void remove_field(const model::JsonPath& path);
    [[nodiscard]] bool has_field(const model::JsonPath& path) const;
    /// Makes the field available to queries. Call it once the build has seen every live slot.
    void mark_ready(const model::JsonPath& path);

    /// Indexes the payload of a new slot in all fields.
    void put(Slot slot, std::string_view payload_json);
    /// Removes `slot`, whose payload was `payload_json`.
    void remove(Slot slot, std::string_view payload_json);
    /// Combines remove() and put() atomically, so that readers never miss a slot that matches both
    /// before and after.
    void replace(Slot slot, std::string_view old_json, std::string_view new_json);
    /// Like put(), but for a single field that is being built. Idempotent.
    void put_field(const model::JsonPath& path, Slot slot, std::string_view payload_json);

    // When a segment is opened, the saved records are loaded first. Each thread that reads the
    // remaining payloads adds them through its own PayloadLoader. Both run concurrently with all
    // other changes.

    /// Declares the existing `slots`, in ascending order. The fields added so far are not queryable
    /// until end_loading(). REQUIRES: nothing has been put yet.
    void begin_loading(std::span<const Slot> slots);
    /// Loads the entries of a record whose slots have not been written since, according to
    /// `last_write`. Returns the number of all its entries, or kFormat.
    Result<std::size_t> load_record(std::string_view record,
                                    const std::function<OpSeq(Slot)>& last_write);
    /// Returns the slots that at least one of the fields still lacks, in ascending order.
    [[nodiscard]] std::vector<Slot> unloaded_slots(LoadedFields fields) const;
    /// REQUIRES: the payload of each of those slots has been loaded, or has changed since.
    void end_loading(LoadedFields fields = LoadedFields::kAll);
    /// Returns all ready fields whose values are saved, each with the slots that it has indexed
    /// from payloads since the previous call.
    [[nodiscard]] SlotsByField take_unsaved();
    [[nodiscard]] bool is_loading(const model::JsonPath& path) const;
    /// Whether the filter refers to a field that is still loading.
    [[nodiscard]] bool is_loading(const model::Filter& filter) const;

    /// Returns the candidates for the part of the filter that the ready fields can serve. Returns
    /// nullopt if they cannot narrow it at all, or once `deadline` has passed. `id_to_slot`
    /// resolves has_id conditions and returns kNoSlot for an unknown id.
    [[nodiscard]] std::optional<Candidates> candidates(
        const model::Filter& filter, const std::function<Slot(const model::PointId&)>& id_to_slot,
        const Deadline& deadline = Deadline::never()) const;
    /// Estimates the matches among `total` live slots. An unindexed condition counts as (0,
    /// total/2, total). Here and in fields_of(), the result is meaningless once `deadline` has
    /// passed.
    [[nodiscard]] CardinalityEstimate estimate(const model::Filter& filter, std::uint64_t total,
                                               const Deadline& deadline = Deadline::never()) const;
    /// Like estimate(), but returns nullopt rather than wait for a writer or scan many values.
    [[nodiscard]] std::optional<CardinalityEstimate> try_estimate(const model::Filter& filter,
                                                                  std::uint64_t total) const;

    /// Reports which conditions use an index, for query profiling. As expensive as candidates().
    [[nodiscard]] FilterFields fields_of(const model::Filter& filter,
                                         const Deadline& deadline = Deadline::never()) const;

    // The following methods block writers while they run.

    /// Visits each value of the field, in any order, with the number of `counted` slots that have
    /// it, until `visit` returns false. Returns false if the field has no ready index that supports
    /// facets.
    [[nodiscard]] bool count_values(
        const model::JsonPath& path, const SlotSelection& counted,
        const std::function<bool(const FieldValue&, std::uint64_t)>& visit) const;
    /// Visits each distinct value of the field in order, with all slots that have it, until `visit`
    /// returns false. Returns false if the field has no ready index that supports ordering.
    [[nodiscard]] bool values_in_order(
        const model::JsonPath& path, const ValueOrder& order,
        const std::function<bool(const FieldValue&, std::span<const Slot>)>& visit) const;
    /// Returns the slots below `end` in their preferred storage order: grouped by tenant
    /// (FieldSchema::is_tenant) and sorted by the principal field. The result is empty if no ready
    /// index is a tenant or principal index.
    [[nodiscard]] std::vector<Slot> storage_order(Slot end) const;
    /// Returns the best hits first. Errors: kBadInput if the field has no text index with scoring.
    [[nodiscard]] Result<std::vector<TextHit>> rank_texts(const model::JsonPath& path,
                                                          const TextSearchRequest& request) const;
    /// Returns the statistics of `request.corpus` for the terms of `request.text`. Errors: as for
    /// rank_texts().
    [[nodiscard]] Result<model::TermStatistics> text_statistics(
        const model::JsonPath& path, const TextSearchRequest& request) const;
    /// Returns the fields whose index affects the meaning of conditions, for a FilterEvaluator.
    /// Returns null if there are none.
    [[nodiscard]] std::shared_ptr<const model::IndexedFields> indexed_fields() const;

    /// Counts, per path, the slots outside `tombstoned` that have at least one indexed value.
    [[nodiscard]] std::map<model::JsonPath, std::uint64_t> points_indexed(
        const Roaring& tombstoned = {}) const;
    [[nodiscard]] std::size_t bytes() const;
    /// The memory of one field. Memory that several fields share is attributed to the first.
    struct FieldBytes {
        std::uint64_t all = 0;
        bool in_files = false;  // Whether the kernel may page it out (FileBackedHeap).
    };
    [[nodiscard]] std::map<model::JsonPath, FieldBytes> bytes_by_field() const;

  private:
    friend class PayloadLoader;
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// Adds the payloads of a newly opened segment to the loading fields, in batches.
/// Thread safety: none. Ownership: borrows the index.
class PayloadLoader {
  public:
    explicit PayloadLoader(PayloadIndex& index);
    ~PayloadLoader();
    /// Adds the payload that the slot had at begin_loading(). It becomes visible by the next
    /// flush() at the latest, and is ignored if the slot has changed by then.
    void put(Slot slot, std::string_view payload_json);
    void flush();

  private:
    struct Batch;
    PayloadIndex::Impl& index_;
    std::unique_ptr<Batch> batch_;
};

}  // namespace qdrantd::index
