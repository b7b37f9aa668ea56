// SPDX-License-Identifier: Apache-2.0
// Selects the points with the largest keys among those that match a filter. Call offer() for slots
// in any order, or scan() for all candidates, then take() once. Keys are cheaper than payloads, so
// if the filter needs payloads, they are read best first until enough points match.
//
// Thread safety: not thread-safe; create one per read.
// Ownership: borrows all constructor arguments.
// Errors: kTimeout; those of the store.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "segment/query/deadline_check.hpp"
#include "segment/query/point_filter.hpp"

namespace qdrantd::segment {

/// Which of two points with equal keys comes first.
enum class TieBreak : std::uint8_t { kLargerId, kSmallerId };

template <typename Key>
class FilteredTopK {
  public:
    struct Entry {
        Slot slot = kNoSlot;
        Key key{};
    };

    /// `filter` may be null.
    FilteredTopK(const Segment::Impl& segment, const ReadView& view, PointFilter* filter,
                 std::size_t limit, DeadlineCheck& deadline, TieBreak ties = TieBreak::kLargerId)
        : segment_(segment),
          view_(view),
          filter_(filter),
          limit_(limit),
          deadline_(deadline),
          ties_(ties),
          unchecked_(filter != nullptr && !filter->is_exact()) {}

    /// Whether least() can prune offers, which requires that no payload check is outstanding.
    [[nodiscard]] bool bounded() const { return !unchecked_; }
    /// The key below which offers are ignored, or nullopt if there is no such bound yet.
    [[nodiscard]] std::optional<Key> least() const {
        if (unchecked_ || best_.empty() || best_.size() < limit_) return std::nullopt;
        return best_.front().key;
    }
    [[nodiscard]] std::size_t limit() const { return limit_; }
    /// Whether the slot is visible and may match the filter.
    [[nodiscard]] bool is_eligible(Slot slot) const {
        // Test the filter first, because its bitmap is cached and the slot columns are not.
        return slot < view_.slots() && (filter_ == nullptr || filter_->may_match(slot)) &&
               view_.is_visible(segment_.columns, slot);
    }
    /// Each slot may be offered only once.
    void offer(Slot slot, Key key) {
        if (limit_ == 0) return;
        if (!unchecked_ && best_.size() == limit_ && key < best_.front().key) return;
        if (!is_eligible(slot)) return;
        if (unchecked_) {
            all_.push_back({slot, key});
        } else {
            push({slot, key});
        }
    }
    /// Offers every candidate for which `key_of(slot)` returns a key. `cost` is the number of
    /// DeadlineCheck steps per key.
    template <typename KeyOf>
    Status scan(const KeyOf& key_of, std::size_t cost) {
        return scan(key_of, cost, 0, view_.slots());
    }
    /// The same for slots from `begin` up to, but not including, `end`.
    template <typename KeyOf>
    Status scan(const KeyOf& key_of, std::size_t cost, Slot begin, Slot end) {
        if (limit_ == 0) return {};
        const auto offer_slot = [&](Slot slot) -> Status {
            if (!is_eligible(slot)) return deadline_.step();
            if (const std::optional<Key> key = key_of(slot)) offer(slot, *key);
            return deadline_.step(cost);
        };
        if (filter_ != nullptr && filter_->candidates()) {
            const auto& slots = filter_->candidates()->slots;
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
    /// Returns at most `limit` entries, best first.
    Result<std::vector<Entry>> take() {
        if (unchecked_) QD_TRY(check_all());
        std::sort_heap(best_.begin(), best_.end(), better());
        return std::move(best_);
    }

  private:
    /// The batch size for payload checks doubles from the minimum to the maximum.
    static constexpr std::size_t kPayloadBatchMin = 32;
    static constexpr std::size_t kPayloadBatchMax = 512;

    [[nodiscard]] auto better() const {
        return [this](const Entry& a, const Entry& b) {
            if (a.key != b.key) return a.key > b.key;
            const auto& left = segment_.columns.id[a.slot];
            const auto& right = segment_.columns.id[b.slot];
            return ties_ == TieBreak::kLargerId ? left > right : left < right;
        };
    }
    void push(Entry entry) {
        if (best_.size() < limit_) {
            best_.push_back(entry);
            std::push_heap(best_.begin(), best_.end(), better());
        } else if (better()(entry, best_.front())) {
            std::pop_heap(best_.begin(), best_.end(), better());
            best_.back() = entry;
            std::push_heap(best_.begin(), best_.end(), better());
        }
    }
    /// Pushes the entries of `batch` that match the filter.
    Status check(const std::vector<Entry>& batch) {
        std::vector<Slot> slots;
        slots.reserve(batch.size());
        for (const auto& entry : batch)
            slots.push_back(entry.slot);
        QD_TRY(filter_->keep_matching(slots));
        auto kept = slots.begin();
        for (const auto& entry : batch) {
            if (kept == slots.end()) break;
            if (*kept != entry.slot) continue;
            ++kept;
            push(entry);
        }
        return deadline_.step(batch.size() * 4);
    }
    Status check_all() {
        const auto worse = [better = better()](const Entry& a, const Entry& b) {
            return better(b, a);
        };
        std::make_heap(all_.begin(), all_.end(), worse);
        std::vector<Entry> batch;
        // Past this budget, matches are rare, and reading the rest in slot order is cheaper.
        const auto budget = std::max(kPayloadBatchMax, all_.size() / 16);
        std::size_t spent = 0;
        for (auto batch_size = kPayloadBatchMin; !all_.empty() && spent < budget;
             batch_size = std::min(batch_size * 2, kPayloadBatchMax)) {
            if (best_.size() == limit_) return {};
            batch.clear();
            while (batch.size() < batch_size && !all_.empty()) {
                std::pop_heap(all_.begin(), all_.end(), worse);
                batch.push_back(all_.back());
                all_.pop_back();
            }
            spent += batch.size();
            QD_TRY(check(batch));
        }
        if (best_.size() == limit_) return {};
        std::sort(all_.begin(), all_.end(),
                  [](const Entry& a, const Entry& b) { return a.slot < b.slot; });
        for (std::size_t at = 0; at < all_.size(); at += kPayloadBatchMax) {
            const auto end = std::min(at + kPayloadBatchMax, all_.size());
            batch.assign(all_.begin() + static_cast<std::ptrdiff_t>(at),
                         all_.begin() + static_cast<std::ptrdiff_t>(end));
            QD_TRY(check(batch));
        }
        return {};
    }

    const Segment::Impl& segment_;
    const ReadView& view_;
    PointFilter* const filter_;
    const std::size_t limit_;
    DeadlineCheck& deadline_;
    const TieBreak ties_;
    const bool unchecked_;     // offered slots still need a filter check
    std::vector<Entry> all_;   // unchecked offers
    std::vector<Entry> best_;  // a heap with the worst entry first
};

}  // namespace qdrantd::segment
