// SPDX-License-Identifier: Apache-2.0
// Describes the slots of one view to the payload indexes, which also contain newer and tombstoned
// slots.
// Thread safety: free functions.
// Errors: kTimeout; those of the store.
#pragma once

#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/model/filter/filter.hpp>

#include "segment/query/deadline_check.hpp"
#include "segment/query/point_filter.hpp"

namespace qdrantd::segment {

index::SlotSelection slots_in_view(const Segment::Impl& segment, const ReadView& view);

/// The visible slots that match `filter`; all of them if it is absent or empty.
Result<index::SlotSelection> slots_in_view(const Segment::Impl& segment, const ReadView& view,
                                           const std::optional<model::Filter>& filter,
                                           DeadlineCheck& deadline);

/// Removes the slots that the view does not see.
Roaring in_view(Roaring slots, const index::SlotSelection& view);

}  // namespace qdrantd::segment
