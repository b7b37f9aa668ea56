// SPDX-License-Identifier: Apache-2.0
#include "replication/log/epoch_history.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::replication {

EpochHistory::EpochHistory(const std::vector<EpochStart>& starts) {
    for (const auto& start : starts) {
        const bool follows = starts_.empty() || (start.epoch > starts_.back().epoch &&
                                                 start.first > starts_.back().first);
        if (follows && start.first.value > 0) starts_.push_back(start);
    }
}

void EpochHistory::add(LogPosition position) {
    QD_ASSERT(starts_.empty() || position.epoch >= starts_.back().epoch);
    if (starts_.empty() || position.epoch > starts_.back().epoch)
        starts_.push_back({position.epoch, position.seq});
}

void EpochHistory::truncate_after(OpSeq seq) {
    while (!starts_.empty() && starts_.back().first > seq)
        starts_.pop_back();
}

const EpochStart* EpochHistory::at(OpSeq seq) const {
    const auto after = std::upper_bound(
        starts_.begin(), starts_.end(), seq,
        [](OpSeq number, const EpochStart& start) { return number < start.first; });
    return after == starts_.begin() ? nullptr : &*std::prev(after);
}

std::optional<Epoch> EpochHistory::epoch_at(OpSeq seq) const {
    if (seq.value == 0) return Epoch(0);
    const auto* start = at(seq);
    return start == nullptr ? std::nullopt : std::optional(start->epoch);
}

OpSeq EpochHistory::start_of(OpSeq seq) const {
    const auto* start = at(seq);
    QD_ASSERT(start != nullptr);
    return start->first;
}

std::vector<EpochStart> EpochHistory::newest(std::size_t count) const {
    const auto skip = starts_.size() > count ? starts_.size() - count : 0;
    return {starts_.begin() + static_cast<std::ptrdiff_t>(skip), starts_.end()};
}

std::optional<OpSeq> last_common_seq(const EpochHistory& left, OpSeq left_last,
                                     const EpochHistory& right, OpSeq right_last) {
    auto seq = std::min(left_last, right_last);
    while (seq.value > 0) {
        const auto a = left.epoch_at(seq);
        const auto b = right.epoch_at(seq);
        if (!a || !b) return std::nullopt;
        if (*a == *b) return seq;
        // Epochs increase along a log, so the other log has no entry of the later epoch up to here.
        seq = previous(*a > *b ? left.start_of(seq) : right.start_of(seq));
    }
    return seq;
}

}  // namespace qdrantd::replication
