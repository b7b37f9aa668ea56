// SPDX-License-Identifier: Apache-2.0
// Restores a segment from its checkpoint and the log. The points file, or else the store, says
// which points exist and in which slots. The vector files and the replayed mutations together must
// supply the vectors of each of them. Call load(), replay() for each mutation, and finish().
// Thread safety: one thread, before the segment has readers.
#pragma once

#include "segment/persist/points_file.hpp"
#include "segment/write/segment_writer.hpp"

namespace qdrantd::segment {

class SegmentLoader {
  public:
    SegmentLoader(const SegmentOptions& options, PointTable& points, VectorColumns& vectors,
                  IndexedPayloads& payloads)
        : options_(options), points_(points), vectors_(vectors), payloads_(payloads) {}

    /// Returns the points file if the points came from one.
    Result<std::optional<PointsFile>> load(const SegmentManifest& manifest);
    Status replay(OpSeq seq, const Mutation& mutation);
    /// Publishes the restored state.
    Status finish(OpSeq applied);

  private:
    /// The columns of some stored names, with null for each name that was removed.
    using Columns = std::vector<VectorColumn*>;

    [[nodiscard]] bool is_live(Slot slot) const { return points_.columns().tombstoned[slot] == 0; }
    /// Adds slots up to `end`. They start out tombstoned, and loading a point revives its slot.
    Status extend(std::size_t end);
    Result<Columns> columns_of(const std::vector<std::string>& names);
    /// Sets points_file_, unless the file is unusable.
    Status load_points_file(const SegmentManifest::File& file);
    Status load_rows(PointsFileReader& reader, Slot slots, const Columns& columns);
    Status load_from_store();
    /// Applies a new point to the table, which reflects the points file and earlier mutations.
    Status replay_point(OpSeq seq, Slot slot, const NewPoint& point);
    /// Supplies the vectors of a new point to a table that was loaded from the store.
    Status replay_vectors(Slot slot, const NewPoint& point);
    void replay_in_place(OpSeq seq, const Mutation& mutation);
    /// Erases the payloads of tombstoned slots that had not been purged when the process ended.
    Status erase_leftovers();

    const SegmentOptions& options_;
    PointTable& points_;
    VectorColumns& vectors_;
    IndexedPayloads& payloads_;
    std::optional<PointsFile> points_file_;
    OpSeq covered_;            // the last mutation in the checkpoint
    Slot saved_slots_ = 0;     // slots in the checkpoint
    Slot loaded_slots_ = 0;    // slots that have memory, live or not
    Slot replayed_slots_ = 0;  // slots that the mutations so far have allocated
};

}  // namespace qdrantd::segment
