// SPDX-License-Identifier: Apache-2.0
#include "shard/write/segment_state.hpp"

namespace qdrantd::shard {

namespace {

class Matching final : public SelectedPoints {
  public:
    Matching(std::shared_ptr<segment::Segment> segment, segment::MatchingPoints points)
        : segment_(std::move(segment)), points_(std::move(points)) {}
    std::optional<model::PointId> next() override { return points_.next(); }

  private:
    std::shared_ptr<segment::Segment> segment_;  // outlives the points
    segment::MatchingPoints points_;
};

}  // namespace

bool SegmentState::exists(const model::PointId& id) const { return segment_->exists(id); }

Result<model::NamedVectors> SegmentState::vectors_of(const model::PointId& id) const {
    return segment_->vectors_of(id);
}

Result<std::size_t> SegmentState::payload_bytes(const model::PointId& id) const {
    return segment_->payload_bytes(id);
}

Result<std::unique_ptr<SelectedPoints>> SegmentState::matching(const model::Filter& filter) const {
    QD_ASSIGN(auto points, segment_->matching(filter));
    return std::unique_ptr<SelectedPoints>(std::make_unique<Matching>(segment_, std::move(points)));
}

Result<bool> SegmentState::matches(const model::PointId& id, const model::Filter& filter) const {
    return segment_->matches(id, filter);
}

}  // namespace qdrantd::shard
