// SPDX-License-Identifier: Apache-2.0
// Selects the best points among those that match a filter. Scores are cheaper than payloads, so if
// the filter needs payloads, they are read best first until enough points match.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "segment/query/point_filter.hpp"
#include "segment/search/top_k.hpp"

namespace qdrantd::segment {

/// The batch size for payload checks doubles from the minimum to the maximum.
inline constexpr std::size_t kPayloadBatchMin = 32;
inline constexpr std::size_t kPayloadBatchMax = 512;

/// Inserts the entries of `batch` that match the filter into `best`.
template <typename Entry>
Status insert_matching(ReadContext& read, PointFilter& filter, std::vector<Entry> batch,
                       index::BoundedHeap<Entry, HitComparator>& best) {
    const auto steps = batch.size() * 4;
    QD_TRY(filter.keep_matching(batch));
    for (const auto& entry : batch)
        best.insert(entry);
    return read.step(steps);
}

/// Checks and removes the best entries of `unchecked` until `best` is full or none are left.
/// Returns false if matches are so rare that `budget` entries were checked first.
template <typename Entry>
Result<bool> check_best_first(ReadContext& read, PointFilter& filter, std::vector<Entry>& unchecked,
                              std::size_t budget, index::BoundedHeap<Entry, HitComparator>& best) {
    const auto worse = [&best](const Entry& a, const Entry& b) { return best.better()(b, a); };
    std::make_heap(unchecked.begin(), unchecked.end(), worse);
    std::size_t spent = 0;
    for (auto size = kPayloadBatchMin; !unchecked.empty() && !best.full();
         size = std::min(size * 2, kPayloadBatchMax)) {
        if (spent >= budget) return false;
        std::vector<Entry> batch;
        for (; batch.size() < size && !unchecked.empty(); ++spent) {
            std::pop_heap(unchecked.begin(), unchecked.end(), worse);
            batch.push_back(unchecked.back());
            unchecked.pop_back();
        }
        QD_TRY(insert_matching(read, filter, std::move(batch), best));
    }
    return true;
}

/// Past this many checks among `entries`, reading the rest in slot order is cheaper.
inline std::size_t best_first_budget(std::size_t entries) {
    return std::max(kPayloadBatchMax, entries / 16);
}

/// Call offer() for slots in any order, or scan() for all candidates, then finish() once.
template <typename Entry = Hit>
class FilteredTopK {
  public:
    using Key = decltype(Entry::raw);

    /// `distance` only breaks ties; see HitComparator.
    FilteredTopK(ReadContext& read, PointFilter& filter, std::size_t limit,
                 model::Distance distance = model::Distance::kDot)
        : read_(read),
          filter_(filter),
          is_exact_(filter.is_exact()),
          best_(limit, HitComparator(read.columns(), distance)) {}

    /// Whether least() can prune offers, which requires that no payload check is outstanding.
    [[nodiscard]] bool bounded() const { return is_exact_; }
    /// The key below which offers are ignored, or nullopt if there is no such bound yet.
    [[nodiscard]] std::optional<Key> least() const {
        if (best_.size() == 0 || !best_.full()) return std::nullopt;
        return best_.worst().raw;
    }
    [[nodiscard]] std::size_t limit() const { return best_.capacity(); }
    /// Whether the slot is visible and may match the filter.
    [[nodiscard]] bool is_eligible(Slot slot) const {
        // Test the filter first, because its bitmap is cached and the slot columns are not.
        return slot < read_.view().slots() && filter_.may_match(slot) && read_.is_visible(slot);
    }
    /// Each slot may be offered only once.
    void offer(Slot slot, Key key) {
        if (limit() == 0 || (best_.full() && key < best_.worst().raw) || !is_eligible(slot)) return;
        if (is_exact_) {
            best_.insert({slot, key});
        } else {
            unchecked_.push_back({slot, key});
        }
    }
    /// Offers every candidate from `begin` up to `end` for which `key_of(slot)` returns a key.
    /// `cost` is the number of DeadlineCheck steps per key.
    template <typename KeyOf>
    Status scan(const KeyOf& key_of, std::size_t cost, Slot begin = 0, Slot end = kNoSlot) {
        if (limit() == 0) return {};
        end = std::min(end, read_.view().slots());
        const auto offer_slot = [&](Slot slot) -> Status {
            if (!is_eligible(slot)) return read_.step();
            if (const std::optional<Key> key = key_of(slot)) offer(slot, *key);
            return read_.step(cost);
        };
        if (filter_.candidates()) {
            const auto& slots = filter_.candidates()->slots;
            auto at = slots.begin();
            at.equalorlarger(begin);
            for (const auto last = slots.end(); at != last && *at < end; ++at)
                QD_TRY(offer_slot(*at));
            return {};
        }
        for (Slot slot = begin; slot < end; ++slot)
            QD_TRY(offer_slot(slot));
        return {};
    }
    /// Returns at most limit() entries, best first.
    Result<std::vector<Entry>> finish() {
        if (is_exact_) return best_.release();
        QD_ASSIGN(const bool is_done,
                  check_best_first(read_, filter_, unchecked_, best_first_budget(unchecked_.size()),
                                   best_));
        if (is_done) return best_.release();
        std::sort(unchecked_.begin(), unchecked_.end(),
                  [](const Entry& a, const Entry& b) { return a.slot < b.slot; });
        for (auto at = unchecked_.begin(); at != unchecked_.end();) {
            const auto begin = at;
            at += std::min<std::ptrdiff_t>(kPayloadBatchMax, unchecked_.end() - at);
            QD_TRY(insert_matching(read_, filter_, std::vector<Entry>(begin, at), best_));
        }
        return best_.release();
    }

  private:
    ReadContext& read_;
    PointFilter& filter_;
    const bool is_exact_;
    std::vector<Entry> unchecked_;                   // offers that still need a filter check
    index::BoundedHeap<Entry, HitComparator> best_;  // empty until finish() unless is_exact_
};

}  // namespace qdrantd::segment
