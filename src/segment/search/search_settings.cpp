// SPDX-License-Identifier: Apache-2.0
#include "segment/search/search_settings.hpp"

#include <algorithm>
#include <cmath>

#include <qdrantd/vector/distance.hpp>

#include "segment/query/query_plan.hpp"

namespace qdrantd::segment {

std::size_t search_ef(const model::SearchParams& params, const GraphManager::Tuning& tuning,
                      std::uint64_t limit, Slot indexed, std::optional<std::size_t> calibrated) {
    // The calibration measures recall@10, so a larger limit still widens the search.
    if (calibrated && !params.hnsw_ef) return std::max(*calibrated, effective_ef(limit, indexed));
    return effective_ef(std::max(params.hnsw_ef.value_or(tuning.ef_construct), limit), indexed);
}

SearchSettings::SearchSettings(const ReadContext& read, const model::QueryRequest& request,
                               const GraphManager& graphs, model::Distance metric)
    : params(request.params),
      tuning(graphs.tuning()),
      distance(metric),
      threshold(request.score_threshold),
      limit(read.clamp_limit(request.limit)),
      rescores(
          !tuning.quantization ||
          params.rescore.value_or(index::QuantizationOptions::of(*tuning.quantization).rescored)) {}

bool SearchSettings::passes_threshold(float raw) const noexcept {
    if (!threshold) return true;
    const auto score = vec::score_from_raw(distance, raw);
    return vec::larger_is_better(distance) ? score > *threshold : score < *threshold;
}

std::size_t SearchSettings::rescored_count() const {
    constexpr std::size_t kRescoreFactor = 4;
    constexpr std::size_t kRescoreExtra = 100;
    // Explicit oversampling never rescores fewer candidates than the default.
    const auto requested = static_cast<double>(limit) * params.oversampling.value_or(0);
    return std::max(static_cast<std::size_t>(std::min(requested, 1e9)),
                    limit * kRescoreFactor + kRescoreExtra);
}

GraphFilter::GraphFilter(const ReadContext& read, Slot indexed_end, const FilterCandidates* among,
                         const InnerVectors* inner)
    : read_(read), indexed_end_(indexed_end), among_(among), inner_(inner) {
    const auto slots = static_cast<double>(std::max<Slot>(read.view().slots(), 1));
    selectivity_ = static_cast<double>(read.view().live()) / slots;
    if (among == nullptr) return;
    candidates_ = among->slots.cardinality();
    selectivity_ = std::min(1.0, selectivity_ * (static_cast<double>(candidates_) / slots));
    if (inner != nullptr || selectivity_ < index::kPostFilterSelectivityMin)
        bits_ = among->bits().data();
}

index::SlotFilter GraphFilter::for_graph(std::size_t nodes) const {
    const auto timed_out = [](const void* context) noexcept {
        return static_cast<const GraphFilter*>(context)->read_.passed();
    };
    index::SlotFilter filter{accepts_visible, this, selectivity_, timed_out, candidates_};
    if (inner_ != nullptr) filter.accepts = accepts_inner;
    if (among_ == nullptr) return filter;
    if (inner_ == nullptr) {
        filter.accepts = bits_ != nullptr ? accepts_bit : accepts_candidate;
    } else {
        filter.work_limit =
            static_cast<std::size_t>(std::ceil(selectivity_ * static_cast<double>(nodes)));
    }
    return filter;
}

bool GraphFilter::accepts_visible(const void* context, Slot slot) noexcept {
    const auto& self = *static_cast<const GraphFilter*>(context);
    return slot < self.indexed_end_ && self.read_.is_visible(slot);
}

bool GraphFilter::accepts_bit(const void* context, Slot slot) noexcept {
    const auto& self = *static_cast<const GraphFilter*>(context);
    return slot < self.indexed_end_ && ((self.bits_[slot / 64] >> (slot % 64)) & 1) != 0 &&
           self.read_.is_visible(slot);
}

bool GraphFilter::accepts_candidate(const void* context, Slot slot) noexcept {
    return accepts_visible(context, slot) &&
           static_cast<const GraphFilter*>(context)->among_->slots.contains(slot);
}

bool GraphFilter::accepts_inner(const void* context, Slot node) noexcept {
    const auto& self = *static_cast<const GraphFilter*>(context);
    const auto slot = self.inner_->slot_of(node);
    return self.bits_ != nullptr ? accepts_bit(context, slot) : accepts_visible(context, slot);
}

}  // namespace qdrantd::segment
