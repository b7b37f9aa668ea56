// SPDX-License-Identifier: Apache-2.0
// What a segment has indexed of one path, and how payloads come in. How to use: read() a payload
// before the lock is taken, then put() or remove() under it. Thread safety: none for a PathIndex;
// FieldExtractors beside everything else. Invariants: where `rows` is, all indexes of the same array
// share it, and `values` and `presence` have its rows in place of slots.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/model/point/payload_reader.hpp>

#include "index/payload/element_rows.hpp"
#include "index/field/presence_index.hpp"
#include "index/field/field_index.hpp"

namespace qdrantd::index {

/// What one payload has at one path: one reading, or one for each object of the array.
struct ExtractedPath {
    std::vector<ExtractedField> all;  // more than count, kept for their memory
    std::size_t count = 0;
    [[nodiscard]] const ExtractedField& at(std::size_t number) const;
};

/// A path as it is read.
struct FieldExtractor {
    model::JsonPath path;
    std::shared_ptr<const FieldIndex> index;
    /// The array whose objects are indexed one by one, and the path from there.
    std::optional<model::JsonPath> array, inner;

    void read(const model::PayloadReader& payload, ExtractedPath& out) const;
};
using FieldExtractors = std::vector<FieldExtractor>;

struct PathIndex {
    model::FieldSchema schema;
    bool ready = false;
    bool is_loading_payloads = false;  // slots that PayloadIndex::Impl::unread names are not in it yet
    std::shared_ptr<FieldIndex> values;
    PresenceIndex presence;
    std::shared_ptr<ElementRows> rows;  // null: of points

    /// Rows for a slot that may have some. False where it has others: its payload was changed, and
    /// whoever did that is about to index it.
    bool reassign_rows(Slot slot, const ExtractedPath& readings) const;
    /// REQUIRES: the rows of the slot were placed for these readings.
    void put(Slot slot, const ExtractedPath& readings);
    /// REQUIRES: the readings that were put.
    void remove(Slot slot, const ExtractedPath& readings);
    /// It lies in files rather than in RAM, apart from bitmaps.
    [[nodiscard]] bool in_files() const;
    [[nodiscard]] bool is_queryable() const { return ready && (!rows || rows->complete()); }
    /// As FieldIndex::points().
    [[nodiscard]] std::uint64_t points(const Roaring& tombstoned) const;
    [[nodiscard]] std::size_t bytes() const;
};

using PathIndexes = std::map<model::JsonPath, PathIndex>;

}  // namespace qdrantd::index
