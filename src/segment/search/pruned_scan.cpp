// SPDX-License-Identifier: Apache-2.0
#include "segment/search/pruned_scan.hpp"

#include <algorithm>
#include <utility>

namespace qdrantd::segment {
namespace {

/// If more than one in kSurvivorRatio slots survives the coarse codes, the next kFineBatches
/// batches go straight to the fine codes.
constexpr std::size_t kSurvivorRatio = 2;
constexpr std::size_t kFineBatches = 8;

}  // namespace

void PrunedScan::prune() {
    const std::size_t count = std::min(added_, kBatchSize);
    const std::size_t upcoming = added_ - count;
    std::size_t remaining = count;
    if (lower_bounds_.full()) {
        const Codes codes = fine_batches_left_ > 0 ? Codes::kFine : Codes::kCoarse;
        remaining = scorer_.prune(codes, threshold_, slots_.data(), count, upcoming);
        if (fine_batches_left_ > 0) {
            --fine_batches_left_;
        } else if (remaining * kSurvivorRatio > count) {
            fine_batches_left_ = kFineBatches;
        }
    }
    for (std::size_t i = 0; i < remaining; ++i) {
        scorer_.prefetch_data(slots_[i]);
        survivors_[survivor_count_++] = slots_[i];
        if (survivor_count_ == survivors_.size()) estimate_survivors();
    }
    std::copy_n(slots_.data() + count, upcoming, slots_.data());
    added_ = upcoming;
}

void PrunedScan::estimate_survivors() {
    std::array<index::Estimate, kSurvivorBatchSize> estimates;
    const std::size_t count = std::exchange(survivor_count_, 0);
    scorer_.estimate(survivors_.data(), count, estimates.data());
    for (std::size_t i = 0; i < count; ++i) {
        const auto [raw, margin] = estimates[i];
        if (raw + margin < threshold_) continue;
        candidates_.push_back({raw + margin, survivors_[i]});
        const float lower_bound = raw - margin;
        if (!(lower_bound > threshold_)) continue;
        lower_bounds_.insert(lower_bound);
        if (lower_bounds_.full()) threshold_ = lower_bounds_.worst();
    }
    if (candidates_.size() >= compact_at_) drop_below_threshold();
}

void PrunedScan::drop_below_threshold() {
    std::erase_if(candidates_, [this](const Candidate& candidate) {
        return candidate.upper_bound < threshold_;
    });
    compact_at_ = std::max<std::size_t>(4096, candidates_.size() * 2);
}

std::vector<PrunedScan::Candidate> PrunedScan::finish() {
    while (added_ > 0)
        prune();
    if (survivor_count_ > 0) estimate_survivors();
    drop_below_threshold();
    std::sort(candidates_.begin(), candidates_.end(),
              [](const Candidate& a, const Candidate& b) { return a.upper_bound > b.upper_bound; });
    return std::exchange(candidates_, {});
}

}  // namespace qdrantd::segment
