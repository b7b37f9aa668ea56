// SPDX-License-Identifier: Apache-2.0
// Adapts a segment to the PointsState that a Resolution reads (resolver.hpp).
// Usage: pass it to Resolution::start(). Call rebind() if the segment was replaced between two
// mutations.
// Thread safety: only the shard's writer may use it.
// Ownership: shares the segment. Each selection keeps its own segment alive.
#pragma once

#include <memory>

#include <qdrantd/segment/segment.hpp>

#include "shard/write/resolver.hpp"

namespace qdrantd::shard {

class SegmentState final : public PointsState {
  public:
    explicit SegmentState(std::shared_ptr<segment::Segment> segment)
        : segment_(std::move(segment)) {}
    void rebind(std::shared_ptr<segment::Segment> segment) { segment_ = std::move(segment); }

    [[nodiscard]] bool exists(const model::PointId& id) const override;
    [[nodiscard]] Result<model::NamedVectors> vectors_of(const model::PointId& id) const override;
    [[nodiscard]] Result<std::size_t> payload_bytes(const model::PointId& id) const override;
    [[nodiscard]] Result<std::unique_ptr<SelectedPoints>> matching(
        const model::Filter& filter) const override;
    [[nodiscard]] Result<bool> matches(const model::PointId& id,
                                       const model::Filter& filter) const override;

  private:
    std::shared_ptr<segment::Segment> segment_;
};

}  // namespace qdrantd::shard
