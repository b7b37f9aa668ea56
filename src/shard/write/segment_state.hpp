// SPDX-License-Identifier: Apache-2.0
// Adapts a segment to the PointsState that a Resolution reads (resolver.hpp).
// Thread safety: only the shard's writer may use it.
#pragma once

#include <memory>

#include <qdrantd/segment/segment.hpp>

#include "shard/write/resolver.hpp"

namespace qdrantd::shard {

class SegmentState final : public PointsState {
  public:
    explicit SegmentState(std::shared_ptr<segment::Segment> segment)
        : segment_(std::move(segment)) {}

    [[nodiscard]] bool exists(const model::PointId& id) const override {
        return segment_->exists(id);
    }
    [[nodiscard]] Result<model::NamedVectors> vectors_of(const model::PointId& id) const override {
        return segment_->vectors_of(id);
    }
    [[nodiscard]] Result<std::size_t> payload_bytes(const model::PointId& id) const override {
        return segment_->payload_bytes(id);
    }
    [[nodiscard]] Result<PointCursor> matching(const model::Filter& filter) const override {
        QD_ASSIGN(auto points, segment_->matching(filter));
        return PointCursor(Cursor{segment_, std::move(points)});
    }
    [[nodiscard]] Result<bool> matches(const model::PointId& id,
                                       const model::Filter& filter) const override {
        return segment_->matches(id, filter);
    }

  private:
    /// A vacuum may replace the segment between two mutations, so the cursor keeps its own alive.
    struct Cursor {
        std::shared_ptr<segment::Segment> segment;
        segment::MatchingPoints points;
        std::optional<model::PointId> operator()() { return points.next(); }
    };

    std::shared_ptr<segment::Segment> segment_;
};

}  // namespace qdrantd::shard
