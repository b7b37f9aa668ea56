// SPDX-License-Identifier: Apache-2.0
// The inside of the payload indexes of a segment, shared by the sources that implement them:
// changes and filters (payload_index.cpp), values and texts (payload_index_values.cpp).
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

/// A payload as one thread reads it. Bytes that are no JSON count as a payload without values; the
/// store checks what it gives out, and FilterEvaluator reports the point.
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

/// Room that a thread keeps for the next payloads, but not for what a huge one takes, some twelve
/// times its text.
inline constexpr std::size_t kRetainedPayloadBytesMax = std::size_t{1} << 20;

struct PayloadIndex::Impl {
    // Searches that overlap would keep the writer waiting for ever: the system's lock prefers
    // readers. Who waits to write holds the turnstile that readers pass. Order: turnstile, mutex.
    [[nodiscard]] std::shared_lock<std::shared_mutex> read() {
        const std::lock_guard pass(turnstile);
        return std::shared_lock(mutex);
    }
    /// Not held where it would have to wait.
    [[nodiscard]] std::shared_lock<std::shared_mutex> try_read() {
        const std::unique_lock pass(turnstile, std::try_to_lock);
        return pass ? std::shared_lock(mutex, std::try_to_lock)
                    : std::shared_lock<std::shared_mutex>();
    }
    [[nodiscard]] std::unique_lock<std::shared_mutex> write() {
        const std::lock_guard pass(turnstile);
        return std::unique_lock(mutex);
    }

    /// Forgets what the slot had and indexes what it has now. Nothing now: it is gone.
    void change(Slot slot, std::optional<std::string_view> old,
                std::optional<std::string_view> now);
    /// After `paths` were changed. REQUIRES: the lock to write.
    void refresh_paths();
    /// What payloads of an opening are read for. REQUIRES: a lock, as for the next two.
    [[nodiscard]] FieldExtractors fields_to_load() const;
    [[nodiscard]] bool is_unloaded(Slot slot) const { return slot < unloaded.size() && unloaded[slot]; }
    /// Null where the path has no index that answers.
    [[nodiscard]] const PathIndex* ready(const model::JsonPath& path) const {
        const auto found = paths.find(path);
        return found != paths.end() && found->second.is_queryable() ? &found->second : nullptr;
    }

    std::mutex turnstile;
    std::shared_mutex mutex;
    // Guarded by mutex:
    PathIndexes paths;
    std::shared_ptr<const FieldExtractors> extractors;  // for `paths`, in their order; null: none
    std::shared_ptr<const model::IndexedFields> indexed_fields;  // ready ones
    Roaring universe;          // slots that were put and not removed
    std::vector<bool> unloaded;  // slots whose payloads the fields that load still lack
};

}  // namespace qdrantd::index
