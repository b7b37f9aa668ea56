// SPDX-License-Identifier: Apache-2.0
#include "segment/tenants/tenant_search.hpp"

#include <algorithm>

namespace qdrantd::segment {
namespace {

/// Unindexed points are scored by their original vectors. If they exceed this fraction, scanning
/// the quantized vectors of all candidates is about as fast.
constexpr std::uint64_t kCoveredPerUnindexedMin = 4;

}  // namespace

std::optional<TenantSearch> TenantSearch::of(std::shared_ptr<const TenantGraph> tenant,
                                             const ReadContext& read, const Roaring& candidates,
                                             Slot end) {
    if (tenant == nullptr) return std::nullopt;
    const auto members = tenant->members();
    TenantSearch result;
    result.nodes_ = std::min(tenant->graph().indexed_end(), members->nodes);
    if (result.nodes_ <= kCoveredPerUnindexedMin * (members->nodes - result.nodes_))
        return std::nullopt;
    result.unindexed_ = candidates - members->slots;
    for (Slot node = result.nodes_; node < members->nodes; ++node) {
        const auto slot = tenant->slot_of(node);
        if (candidates.contains(slot)) result.unindexed_.add(slot);
    }
    const auto unindexed = result.unindexed_.cardinality();
    const auto covered = candidates.cardinality() - unindexed;
    if (covered <= kCoveredPerUnindexedMin * unindexed) return std::nullopt;
    // The candidates include deleted points and points without this vector.
    const auto points = std::max<std::uint64_t>(members->live_points, 1);
    result.matching_nodes_ = std::min<std::uint64_t>(
        members->live_nodes * std::min(covered, points) / points, result.nodes_);
    result.tenant_ = std::move(tenant);
    result.read_ = &read;
    result.candidates_ = &candidates;
    result.end_ = end;
    return result;
}

std::vector<index::ScoredSlot> TenantSearch::search(const float* query, std::size_t k,
                                                    std::size_t ef,
                                                    const index::ScoringOptions& scoring,
                                                    index::SearchCost& cost) const {
    const auto accepts = [](const void* context, Slot node) noexcept {
        const auto& self = *static_cast<const TenantSearch*>(context);
        if (node >= self.nodes_) return false;
        const auto slot = self.tenant_->slot_of(node);
        return slot < self.end_ && self.candidates_->contains(slot) && self.read_->is_visible(slot);
    };
    const auto timed_out = [](const void* context) noexcept {
        return static_cast<const TenantSearch*>(context)->read_->passed();
    };
    const double selectivity = static_cast<double>(matching_nodes_) / nodes_;
    auto hits = tenant_->graph().index().search(
        query, k, ef, {accepts, this, selectivity, timed_out, matching_nodes_}, scoring, &cost);
    for (auto& hit : hits)
        hit.slot = tenant_->slot_of(hit.slot);
    return hits;
}

}  // namespace qdrantd::segment
