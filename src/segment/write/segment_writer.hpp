// SPDX-License-Identifier: Apache-2.0
// Stages mutations and publishes them; segment.hpp describes the protocol.
//
// Publication has four steps, in this order: the payload indexes receive the new slots, the id
// tracker lists them, replaced and deleted slots are tombstoned, and the new state is published. A
// reader takes its view first, so every index has all slots that the reader may see, and the view
// filters out newer and tombstoned slots. A tombstoned slot stays in the indexes, the id tracker
// and the store until no view can see it; a later batch then purges it.
//
// Thread safety: one thread, except that any thread may call configure().
#pragma once

#include <deque>

#include "segment/points/indexed_payloads.hpp"

namespace qdrantd::segment {

/// A point to which a mutation assigns a new slot. It borrows from the mutation.
struct NewPoint {
    const model::PointId* id;
    const model::NamedVectors* vectors;
    const model::Payload* payload;  // null if the point keeps its payload
};
std::vector<NewPoint> new_points_of(const Mutation& mutation);

class SegmentWriter {
  public:
    SegmentWriter(std::uint32_t number, PointTable& points, VectorColumns& vectors,
                  IndexedPayloads& payloads)
        : number_(number), points_(points), vectors_(vectors), payloads_(payloads) {}

    Status stage(OpSeq seq, const Mutation& mutation, storage::WriteBatch& batch);
    void publish(OpSeq applied);
    /// Drops the staged changes and continues from the published state.
    void discard();
    Status configure(const model::CollectionConfig& config);

    /// These two include staged changes. slot_of() returns kNoSlot if the point does not exist.
    [[nodiscard]] Slot slot_of(const model::PointId& id) const;
    [[nodiscard]] Result<std::string> payload_at(Slot slot) const;

  private:
    [[nodiscard]] Staging::Place place_of(const model::PointId& id) const;
    /// The slot of a point that a mutation requires to exist.
    [[nodiscard]] Result<Slot> changed_slot(const model::PointId& id) const;
    Status stage_new(OpSeq seq, const std::vector<NewPoint>& points, storage::WriteBatch& batch);
    Status stage_remove(OpSeq seq, const RemovePoints& remove, storage::WriteBatch& batch);
    Status stage_patch(OpSeq seq, const PatchPayload& patch, storage::WriteBatch& batch);
    Status stage_purge(std::size_t new_tombstones, storage::WriteBatch& batch);
    void stage_tombstone(Slot slot, OpSeq seq, storage::WriteBatch& batch);
    /// Adds the slot's point row and payload to the batch.
    void put_rows(Slot slot, OpSeq seq, std::string_view payload, storage::WriteBatch& batch) const;

    const std::uint32_t number_;
    PointTable& points_;
    VectorColumns& vectors_;
    IndexedPayloads& payloads_;
    Staging staging_;
    std::deque<Slot> unpurged_;  // published tombstones, oldest first
};

}  // namespace qdrantd::segment
