// SPDX-License-Identifier: Apache-2.0
// The internal state of PayloadIndex. It is shared by payload_index.cpp (updates and filters),
// payload_index_values.cpp (facets, ordering and BM25), payload_loader.cpp and value_records.cpp.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string_view>
#include <vector>

#include <qdrantd/index/payload_index.hpp>

#include "index/payload/path_index.hpp"

namespace qdrantd::index {

/// The extracted values of one payload. Invalid JSON counts as a payload without values, because
/// the store validates what it returns and FilterEvaluator reports the point.
struct ExtractedPayload {
    model::PayloadReader reader;
    std::vector<ExtractedPath> paths;

    void read(std::string_view json, const FieldExtractors& fields) {
        const bool readable = reader.read(json);
        static_cast<void>(readable);
        if (paths.size() < fields.size()) paths.resize(fields.size());
        for (std::size_t i = 0; i < fields.size(); ++i)
            fields[i].read(reader, paths[i]);
    }
};

/// A thread reuses its extraction buffers, except after a payload above this size. The buffers take
/// about twelve times the size of the JSON text.
inline constexpr std::size_t kRetainedPayloadBytesMax = std::size_t{1} << 20;

struct PayloadIndex::Impl {
    // The system's shared mutex prefers readers, so overlapping searches would starve the writer. A
    // waiting writer therefore holds a turnstile that readers must pass. Lock order: turnstile,
    // mutex.
    [[nodiscard]] std::shared_lock<std::shared_mutex> read() {
        const std::lock_guard pass(turnstile);
        return std::shared_lock(mutex);
    }
    /// Returns an unlocked lock instead of waiting.
    [[nodiscard]] std::shared_lock<std::shared_mutex> try_read() {
        const std::unique_lock pass(turnstile, std::try_to_lock);
        return pass ? std::shared_lock(mutex, std::try_to_lock)
                    : std::shared_lock<std::shared_mutex>();
    }
    [[nodiscard]] std::unique_lock<std::shared_mutex> write() {
        const std::lock_guard pass(turnstile);
        return std::unique_lock(mutex);
    }

    /// Removes the old payload of a slot and indexes the new one. Without a new payload, the slot
    /// is removed.
    void change(Slot slot, std::optional<std::string_view> old_payload,
                std::optional<std::string_view> new_payload);
    /// Call after changing `paths`. REQUIRES: the write lock is held.
    void refresh_paths();
    /// Returns the extractors of the loading fields. REQUIRES: a lock is held.
    [[nodiscard]] FieldExtractors fields_to_load() const;

    std::mutex turnstile;
    std::shared_mutex mutex;
    // `mutex` guards the members below.
    PathIndexes paths;
    // In the order of `paths`; null if there are none.
    std::shared_ptr<const FieldExtractors> extractors;
    std::shared_ptr<const model::IndexedFields> indexed_fields;  // Only ready fields.
    Roaring universe;  // Slots that were put and not removed.
};

}  // namespace qdrantd::index
