// SPDX-License-Identifier: Apache-2.0
// Builds the index of a compacted vector storage from the index of the original one. It renumbers
// the graph and the quantized vectors and repairs the edges to deleted nodes, which costs a
// fraction of a new build.
//
// How to use: after begin(), threads call work() until it returns false. Then one calls finish().
// Thread safety: work() may be called concurrently. The source index stays in full use meanwhile.
// Ownership: borrows the source index and the vectors.
// Errors: begin() throws std::bad_alloc.
#pragma once

#include <memory>
#include <vector>

#include <qdrantd/index/hnsw_index.hpp>

namespace qdrantd::index {

class HnswCompaction {
  public:
    /// `new_slots` maps each source slot to its slot in `rows`, or to kNoSlot if it is deleted.
    /// Returns null if the index should be built from scratch, because too little of the graph
    /// remains, or because its edges are outdated or were selected under other options.
    static std::unique_ptr<HnswCompaction> begin(const HnswIndex& source, HnswOptions options,
                                                 const vec::VectorStorage& rows,
                                                 std::vector<Slot> new_slots);
    ~HnswCompaction();

    /// Runs one task of a few milliseconds. Returns false when the compaction is over.
    bool work();
    /// Below this slot, the new index contains all of `new_slots`, and from it on none.
    [[nodiscard]] Slot indexed_end() const;
    /// Returns the new index, or null if memory ran out. REQUIRES: work() has returned false.
    [[nodiscard]] std::unique_ptr<HnswIndex> finish();

  private:
    struct State;
    explicit HnswCompaction(std::unique_ptr<State> state);
    const std::unique_ptr<State> state_;
};

}  // namespace qdrantd::index
