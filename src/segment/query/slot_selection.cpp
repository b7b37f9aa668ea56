// SPDX-License-Identifier: Apache-2.0
#include "segment/query/slot_selection.hpp"

namespace qdrantd::segment {

index::SlotSelection slots_in_view(const Segment::Impl& segment, const ReadView& view) {
    index::SlotSelection selection;
    selection.end = view.slots();
    // Tombstoned slots that are missing here have been purged from the index, or are about to be.
    const auto tombstoned = *segment.tombstoned_slots.read();
    for (const auto slot : tombstoned) {
        if (slot < selection.end && !view.is_visible(segment.columns, slot))
            selection.deferred.add(slot);
    }
    return selection;
}

Result<index::SlotSelection> slots_in_view(const Segment::Impl& segment, const ReadView& view,
                                           const std::optional<model::Filter>& filter,
                                           DeadlineCheck& deadline) {
    auto selection = slots_in_view(segment, view);
    if (!filter || filter->empty()) return selection;
    PointFilter points(segment, view, *filter, deadline);
    if (points.is_exact()) {
        selection.among = in_view(points.candidates()->slots, selection);
    } else {
        auto& among = selection.among.emplace();
        QD_TRY(points.each_match(view.slots(), [&](Slot slot) { among.add(slot); }));
    }
    return selection;
}

Roaring in_view(Roaring slots, const index::SlotSelection& view) {
    slots -= view.deferred;
    auto newer = slots.begin();
    newer.equalorlarger(view.end);
    std::vector<Slot> unseen;
    for (; newer != slots.end(); ++newer)
        unseen.push_back(*newer);
    for (const auto slot : unseen)
        slots.remove(slot);
    return slots;
}

}  // namespace qdrantd::segment
