// SPDX-License-Identifier: Apache-2.0
// The payloads of a segment together with their indexes and the cache of recent filters. It keeps
// the three consistent while the writer publishes and while indexes are built.
// Thread safety: all methods except open() and saved().open() are thread-safe.
#pragma once

#include <atomic>

#include <qdrantd/segment/payload_index_load.hpp>
#include <qdrantd/segment/segment.hpp>

#include "segment/persist/index_values_file.hpp"
#include "segment/points/filter_cache.hpp"
#include "segment/points/payload_storage.hpp"
#include "segment/points/point_table.hpp"

namespace qdrantd::segment {

class IndexedPayloads {
  public:
    IndexedPayloads(const SegmentOptions& options, const PointTable& points)
        : options_(options), points_(points), storage_(*options.store, options.number) {}

    [[nodiscard]] const PayloadStorage& storage() const { return storage_; }
    [[nodiscard]] const index::PayloadIndex& index() const { return index_; }
    /// The number of payloads that were changed in place and are already in the indexes.
    [[nodiscard]] std::uint64_t replaced_count() const { return replaced_count_.load(); }
    /// Returns null if the indexes cannot narrow the filter.
    [[nodiscard]] FilterCache::Found candidates(const model::Filter& filter, const ReadView& view,
                                                const Deadline& deadline) const;

    /// Creates the indexes of the schema and starts to load the values of the `live` slots.
    Status open(std::span<const Slot> live);
    [[nodiscard]] IndexValuesFile& saved() { return saved_; }
    /// Brings saved() up to date, unless the indexes are still loading. Calls must not overlap.
    Status save();
    [[nodiscard]] PayloadIndexLoad& load() { return load_; }
    /// Applies staged changes to the indexes. Hold the lock until the points are published, so that
    /// a concurrent index build either receives the new slots from here or sees them in its view.
    [[nodiscard]] std::unique_lock<std::mutex> publish(const Staging& staged);
    /// See Segment::create_field_index().
    Status create_index(const model::JsonPath& path, const model::FieldSchema& schema,
                        const std::function<bool()>& cancelled);
    void delete_index(const model::JsonPath& path);

  private:
    /// Adds every payload that a reader may see to the index of `path`.
    Status build_index(const model::JsonPath& path, const std::function<bool()>& cancelled);

    const SegmentOptions& options_;
    const PointTable& points_;
    PayloadStorage storage_;
    index::PayloadIndex index_;
    mutable FilterCache cache_;
    std::atomic<std::uint64_t> replaced_count_{0};
    IndexValuesFile saved_{options_.directory, points_.columns(), storage_};
    PayloadIndexLoad load_{storage_, saved_, index_, [this] { cache_.invalidate(); }};
    /// Held while an index build reads payloads, and while publish() changes them.
    std::mutex build_mutex_;
};

}  // namespace qdrantd::segment
