// SPDX-License-Identifier: Apache-2.0
#include "segment/search/pruned_scan.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace qdrantd::segment {
namespace {

/// Where coarse codes leave more than one slot in so many, fine ones are read at once for some
/// turns.
constexpr std::size_t kFewLeft = 2;
constexpr std::size_t kTurnsByFine = 8;

}  // namespace

void PrunedScan::prune() {
    const std::size_t count = std::min(added_, kBatchSize);
    const std::size_t upcoming = added_ - count;
    std::size_t left = count;
    if (lower_bounds_.size() == wanted_) {
        const Codes codes = fine_batches_left_ > 0 ? Codes::kFine : Codes::kCoarse;
        left = codes_.prune(codes, floor_, slots_.data(), count, upcoming);
        if (fine_batches_left_ > 0) {
            --fine_batches_left_;
        } else if (left * kFewLeft > count) {
            fine_batches_left_ = kTurnsByFine;
        }
    }
    for (std::size_t i = 0; i < left; ++i) {
        codes_.prefetch_data(slots_[i]);
        survivors_[survivor_count_++] = slots_[i];
        if (survivor_count_ == survivors_.size()) estimate_survivors();
    }
    std::copy_n(slots_.data() + count, upcoming, slots_.data());
    added_ = upcoming;
}

void PrunedScan::estimate_survivors() {
    std::array<index::Estimate, kSurvivorBatchSize> estimates;
    const std::size_t count = std::exchange(survivor_count_, 0);
    codes_.estimate(survivors_.data(), count, estimates.data());
    for (std::size_t i = 0; i < count; ++i) {
        const auto [raw, margin] = estimates[i];
        if (raw + margin < floor_) continue;
        candidates_.push_back({raw + margin, survivors_[i]});
        const float least = raw - margin;
        if (!(least > floor_)) continue;
        if (lower_bounds_.size() == wanted_) {
            std::pop_heap(lower_bounds_.begin(), lower_bounds_.end(), std::greater<>{});
            lower_bounds_.pop_back();
        }
        lower_bounds_.push_back(least);
        std::push_heap(lower_bounds_.begin(), lower_bounds_.end(), std::greater<>{});
        if (lower_bounds_.size() == wanted_) floor_ = lower_bounds_.front();
    }
    if (candidates_.size() >= compact_at_) drop_below_threshold();
}

void PrunedScan::drop_below_threshold() {
    std::erase_if(candidates_, [this](const Candidate& one) { return one.most < floor_; });
    compact_at_ = std::max<std::size_t>(4096, candidates_.size() * 2);
}

std::vector<PrunedScan::Candidate> PrunedScan::take() {
    while (added_ > 0)
        prune();
    if (survivor_count_ > 0) estimate_survivors();
    drop_below_threshold();
    std::sort(candidates_.begin(), candidates_.end(),
              [](const Candidate& a, const Candidate& b) { return a.most > b.most; });
    return std::exchange(candidates_, {});
}

}  // namespace qdrantd::segment
