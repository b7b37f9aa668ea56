// SPDX-License-Identifier: Apache-2.0
// The slots that one view sees, for questions to the payload indexes, which also know slots that
// are newer or have ended. Thread safety: free functions. Errors: kTimeout, those of the store.
#pragma once

#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/model/filter/filter.hpp>

#include "segment/query/deadline_check.hpp"
#include "segment/query/point_filter.hpp"

namespace qdrantd::segment {

index::SlotSelection slots_in_view(const Segment::Impl& segment, const ReadView& view);

/// Of all points, or of those that match. An empty filter is none.
Result<index::SlotSelection> slots_in_view(const Segment::Impl& segment, const ReadView& view,
                                          const std::optional<model::Filter>& filter,
                                          DeadlineCheck& deadline);

/// Those of `slots` that the view sees.
Roaring in_view(Roaring slots, const index::SlotSelection& view);

}  // namespace qdrantd::segment
