// SPDX-License-Identifier: Apache-2.0
#include "segment/points/point_table.hpp"

#include <algorithm>

namespace qdrantd::segment {

void PointTable::fill_slot(Slot slot, const model::PointId& id, std::uint64_t version,
                           Slot previous) {
    columns_.version.store(slot, version);
    columns_.tombstoned.store(slot, 0);
    columns_.previous[slot] = previous;
    columns_.id[slot] = id;
}

void PointTable::clear_slot(Slot slot) {
    columns_.tombstoned[slot] = 1;
    columns_.previous[slot] = kNoSlot;
}

void PointTable::publish(const Staging& staged, OpSeq applied) {
    const auto published = views_.current().slots;
    std::vector<Slot> added;
    for (const auto& [id, place] : staged.places) {
        if (place.slot >= published) added.push_back(place.slot);
    }
    ids_.change(added, slots_of(staged.purged));
    for (const auto& [slot, version] : staged.versions)
        set_version(slot, version);
    if (!staged.tombstoned.empty() || !staged.purged.empty()) {
        const auto slots = tombstoned_.lock();
        for (const auto& entry : staged.tombstoned)
            slots->add(entry.slot);
        for (const auto& entry : staged.purged)
            slots->remove(entry.slot);
    }
    auto lowest = kNoSlot;
    for (const auto& entry : staged.tombstoned) {
        columns_.tombstoned.store(entry.slot, entry.seq);
        lowest = std::min(lowest, entry.slot);
    }
    const std::lock_guard lock(visibility_mutex_);
    lowest_deferred_tombstone_ = std::min(lowest_deferred_tombstone_, lowest);
    const PublishedState state{applied, staged.next_slot, staged.live};
    advance_visibility(&state);
}

void PointTable::update_visibility() {
    const std::lock_guard lock(visibility_mutex_);
    advance_visibility(nullptr);
}

void PointTable::advance_visibility(const PublishedState* state) {
    const auto set = vectors_.snapshot();
    auto limit = kNoSlot;
    for (const auto& column : set->all) {
        if (set->defers_points) limit = std::min(limit, column->indexed_until());
    }
    views_.set_visible_limit(limit);
    if (state != nullptr) views_.publish(*state);
    if (limit != kNoSlot) views_.make_new_points_visible(columns_);
    if (lowest_deferred_tombstone_ == kNoSlot) return;
    // Deletions and replacements queue behind deferred points. Without optimizers that queue never
    // advances, so expose the deferred points early rather than serve a deleted point forever.
    if (set->optimizers_disabled && lowest_deferred_tombstone_ < views_.visible().slots)
        views_.make_latest_visible();
    if (views_.visible().seq == views_.current().seq) lowest_deferred_tombstone_ = kNoSlot;
}

}  // namespace qdrantd::segment
