// SPDX-License-Identifier: Apache-2.0
// Records which point is in which slot, and which slots each reader sees. The writer fills slots
// that no reader can see yet and then calls publish(). A tombstoned slot stays in the table until a
// later batch purges it.
// Thread safety: one writer; const methods and update_visibility() on any thread.
#pragma once

#include <mutex>

#include <roaring/roaring.hh>

#include <qdrantd/base/concurrency/guarded.hpp>

#include "segment/columns/vector_columns.hpp"
#include "segment/points/id_tracker.hpp"
#include "segment/points/staging.hpp"

namespace qdrantd::segment {

class PointTable {
  public:
    /// The indexing progress of `vectors` decides how many points `prevent_unoptimized` defers.
    explicit PointTable(const VectorColumns& vectors) : vectors_(vectors) {}

    [[nodiscard]] const SlotColumns& columns() const { return columns_; }
    [[nodiscard]] const IdTracker& ids() const { return ids_; }
    [[nodiscard]] const ViewTracker& views() const { return views_; }
    /// The slots that are tombstoned but not purged yet.
    [[nodiscard]] Roaring tombstoned() const { return *tombstoned_.read(); }
    [[nodiscard]] std::size_t bytes() const {
        return ids_.bytes() + std::size_t{views_.current().slots} * SlotColumns::kBytesPerSlot;
    }

    void reserve(Slot last) { columns_.reserve(last); }
    /// REQUIRES: the slot is reserved and not published.
    void fill_slot(Slot slot, const model::PointId& id, std::uint64_t version,
                   Slot previous = kNoSlot);
    void publish(const Staging& staged, OpSeq applied);
    /// Makes as many points visible as `prevent_unoptimized` allows.
    void update_visibility();
    void make_all_visible() { views_.make_latest_visible(); }

    // The remaining methods restore the table while the segment is opened and has no readers.

    /// Tombstones a slot without a sequence number, so that no view will see it.
    void clear_slot(Slot slot);
    void set_version(Slot slot, std::uint64_t version) { columns_.version.store(slot, version); }
    [[nodiscard]] IdTracker& restored_ids() { return ids_; }
    void publish_restored(PublishedState state) { views_.publish(state); }

  private:
    /// Sets the visibility limit, and then publishes `state` unless it is null. REQUIRES:
    /// visibility_mutex_ is held.
    void advance_visibility(const PublishedState* state);

    const VectorColumns& vectors_;
    SlotColumns columns_;
    IdTracker ids_{columns_};
    ViewTracker views_;
    Guarded<Roaring> tombstoned_;
    std::mutex visibility_mutex_;
    /// The lowest slot that a deferred mutation may have tombstoned, or kNoSlot. Guarded by
    /// visibility_mutex_.
    Slot lowest_deferred_tombstone_ = kNoSlot;
};

}  // namespace qdrantd::segment
