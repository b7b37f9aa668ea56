// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/engine/segment.hpp>

#include <algorithm>
#include <array>

#include "engine/segment_impl.hpp"
#include "engine/store_keys.hpp"

namespace qdrantd::engine {
namespace {

constexpr std::array kKeyFamilies{kPointsFamily, kSlotsFamily, kPayloadFamily};

}  // namespace

Segment::Impl::Impl(SegmentOptions given)
    : options(std::move(given)),
      config(options.config),
      vector_list(std::make_shared<const VectorList>()),
      hides(config.optimizers.prevent_unoptimized.value_or(false)),
      payloads(*options.store, options.number) {}

Segment::Segment(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Segment::~Segment() = default;

void Segment::erase_keys(std::uint32_t number, store::WriteBatch& batch) {
    const auto begin = segment_begin(number);
    const auto end = segment_end(number);
    for (const auto family : kKeyFamilies)
        batch.erase_range(family, begin, end);
}

Status Segment::reclaim_keys(std::uint32_t number, store::KvStore& store) {
    const auto begin = segment_begin(number);
    const auto end = segment_end(number);
    for (const auto family : kKeyFamilies)
        QD_TRY(store.reclaim(family, begin, end));
    return {};
}

void Segment::Impl::show_indexed(const std::function<void()>& then) {
    const std::lock_guard lock(showing);
    auto until = kNoSlot;
    if (hides.load()) {
        const auto list = vectors();
        for (const auto& column : list->all)
            until = std::min(until, column->served_until());
    }
    views.show(until);
    if (then) then();
    if (until != kNoSlot) views.show_new_points(columns);
}

OpSeq Segment::shown_until() const { return impl_->views.shown().seq; }

void Segment::show_all() { impl_->views.show_latest(); }

SegmentInfo Segment::info() const {
    const auto& impl = *impl_;
    const auto now = impl.views.current();
    const auto shown = impl.views.shown();
    SegmentInfo info;
    info.points = shown.live;
    if (shown.slots < now.slots) {
        const auto ended = *impl.ended_slots.read();
        const auto before = shown.slots == 0 ? 0 : ended.rank(shown.slots - 1);
        const auto hidden = std::uint64_t{now.slots} - shown.slots;
        info.hidden_points = hidden - std::min(hidden, ended.cardinality() - before);
    }
    info.slots = now.slots;
    const auto list = impl.vectors();
    for (const auto& column : list->all) {
        info.indexed_vectors += column->indexed();
        info.pending_vectors += column->unindexed(now.slots);
        info.memory_bytes += column->bytes();
        info.vector_bytes += column->vector_bytes();
    }
    for (const auto& [name, column] : list->shown)
        info.vectors[name] = {column->live(), column->unindexed(now.slots), column->indexed()};
    info.indexed_payloads = impl.payload_index.points_indexed(*impl.ended_slots.read());
    info.memory_bytes += impl.payload_index.bytes() + impl.directory.bytes() +
                         std::uint64_t{now.slots} * SlotColumns::kBytesPerSlot;
    return info;
}

LinkingState Segment::linking() const {
    LinkingState state;
    state.points = impl_->views.current().live;
    const auto list = impl_->vectors();
    for (const auto& column : list->all)
        state.indexed_vectors += column->indexed();
    return state;
}

double Segment::dead_share() const {
    const auto now = impl_->views.current();
    if (now.slots == 0) return 0;
    return 1.0 - static_cast<double>(now.live) / static_cast<double>(now.slots);
}

}  // namespace qdrantd::engine
