// SPDX-License-Identifier: Apache-2.0
// The points of a segment as what a Resolution asks (resolver.hpp). How to use: give it to
// Resolution::start(); rebind() where the shard's segment was replaced between two effects.
// Thread safety: one thread, the shard's writer. Ownership: shares the segment; selections keep
// theirs.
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
