// SPDX-License-Identifier: Apache-2.0
// The HNSW graph of one tenant in one dense column. Its nodes are numbered from 0, so its edges and
// quantized vectors are contiguous however the tenant's slots are scattered. It only grows: a point
// that leaves the tenant remains a waypoint, which the filter of a search rejects.
//
// Thread safety: all methods are thread-safe, but calls of update() must not overlap.
// Ownership: owns its edges and quantized vectors, and borrows the column's original vectors.
#pragma once

#include <roaring/roaring.hh>

#include "segment/points/chunked_column.hpp"
#include "segment/search/ef_calibration.hpp"

namespace qdrantd::segment {

/// The slots that a payload index lists for one tenant. All of them are published.
struct TenantSlots {
    Roaring all;
    Roaring live;  // those that are not tombstoned
};

class TenantGraph {
  public:
    /// The state as of one update().
    struct Members {
        Roaring slots;  // each has a node, or can never be a result
        Slot nodes = 0;
        std::uint64_t live_points = 0;  // of the tenant, with or without this vector
        std::uint64_t live_nodes = 0;   // the nodes of those points
    };

    TenantGraph(const index::HnswOptions& options, const vec::VectorStorage& vectors);

    [[nodiscard]] std::shared_ptr<const Members> members() const { return *members_.read(); }
    /// REQUIRES: `node` is below members()->nodes.
    [[nodiscard]] Slot slot_of(Slot node) const noexcept { return slots_[node]; }
    [[nodiscard]] const VectorGraph& graph() const { return *graph_; }
    [[nodiscard]] const EfCalibration& calibration() const { return calibration_; }

    /// Counts the tenant's points and, if `grows`, queues the new slots that `needs_node` accepts.
    void update(const TenantSlots& tenant, const std::function<bool(Slot)>& needs_node, bool grows);
    void set_quantization(const index::QuantizationOptions& quantization);
    /// Inserts up to `limit` queued nodes, or else calibrates. Returns the work done, in inserts.
    std::size_t index_pending(std::size_t limit, const std::function<bool(Slot)>& reachable);
    /// Nonzero while index_pending() has work.
    [[nodiscard]] std::size_t pending() const;

  private:
    [[nodiscard]] std::size_t unindexed(Slot nodes) const;

    const vec::VectorStorage& vectors_;
    vec::VectorStorage rows_;  // points into vectors_, by node
    ChunkedColumn<Slot> slots_;
    Guarded<std::shared_ptr<const Members>> members_{std::make_shared<const Members>()};
    const std::shared_ptr<VectorGraph> graph_;
    EfCalibration calibration_{rows_};
    // Owned by update().
    Roaring slots_with_node_;
    index::QuantizationOptions quantization_;
};

}  // namespace qdrantd::segment
