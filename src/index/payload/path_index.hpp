// SPDX-License-Identifier: Apache-2.0
// The index that a segment has on one payload path, and the extraction of its values.
// How to use: read() a payload before taking the lock, then put() or remove() under the lock.
// Thread safety: none for PathIndex. A FieldExtractor may run concurrently with anything.
// Invariants: if `rows` is set, all indexes on the same array share it, and `values` and `presence`
// store its rows instead of slots.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/index/slot_bits.hpp>
#include <qdrantd/model/point/payload_reader.hpp>

#include "index/field/field_index.hpp"
#include "index/field/presence_index.hpp"
#include "index/payload/element_rows.hpp"

namespace qdrantd::index {

/// The values of one payload at one path: one entry, or one for each object of a nested array.
struct ExtractedPath {
    std::vector<ExtractedField> all;  // Entries beyond `count` are kept for reuse.
    std::size_t count = 0;
    [[nodiscard]] const ExtractedField& at(std::size_t number) const;
};

/// Extracts the values of one path from payloads.
struct FieldExtractor {
    model::JsonPath path;
    std::shared_ptr<const FieldIndex> index;  // If null, texts are not tokenized.
    /// The array whose objects are indexed individually, and the path within each object.
    std::optional<model::JsonPath> array, inner;

    void read(const model::PayloadReader& payload, ExtractedPath& out) const;
};
using FieldExtractors = std::vector<FieldExtractor>;

struct PathIndex {
    enum class Source { kPayload, kRecord };

    model::FieldSchema schema;
    bool ready = false;
    bool is_loading_payloads = false;
    SlotBits unloaded;  // The slots that are still missing while the index loads.
    Roaring unsaved;    // See PayloadIndex::take_unsaved().
    std::shared_ptr<FieldIndex> values;
    PresenceIndex presence;
    std::shared_ptr<ElementRows> rows;  // Null if whole points are indexed.

    /// Assigns rows to the slot unless it has some. Returns false if it has a different number,
    /// which means that its payload has changed and the writer is about to index it.
    bool reassign_rows(Slot slot, const ExtractedPath& extracted) const;
    /// REQUIRES: the slot's rows have been assigned for `extracted`.
    void put(Slot slot, const ExtractedPath& extracted, Source source = Source::kPayload);
    /// REQUIRES: `extracted` equals what was put, unless the slot is unloaded.
    void remove(Slot slot, const ExtractedPath& extracted);
    /// Puts a slot that is unloaded, and ignores any other.
    void load(Slot slot, const ExtractedPath& extracted, Source source);
    [[nodiscard]] bool is_unloaded(Slot slot) const {
        return slot / 64 < unloaded.size() && ((unloaded[slot / 64] >> (slot % 64)) & 1) != 0;
    }
    void mark_loaded(Slot slot) {
        if (is_unloaded(slot)) unloaded[slot / 64] ^= std::uint64_t{1} << (slot % 64);
    }
    /// See LoadedFields.
    [[nodiscard]] bool is_saved() const { return schema.type != model::FieldType::kText; }
    [[nodiscard]] bool is_loading(LoadedFields fields) const {
        return is_loading_payloads && (fields == LoadedFields::kAll || is_saved());
    }
    /// Whether the index, apart from its bitmaps, is backed by files rather than anonymous memory.
    [[nodiscard]] bool in_files() const;
    [[nodiscard]] bool is_queryable() const { return ready && (!rows || rows->complete()); }
    /// See FieldIndex::points().
    [[nodiscard]] std::uint64_t points(const Roaring& tombstoned) const;
    [[nodiscard]] std::size_t bytes() const;
};

using PathIndexes = std::map<model::JsonPath, PathIndex>;

/// Returns null if the path has no index that can be queried.
inline const PathIndex* queryable_index(const PathIndexes& indexes, const model::JsonPath& path) {
    const auto found = indexes.find(path);
    return found != indexes.end() && found->second.is_queryable() ? &found->second : nullptr;
}

}  // namespace qdrantd::index
