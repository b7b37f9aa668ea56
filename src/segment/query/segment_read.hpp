// SPDX-License-Identifier: Apache-2.0
// Lists points in id order, for scrolling and for queries without a vector.
// Thread safety: free function.
// Errors: kTimeout; those of the store.
#pragma once

#include <optional>
#include <vector>

#include "segment/query/deadline_check.hpp"
#include "segment/query/point_filter.hpp"

namespace qdrantd::segment {

/// Returns the first `limit` visible slots that match `filter`, starting at the id `from`. `filter`
/// may be null.
Result<std::vector<Slot>> slots_in_id_order(const Segment::Impl& segment, const ReadView& view,
                                            PointFilter* filter, std::optional<model::PointId> from,
                                            std::size_t limit, DeadlineCheck& deadline);

}  // namespace qdrantd::segment
