// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/segment.hpp>

#include <algorithm>
#include <array>

#include "segment/persist/store_keys.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::array kKeyFamilies{kPointsFamily, kSlotsFamily, kPayloadFamily};

}  // namespace

Segment::Impl::Impl(SegmentOptions segment_options)
    : options(std::move(segment_options)),
      config(options.config),
      column_set(std::make_shared<const VectorColumnSet>()),
      defers_points(config.optimizers.prevent_unoptimized.value_or(false)),
      optimizers_disabled(config.optimizers.is_disabled()),
      payloads(*options.store, options.number) {}

Segment::Segment(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Segment::~Segment() = default;

void Segment::erase_keys(std::uint32_t number, storage::WriteBatch& batch) {
    const auto begin = segment_begin(number);
    const auto end = segment_end(number);
    for (const auto family : kKeyFamilies)
        batch.erase_range(family, begin, end);
}

Status Segment::reclaim_keys(std::uint32_t number, storage::KvStore& store) {
    const auto begin = segment_begin(number);
    const auto end = segment_end(number);
    for (const auto family : kKeyFamilies)
        QD_TRY(store.reclaim(family, begin, end));
    return {};
}

void Segment::Impl::make_indexed_visible(const std::function<void()>& under_lock) {
    const std::lock_guard lock(visibility_mutex);
    auto limit = kNoSlot;
    if (defers_points.load()) {
        const auto vector_columns = vectors();
        for (const auto& column : vector_columns->all)
            limit = std::min(limit, column->indexed_until());
    }
    views.set_visible_limit(limit);
    if (under_lock) under_lock();
    if (limit != kNoSlot) views.make_new_points_visible(columns);
    if (lowest_deferred_tombstone == kNoSlot) return;
    // Deletions and replacements queue behind deferred points. Without optimizers that queue never
    // advances, so expose the deferred points early rather than serve a deleted point forever.
    if (optimizers_disabled.load() && lowest_deferred_tombstone < views.visible().slots)
        views.make_latest_visible();
    if (views.visible().seq == views.current().seq) lowest_deferred_tombstone = kNoSlot;
}

OpSeq Segment::visible_until() const { return impl_->views.visible().seq; }

void Segment::make_all_visible() { impl_->views.make_latest_visible(); }

SegmentInfo Segment::info() const {
    const auto& impl = *impl_;
    const auto latest = impl.views.current();
    const auto visible = impl.views.visible();
    SegmentInfo info;
    info.points = visible.live;
    if (visible.slots < latest.slots) {
        const auto tombstoned = *impl.tombstoned_slots.read();
        const auto before = visible.slots == 0 ? 0 : tombstoned.rank(visible.slots - 1);
        const auto deferred = std::uint64_t{latest.slots} - visible.slots;
        info.deferred_points = deferred - std::min(deferred, tombstoned.cardinality() - before);
    }
    info.slots = latest.slots;
    const auto vector_columns = impl.vectors();
    for (const auto& column : vector_columns->all) {
        info.indexed_vectors += column->indexed();
        info.pending_vectors += column->unindexed(latest.slots);
        info.memory_bytes += column->bytes();
        info.vector_bytes += column->vector_bytes();
    }
    for (const auto& [name, column] : vector_columns->visible)
        info.vectors[name] = {column->live(), column->unindexed(latest.slots), column->indexed()};
    info.indexed_payloads = impl.payload_index.points_indexed(*impl.tombstoned_slots.read());
    info.memory_bytes += impl.payload_index.bytes() + impl.id_tracker.bytes() +
                         std::uint64_t{latest.slots} * SlotColumns::kBytesPerSlot;
    return info;
}

IndexingProgress Segment::indexing_progress() const {
    IndexingProgress state;
    state.points = impl_->views.current().live;
    const auto vector_columns = impl_->vectors();
    for (const auto& column : vector_columns->all)
        state.indexed_vectors += column->indexed();
    return state;
}

double Segment::deleted_ratio() const {
    const auto latest = impl_->views.current();
    if (latest.slots == 0) return 0;
    return 1.0 - static_cast<double>(latest.live) / static_cast<double>(latest.slots);
}

}  // namespace qdrantd::segment
