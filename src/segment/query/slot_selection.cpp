// SPDX-License-Identifier: Apache-2.0
#include "segment/query/slot_selection.hpp"

namespace qdrantd::segment {

index::SlotSelection slots_in_view(const Segment::Impl& segment, const ReadView& view) {
    index::SlotSelection counted;
    counted.end = view.slots();
    // Those that are not listed here have left the index, or are about to.
    const auto tombstoned = *segment.tombstoned_slots.read();
    for (const auto slot : tombstoned) {
        if (slot < counted.end && !view.is_visible(segment.columns, slot)) counted.deferred.add(slot);
    }
    return counted;
}

Result<index::SlotSelection> slots_in_view(const Segment::Impl& segment, const ReadView& view,
                                          const std::optional<model::Filter>& filter,
                                          DeadlineCheck& deadline) {
    auto counted = slots_in_view(segment, view);
    if (!filter || filter->empty()) return counted;
    PointFilter points(segment, view, *filter, deadline);
    if (points.is_exact()) {
        counted.among = in_view(points.candidates()->slots, counted);
    } else {
        auto& among = counted.among.emplace();
        QD_TRY(points.each_match(view.slots(), [&](Slot slot) { among.add(slot); }));
    }
    return counted;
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
