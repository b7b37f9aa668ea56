// SPDX-License-Identifier: Apache-2.0
// Computes what Segment::info() and Segment::memory() report.
#pragma once

#include "segment/points/indexed_payloads.hpp"

namespace qdrantd::segment {

SegmentInfo collect_info(const PointTable& points, const VectorColumnSet& vectors,
                         const index::PayloadIndex& payload_index);
/// Each component reports its own memory. Files are attributed by name, which contains the number
/// of their column (docs/formats/segment.md).
model::MemoryReport collect_memory(const SegmentOptions& options, const PointTable& points,
                                   const VectorColumnSet& vectors,
                                   const index::PayloadIndex& payload_index);

}  // namespace qdrantd::segment
