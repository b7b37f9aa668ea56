// SPDX-License-Identifier: Apache-2.0
// Helps to fill an empty segment with the live points of another, without building the HNSW graphs
// again and without holding the vectors and graphs of both in anonymous memory.
//
// How to use: stage the points of LivePoints::for_each_in_storage_order(), and call
// offload_vectors() from time to time. Then call begin_graphs(), work() until it returns false, and
// finish_graphs(). The target may take further mutations from begin_graphs() on, but it must not be
// indexed, checkpointed or reconfigured before finish_graphs(). index_some() builds whatever graph
// could not be carried over.
//
// Thread safety: work() may be called concurrently, and the target's writer calls the other
// methods. The source stays in full use.
// Ownership: borrows both segments.
// Errors: kIo, kInsufficientStorage.
#pragma once

#include <memory>
#include <span>
#include <string>

#include <qdrantd/segment/live_points.hpp>
#include <qdrantd/segment/segment.hpp>

namespace qdrantd::segment {

class SegmentCompaction {
  public:
    SegmentCompaction(const Segment& source, Segment& target);
    ~SegmentCompaction();

    /// Writes the vectors of the first `slots` slots to their files, and leaves them to the page
    /// cache if the source does so. REQUIRES: these slots are published.
    Status offload_vectors(Slot slots);
    /// `new_slots` maps the slots of the source to the first `slots` of the target, or to kNoSlot.
    void begin_graphs(std::span<const Slot> new_slots, Slot slots);
    /// Runs one task of a few milliseconds. Returns false when none is left.
    bool work();
    void finish_graphs();

    /// These move a part of the segment's large graphs and of their quantized vectors to unlinked
    /// files in its `directory`, and back to RAM. They return false if nothing is left to move.
    static Result<bool> spill_some(const Segment& segment, const std::string& directory);
    static Result<bool> restore_some(const Segment& segment);

  private:
    struct State;
    const std::unique_ptr<State> state_;
};

}  // namespace qdrantd::segment
