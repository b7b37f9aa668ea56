// SPDX-License-Identifier: Apache-2.0
// Iterates over the live points of a segment, for a vacuum or a digest.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <qdrantd/segment/segment.hpp>

namespace qdrantd::segment {

/// The live points of a segment as of one mutation; later mutations are not visible.
/// Thread safety: one thread. Ownership: borrows the segment and holds a read view of it.
class LivePoints {
  public:
    LivePoints(LivePoints&& other) noexcept;
    LivePoints& operator=(LivePoints&&) = delete;
    ~LivePoints();
    [[nodiscard]] OpSeq seq() const;
    using Sink = std::function<Status(OpSeq, model::Point)>;
    /// Calls `sink` with each version and point in slot order, and stops at its first error. Call
    /// it only once. For a point that was changed later, the version is inexact but at most seq().
    Status for_each(const Sink& sink) { return emit({}, sink, nullptr); }
    /// The same in the order that is best for storage (PayloadIndex::storage_order()).
    /// `positions` receives the position of each slot in that order, or kNoSlot if it is not live.
    Status for_each_in_storage_order(const Sink& sink, std::vector<Slot>* positions = nullptr);

  private:
    friend class Segment;
    struct State;
    explicit LivePoints(std::unique_ptr<State> state);
    /// `order` is a permutation of all slots, or empty for slot order.
    Status emit(const std::vector<Slot>& order, const Sink& sink, std::vector<Slot>* positions);
    std::unique_ptr<State> state_;
};

}  // namespace qdrantd::segment
