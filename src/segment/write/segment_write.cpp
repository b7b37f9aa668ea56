// SPDX-License-Identifier: Apache-2.0
// Staging and publishing. A mutation is staged in two phases. Everything that can fail (checks,
// reads, allocation) comes first and has no visible effect; then all changes are recorded.
#include <algorithm>
#include <limits>
#include <utility>

#include <qdrantd/base/assert.hpp>

#include "segment/persist/store_keys.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {
namespace {

Error point_not_found(const model::PointId& id) {
    return {ErrorCode::kInternal,
            "a mutation changes point " + id.to_string() + ", which does not exist"};
}

/// Tombstoned slots purged per mutation. A mutation that may create many tombstones purges more.
constexpr std::size_t kPurgedPerStage = 64;
constexpr std::size_t kPurgedPerRead = 64;
/// A mutation stops purging once the purged payloads reach this size.
constexpr std::size_t kPurgedBytesPerStage = 16UL << 20;

}  // namespace

Segment::Impl::Place Segment::Impl::place_of(const model::PointId& id) const {
    const auto staged = staging.places.find(id);
    if (staged != staging.places.end()) return {staged->second.slot, !staged->second.removed};
    const auto slot = id_tracker.latest(id);
    return {slot, slot != kNoSlot && columns.tombstoned.load(slot) == 0};
}

Slot Segment::Impl::current_slot(const model::PointId& id) const {
    const auto place = place_of(id);
    return place.lives ? place.slot : kNoSlot;
}

Result<std::string> Segment::Impl::current_payload(Slot slot) const {
    const auto staged = staging.payloads.find(slot);
    if (staged != staging.payloads.end()) return staged->second.now;
    return payloads.get(slot);
}

std::vector<std::string> Segment::Impl::names_of(Slot slot) const {
    std::vector<std::string> names;
    const auto vector_columns = vectors();
    for (const auto& column : vector_columns->all) {
        if (column->has(slot)) names.push_back(column->name());
    }
    return names;
}

Status Segment::Impl::reserve(Slot first, std::size_t count) {
    if (count > kNoSlot - 2 - first) {
        return Error{ErrorCode::kInsufficientStorage, "the segment has no slots left"};
    }
    if (count == 0) return {};
    const auto last = first + static_cast<Slot>(count - 1);
    columns.reserve(last);
    const auto vector_columns = vectors();
    for (const auto& column : vector_columns->all)
        QD_TRY(column->reserve(first, last));
    reserved_slots = std::max(reserved_slots, last + 1);
    return {};
}

Status Segment::Impl::put_vectors(Slot slot, const model::NamedVectors& vectors) {
    const auto vector_columns = this->vectors();
    for (const auto& column : vector_columns->all)
        QD_TRY(column->put(slot, model::find_vector(vectors, column->name())));
    return {};
}

Status Segment::stage(OpSeq seq, const Mutation& mutation, storage::WriteBatch& batch) {
    auto& impl = *impl_;
    QD_ASSERT(!impl.replaying);
    const std::lock_guard lock(impl.vector_changes);
    if (const auto* put = std::get_if<PutPoints>(&mutation)) {
        QD_TRY(impl.stage_put(seq, *put, batch));
    } else if (const auto* vectors = std::get_if<PutVectors>(&mutation)) {
        QD_TRY(impl.stage_vectors(seq, *vectors, batch));
    } else if (const auto* remove = std::get_if<RemovePoints>(&mutation)) {
        QD_TRY(impl.stage_remove(seq, *remove, batch));
    } else if (const auto* patch = std::get_if<PatchPayload>(&mutation)) {
        QD_TRY(impl.stage_patch(seq, *patch, batch));
    }
    return {};
}

Status Segment::Impl::stage_put(OpSeq seq, const PutPoints& put, storage::WriteBatch& batch) {
    std::vector<NewPoint> points;
    points.reserve(put.points.size());
    for (const auto& point : put.points) {
        points.push_back({&point.id, &point.vectors, point.payload.json()});
    }
    return stage_new(seq, std::move(points), batch);
}

Status Segment::Impl::stage_vectors(OpSeq seq, const PutVectors& put, storage::WriteBatch& batch) {
    std::vector<NewPoint> points;
    points.reserve(put.points.size());
    for (const auto& point : put.points) {
        const auto slot = current_slot(point.id);
        if (slot == kNoSlot) return point_not_found(point.id);
        QD_ASSIGN(auto payload, current_payload(slot));
        points.push_back({&point.id, &point.vectors, std::move(payload)});
    }
    return stage_new(seq, std::move(points), batch);
}

/// The payload stays until no reader can see it. The row lets open() erase it after a crash.
void Segment::Impl::tombstone_slot(Slot slot, OpSeq seq, storage::WriteBatch& batch) {
    staging.tombstoned.push_back({slot, seq.value});
    batch.put(kSlotsFamily, slot_key(options.number, slot), {});
}

Status Segment::Impl::stage_new(OpSeq seq, std::vector<NewPoint> points,
                                storage::WriteBatch& batch) {
    for (const auto& point : points)
        QD_TRY(admit(*point.vectors));
    QD_TRY(reserve(staging.next_slot, points.size()));
    for (std::size_t i = 0; i < points.size(); ++i)
        QD_TRY(put_vectors(staging.next_slot + static_cast<Slot>(i), *points[i].vectors));
    QD_TRY(stage_purge(points.size(), batch));

    for (auto& point : points) {
        const auto slot = staging.next_slot++;
        const auto before = place_of(*point.id);
        if (before.lives) {
            tombstone_slot(before.slot, seq, batch);
        } else {
            ++staging.live;
        }
        columns.version.store(slot, seq.value);
        columns.tombstoned.store(slot, 0);
        columns.previous[slot] = before.slot;
        columns.id[slot] = *point.id;

        batch.put(kPointsFamily, point_key(options.number, *point.id),
                  encode_point_value({slot, seq.value, names_of(slot)}));
        payloads.put(slot, point.payload, batch);
        staging.places[*point.id] = {slot, false};
        staging.payloads[slot] = {true, {}, std::move(point.payload)};
    }
    return {};
}

Status Segment::Impl::stage_remove(OpSeq seq, const RemovePoints& remove,
                                   storage::WriteBatch& batch) {
    QD_TRY(stage_purge(remove.ids.size(), batch));
    for (const auto& id : remove.ids) {
        const auto slot = current_slot(id);
        if (slot == kNoSlot) continue;
        tombstone_slot(slot, seq, batch);
        staging.places[id] = {slot, true};
        --staging.live;
        batch.erase(kPointsFamily, point_key(options.number, id));
    }
    return {};
}

Status Segment::Impl::stage_patch(OpSeq seq, const PatchPayload& patch,
                                  storage::WriteBatch& batch) {
    struct Change {
        Slot slot;
        std::string before;
        model::Payload now;
    };
    std::vector<Change> changes;
    changes.reserve(patch.ids.size());
    for (const auto& id : patch.ids) {
        const auto slot = current_slot(id);
        if (slot == kNoSlot) return point_not_found(id);
        QD_ASSIGN(auto json, current_payload(slot));
        const auto old = model::Payload::trusted(std::move(json));
        model::Payload now;
        switch (patch.kind) {
            case PatchPayload::Kind::kMerge:
                now = merge_payload(old, patch.payload);
                break;
            case PatchPayload::Kind::kMergeAt:
                QD_ASSERT(patch.keys.size() == 1);
                now = merge_payload_at(old, patch.keys.front(), patch.payload);
                break;
            case PatchPayload::Kind::kOverwrite:
                now = patch.payload;
                break;
            case PatchPayload::Kind::kRemoveKeys:
                now = remove_from_payload(old, patch.keys);
                break;
            case PatchPayload::Kind::kClear:
                break;
        }
        changes.push_back({slot, old.json(), std::move(now)});
    }
    QD_TRY(stage_purge(0, batch));

    for (auto& change : changes) {
        payloads.put(change.slot, change.now.json(), batch);
        batch.put(kPointsFamily, point_key(options.number, columns.id[change.slot]),
                  encode_point_value({change.slot, seq.value, names_of(change.slot)}));
        staging.versions[change.slot] = seq.value;
        const auto [staged, is_first] = staging.payloads.try_emplace(change.slot);
        if (is_first) staged->second.published = std::move(change.before);
        staged->second.now = change.now.json();
    }
    return {};
}

Status Segment::Impl::stage_purge(std::size_t new_tombstones, storage::WriteBatch& batch) {
    const auto oldest = views.oldest().value;
    const auto purged_max = std::max(kPurgedPerStage, 2 * new_tombstones);
    std::size_t bytes = 0;
    // Purge in batches, because the payloads must be read to remove them from the indexes.
    for (std::size_t done = 0; done < purged_max && bytes < kPurgedBytesPerStage;) {
        std::vector<Slot> slots;
        while (slots.size() < std::min(kPurgedPerRead, purged_max - done) &&
               slots.size() < tombstoned.size() && tombstoned[slots.size()].seq <= oldest) {
            slots.push_back(tombstoned[slots.size()].slot);
        }
        if (slots.empty()) return {};
        QD_ASSIGN(auto old, payloads.get_many(slots));
        for (std::size_t i = 0; i < slots.size(); ++i) {
            payloads.erase(slots[i], batch);
            batch.erase(kSlotsFamily, slot_key(options.number, slots[i]));
            bytes += old[i].size();
            staging.purged.push_back({slots[i], std::move(old[i])});
            tombstoned.pop_front();
        }
        done += slots.size();
    }
    return {};
}

void Segment::publish(OpSeq applied) {
    auto& impl = *impl_;
    auto& staging = impl.staging;
    const std::lock_guard changes(impl.vector_changes);
    const auto before = impl.views.current().slots;
    std::vector<Slot> added;
    std::vector<Slot> dropped;
    // Hold the lock until the end, so that an index build that starts concurrently either receives
    // the new slots from here or sees them in its view.
    const std::lock_guard lock(impl.payload_build);
    for (const auto& [slot, change] : staging.payloads) {
        if (change.new_slot) {
            impl.payload_index.put(slot, change.now);
        } else {
            impl.payload_index.replace(slot, change.published, change.now);
        }
    }
    for (const auto& entry : staging.purged) {
        impl.payload_index.remove(entry.slot, entry.payload);
        dropped.push_back(entry.slot);
    }
    impl.filter_cache.invalidate();
    for (const auto& [id, place] : staging.places) {
        if (place.slot >= before) added.push_back(place.slot);
    }
    impl.id_tracker.change(added, dropped);
    for (const auto& [slot, version] : staging.versions)
        impl.columns.version.store(slot, version);

    const auto vector_columns = impl.vectors();
    for (const auto& column : vector_columns->all) {
        std::int64_t change = 0;
        for (auto slot = before; slot < staging.next_slot; ++slot) {
            if (!column->has(slot)) continue;
            ++change;
            column->on_point_added(slot);
        }
        for (const auto& entry : staging.tombstoned) {
            if (!column->has(entry.slot)) continue;
            --change;
            column->on_point_removed(entry.slot);
        }
        column->count_live(change);
    }
    if (!staging.tombstoned.empty() || !staging.purged.empty()) {
        const auto tombstoned_slots = impl.tombstoned_slots.lock();
        for (const auto& entry : staging.tombstoned)
            tombstoned_slots->add(entry.slot);
        for (const auto& entry : staging.purged)
            tombstoned_slots->remove(entry.slot);
    }
    for (const auto& entry : staging.tombstoned) {
        impl.columns.tombstoned.store(entry.slot, entry.seq);
        impl.tombstoned.push_back(entry);
    }
    impl.make_indexed_visible([&] {
        impl.views.publish({applied, staging.next_slot, staging.live});
        for (const auto& entry : staging.tombstoned)
            impl.lowest_deferred_tombstone = std::min(impl.lowest_deferred_tombstone, entry.slot);
    });
    staging.restart(staging.next_slot, staging.live);
}

void Segment::discard() {
    auto& impl = *impl_;
    const std::lock_guard lock(impl.vector_changes);
    for (auto entry = impl.staging.purged.rbegin(); entry != impl.staging.purged.rend(); ++entry) {
        impl.tombstoned.push_front({entry->slot, impl.columns.tombstoned.load(entry->slot)});
    }
    const auto latest = impl.views.current();
    impl.staging.restart(latest.slots, latest.live);
}

bool Segment::exists(const model::PointId& id) const { return impl_->current_slot(id) != kNoSlot; }

std::optional<OpSeq> Segment::last_write_seq(const model::PointId& id) const {
    const auto slot = impl_->current_slot(id);
    if (slot == kNoSlot) return std::nullopt;
    return OpSeq(impl_->columns.version.load(slot));
}

Result<model::Payload> Segment::payload_of(const model::PointId& id) const {
    const auto slot = impl_->current_slot(id);
    if (slot == kNoSlot) {
        return Error{ErrorCode::kNotFound, "No point with id " + id.to_string() + " found"};
    }
    QD_ASSIGN(auto json, impl_->current_payload(slot));
    return model::Payload::trusted(std::move(json));
}

Result<model::NamedVectors> Segment::vectors_of(const model::PointId& id) const {
    const auto slot = impl_->current_slot(id);
    if (slot == kNoSlot) {
        return Error{ErrorCode::kNotFound, "No point with id " + id.to_string() + " found"};
    }
    auto vectors = Impl::stored_vectors_at(*impl_->vectors(), slot);
    // These vectors go into the log and to other replicas, so they must not come from a bad page.
    QD_TRY(mapping_status());
    return vectors;
}

}  // namespace qdrantd::segment
