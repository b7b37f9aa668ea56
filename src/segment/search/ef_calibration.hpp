// SPDX-License-Identifier: Apache-2.0
// Measures the `ef` at which one graph reaches a recall@10 of 0.99 against exact search. Searches
// without `hnsw_ef` use the result (search_ef()).
//
// Background threads call advance() while is_due(). The result changes only when a measurement
// ends, and another one is due only after the graph has grown by half, has been replaced or has
// expired. Reads never affect it, so equal requests get equal responses between measurements.
//
// Thread safety: all methods are thread-safe. Concurrent calls of advance() take turns.
// Ownership: does not keep the graph alive.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>

#include <qdrantd/base/concurrency/guarded.hpp>

#include "segment/columns/vector_graph.hpp"

namespace qdrantd::segment {

class RecallMeasurement;

class EfCalibration {
  public:
    /// Searches in a smaller graph are too cheap to repay a measurement.
    static constexpr std::size_t kNodesMin = 32'768;

    /// `rows` holds the vector of each node, and is borrowed.
    explicit EfCalibration(const vec::VectorStorage& rows, std::size_t nodes_min = kNodesMin);
    ~EfCalibration();

    /// The measured `ef`, extrapolated to `indexed` nodes, or nullopt if `graph` was not measured.
    [[nodiscard]] std::optional<std::size_t> ef(const VectorGraph* graph, Slot indexed) const;
    /// `graph` may be null.
    [[nodiscard]] bool is_due(const VectorGraph* graph) const;
    /// Works for about as long as `limit` inserts take, on the nodes that `is_live` accepts.
    void advance(const std::shared_ptr<const VectorGraph>& graph, std::size_t limit,
                 const std::function<bool(Slot)>& is_live);
    /// Makes a new measurement due. The current result stays in use until that has ended.
    void expire();

  private:
    struct Measured {
        std::weak_ptr<const VectorGraph> graph;
        Slot indexed = 0;
        std::optional<std::size_t> ef;  // unset if too few nodes were live
        bool is_expired = false;
    };

    const vec::VectorStorage& rows_;
    const std::size_t nodes_min_;
    Guarded<Measured> measured_;
    std::mutex running_mutex_;  // guards the members below, and is locked before measured_
    std::unique_ptr<RecallMeasurement> running_;
    std::weak_ptr<const VectorGraph> running_graph_;
};

}  // namespace qdrantd::segment
