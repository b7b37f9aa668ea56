// SPDX-License-Identifier: Apache-2.0
// A mutation is staged in two phases. Everything that can fail (checks, reads, allocation) comes
// first and has no visible effect; then all changes are recorded.
#include "segment/write/segment_writer.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include <qdrantd/base/assert.hpp>

#include "segment/persist/store_keys.hpp"

namespace qdrantd::segment {
namespace {

/// Tombstoned slots purged per mutation. A mutation that may create many tombstones purges more.
constexpr std::size_t kPurgedPerStage = 64;
constexpr std::size_t kPurgedPerRead = 64;
/// A mutation stops purging once the purged payloads reach this size.
constexpr std::size_t kPurgedBytesPerStage = 16UL << 20;

model::Payload patched(const model::Payload& old, const PatchPayload& patch) {
    switch (patch.kind) {
        case PatchPayload::Kind::kMerge:
            return merge_payload(old, patch.payload);
        case PatchPayload::Kind::kMergeAt:
            QD_ASSERT(patch.keys.size() == 1);
            return merge_payload_at(old, patch.keys.front(), patch.payload);
        case PatchPayload::Kind::kOverwrite:
            return patch.payload;
        case PatchPayload::Kind::kRemoveKeys:
            return remove_from_payload(old, patch.keys);
        case PatchPayload::Kind::kClear:
            break;
    }
    return {};
}

}  // namespace

std::vector<NewPoint> new_points_of(const Mutation& mutation) {
    std::vector<NewPoint> points;
    points.reserve(slots_needed(mutation));
    if (const auto* put = std::get_if<PutPoints>(&mutation)) {
        for (const auto& point : put->points)
            points.push_back({&point.id, &point.vectors, &point.payload});
    } else if (const auto* vectors = std::get_if<PutVectors>(&mutation)) {
        for (const auto& point : vectors->points)
            points.push_back({&point.id, &point.vectors, nullptr});
    }
    return points;
}

Staging::Place SegmentWriter::place_of(const model::PointId& id) const {
    const auto staged = staging_.places.find(id);
    if (staged != staging_.places.end()) return staged->second;
    const auto slot = points_.ids().latest(id);
    return {slot, slot == kNoSlot || points_.columns().tombstoned.load(slot) != 0};
}

Slot SegmentWriter::slot_of(const model::PointId& id) const {
    const auto place = place_of(id);
    return place.removed ? kNoSlot : place.slot;
}

Result<Slot> SegmentWriter::changed_slot(const model::PointId& id) const {
    if (const auto slot = slot_of(id); slot != kNoSlot) return slot;
    return Error{ErrorCode::kInternal,
                 "a mutation changes point " + id.to_string() + ", which does not exist"};
}

Result<std::string> SegmentWriter::payload_at(Slot slot) const {
    const auto staged = staging_.payloads.find(slot);
    if (staged != staging_.payloads.end()) return staged->second.now;
    return payloads_.storage().get(slot);
}

Status SegmentWriter::stage(OpSeq seq, const Mutation& mutation, storage::WriteBatch& batch) {
    if (std::holds_alternative<NoOp>(mutation)) return {};
    const auto lock = vectors_.lock_changes();
    if (const auto* remove = std::get_if<RemovePoints>(&mutation))
        return stage_remove(seq, *remove, batch);
    if (const auto* patch = std::get_if<PatchPayload>(&mutation))
        return stage_patch(seq, *patch, batch);
    return stage_new(seq, new_points_of(mutation), batch);
}

/// The payload stays until no reader can see it. The row lets open() erase it after a crash.
void SegmentWriter::stage_tombstone(Slot slot, OpSeq seq, storage::WriteBatch& batch) {
    staging_.tombstoned.push_back({slot, seq.value});
    --staging_.live;
    batch.put(kSlotsFamily, slot_key(number_, slot), {});
}

void SegmentWriter::put_rows(Slot slot, OpSeq seq, std::string_view payload,
                             storage::WriteBatch& batch) const {
    batch.put(kPointsFamily, point_key(number_, points_.columns().id[slot]),
              encode_point_value({slot, seq.value, vectors_.snapshot()->stored_names_at(slot)}));
    payloads_.storage().put(slot, payload, batch);
}

Status SegmentWriter::stage_new(OpSeq seq, const std::vector<NewPoint>& points,
                                storage::WriteBatch& batch) {
    std::vector<std::string> payloads(points.size());
    for (std::size_t i = 0; i < points.size(); ++i) {
        if (points[i].payload != nullptr) {
            payloads[i] = points[i].payload->json();
            continue;
        }
        QD_ASSIGN(const auto slot, changed_slot(*points[i].id));
        QD_ASSIGN(payloads[i], payload_at(slot));
    }
    for (const auto& point : points)
        QD_TRY(vectors_.admit(*point.vectors));
    QD_TRY(vectors_.reserve(staging_.next_slot, points.size()));
    for (auto slot = staging_.next_slot; const auto& point : points) {
        points_.reserve(slot);
        QD_TRY(vectors_.put(slot++, *point.vectors));
    }
    QD_TRY(stage_purge(points.size(), batch));

    for (std::size_t i = 0; i < points.size(); ++i) {
        const auto& id = *points[i].id;
        const auto slot = staging_.next_slot++;
        const auto before = place_of(id);
        if (!before.removed) stage_tombstone(before.slot, seq, batch);
        ++staging_.live;
        points_.fill_slot(slot, id, seq.value, before.slot);
        put_rows(slot, seq, payloads[i], batch);
        staging_.places[id] = {slot, false};
        staging_.payloads[slot] = {true, {}, std::move(payloads[i])};
    }
    return {};
}

Status SegmentWriter::stage_remove(OpSeq seq, const RemovePoints& remove,
                                   storage::WriteBatch& batch) {
    QD_TRY(stage_purge(remove.ids.size(), batch));
    for (const auto& id : remove.ids) {
        const auto slot = slot_of(id);
        if (slot == kNoSlot) continue;
        stage_tombstone(slot, seq, batch);
        staging_.places[id] = {slot, true};
        batch.erase(kPointsFamily, point_key(number_, id));
    }
    return {};
}

Status SegmentWriter::stage_patch(OpSeq seq, const PatchPayload& patch,
                                  storage::WriteBatch& batch) {
    struct Change {
        Slot slot;
        std::string before;
        model::Payload now;
    };
    std::vector<Change> changes;
    changes.reserve(patch.ids.size());
    for (const auto& id : patch.ids) {
        QD_ASSIGN(const auto slot, changed_slot(id));
        QD_ASSIGN(auto json, payload_at(slot));
        const auto old = model::Payload::trusted(std::move(json));
        changes.push_back({slot, old.json(), patched(old, patch)});
    }
    QD_TRY(stage_purge(0, batch));

    for (auto& change : changes) {
        put_rows(change.slot, seq, change.now.json(), batch);
        staging_.versions[change.slot] = seq.value;
        const auto [staged, is_first] = staging_.payloads.try_emplace(change.slot);
        if (is_first) staged->second.published = std::move(change.before);
        staged->second.now = change.now.json();
    }
    return {};
}

Status SegmentWriter::stage_purge(std::size_t new_tombstones, storage::WriteBatch& batch) {
    const auto oldest = points_.views().oldest();
    const auto purged_max = std::max(kPurgedPerStage, 2 * new_tombstones);
    std::size_t bytes = 0;
    // Purge in batches, because the payloads must be read to remove them from the indexes.
    for (std::size_t done = 0; done < purged_max && bytes < kPurgedBytesPerStage;) {
        const auto count = std::min({kPurgedPerRead, purged_max - done, unpurged_.size()});
        std::vector<Slot> slots;
        while (slots.size() < count &&
               !points_.columns().is_reachable(unpurged_[slots.size()], oldest))
            slots.push_back(unpurged_[slots.size()]);
        if (slots.empty()) return {};
        QD_ASSIGN(auto old, payloads_.storage().get_many(slots));
        for (std::size_t i = 0; i < slots.size(); ++i) {
            payloads_.storage().erase(slots[i], batch);
            batch.erase(kSlotsFamily, slot_key(number_, slots[i]));
            bytes += old[i].size();
            staging_.purged.push_back({slots[i], std::move(old[i])});
            unpurged_.pop_front();
        }
        done += slots.size();
    }
    return {};
}

void SegmentWriter::publish(OpSeq applied) {
    const auto lock = vectors_.lock_changes();
    const auto published = points_.views().current().slots;
    std::vector<Slot> added(staging_.next_slot - published);
    std::iota(added.begin(), added.end(), published);
    const auto tombstoned = slots_of(staging_.tombstoned);
    const auto index_lock = payloads_.publish(staging_);
    vectors_.count_points(added, tombstoned);
    points_.publish(staging_, applied);
    unpurged_.insert(unpurged_.end(), tombstoned.begin(), tombstoned.end());
    staging_.restart(staging_.next_slot, staging_.live);
}

void SegmentWriter::discard() {
    const auto lock = vectors_.lock_changes();
    const auto purged = slots_of(staging_.purged);
    unpurged_.insert(unpurged_.begin(), purged.begin(), purged.end());
    const auto latest = points_.views().current();
    staging_.restart(latest.slots, latest.live);
}

Status SegmentWriter::configure(const model::CollectionConfig& config) {
    const auto lock = vectors_.lock_changes();
    QD_TRY(vectors_.configure(config, points_.columns(), points_.views().current().slots,
                              staging_.next_slot));
    points_.update_visibility();
    return {};
}

}  // namespace qdrantd::segment
