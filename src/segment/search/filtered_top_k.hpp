// SPDX-License-Identifier: Apache-2.0
// The best points by any key, larger first, of those that match a filter. How to use: offer() slots
// in any order, or scan() all that the filter leaves; then take() once. Keys cost less than
// payloads: where payloads decide about the filter, they are read from the best on, until there are
// enough. Thread safety: none; one per read. Ownership: borrows all it is given. Errors: kTimeout,
// those of the store.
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

    /// Whether small keys stop to count before take().
    [[nodiscard]] bool bounded() const { return !unchecked_; }
    /// Smaller keys do not count; none while all do.
    [[nodiscard]] std::optional<Key> least() const {
        if (unchecked_ || best_.empty() || best_.size() < limit_) return std::nullopt;
        return best_.front().key;
    }
    [[nodiscard]] std::size_t limit() const { return limit_; }
    /// False for a slot that does not count, whatever its key.
    [[nodiscard]] bool is_eligible(Slot slot) const {
        // The filter first: what it asks is in the cache, the columns of slots are not.
        return slot < view_.slots() && (filter_ == nullptr || filter_->may_match(slot)) &&
               view_.is_visible(segment_.columns, slot);
    }
    /// Each slot once.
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
    /// Offers the slots that the filter leaves with the keys that `key_of(slot)` gives, if any.
    /// `cost`: steps of the deadline that one key takes.
    template <typename KeyOf>
    Status scan(const KeyOf& key_of, std::size_t cost) {
        return scan(key_of, cost, 0, view_.slots());
    }
    /// The same for slots from `begin` up to, but not including, `end`.
    template <typename KeyOf>
    Status scan(const KeyOf& key_of, std::size_t cost, Slot begin, Slot end) {
        if (limit_ == 0) return {};
        const auto one = [&](Slot slot) -> Status {
            if (!is_eligible(slot)) return deadline_.step();
            if (const std::optional<Key> key = key_of(slot)) offer(slot, *key);
            return deadline_.step(cost);
        };
        if (filter_ != nullptr && filter_->candidates()) {
            const auto& slots = filter_->candidates()->slots;
            auto at = slots.begin();
            at.equalorlarger(begin);
            for (const auto last = slots.end(); at != last && *at < end; ++at)
                QD_TRY(one(*at));
            return {};
        }
        for (Slot slot = begin; slot < end; ++slot)
            QD_TRY(one(slot));
        return {};
    }
    /// Best first, at most `limit`.
    Result<std::vector<Entry>> take() {
        if (unchecked_) QD_TRY(check_all());
        std::sort_heap(best_.begin(), best_.end(), better());
        return std::move(best_);
    }

  private:
    /// Payloads read at once, growing from the first to the last.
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
    /// Pushes those of `part` that match.
    Status check(const std::vector<Entry>& part) {
        std::vector<Slot> slots;
        slots.reserve(part.size());
        for (const auto& entry : part)
            slots.push_back(entry.slot);
        QD_TRY(filter_->keep_matching(slots));
        auto kept = slots.begin();
        for (const auto& entry : part) {
            if (kept == slots.end()) break;
            if (*kept != entry.slot) continue;
            ++kept;
            push(entry);
        }
        return deadline_.step(part.size() * 4);
    }
    Status check_all() {
        const auto worse = [better = better()](const Entry& a, const Entry& b) {
            return better(b, a);
        };
        std::make_heap(all_.begin(), all_.end(), worse);
        std::vector<Entry> part;
        // Where matches are so rare, the rest is read in the order of the store, which costs less.
        const auto budget = std::max(kPayloadBatchMax, all_.size() / 16);
        std::size_t spent = 0;
        for (auto turn = kPayloadBatchMin; !all_.empty() && spent < budget;
             turn = std::min(turn * 2, kPayloadBatchMax)) {
            if (best_.size() == limit_) return {};
            part.clear();
            while (part.size() < turn && !all_.empty()) {
                std::pop_heap(all_.begin(), all_.end(), worse);
                part.push_back(all_.back());
                all_.pop_back();
            }
            spent += part.size();
            QD_TRY(check(part));
        }
        if (best_.size() == limit_) return {};
        std::sort(all_.begin(), all_.end(),
                  [](const Entry& a, const Entry& b) { return a.slot < b.slot; });
        for (std::size_t at = 0; at < all_.size(); at += kPayloadBatchMax) {
            const auto end = std::min(at + kPayloadBatchMax, all_.size());
            part.assign(all_.begin() + static_cast<std::ptrdiff_t>(at),
                        all_.begin() + static_cast<std::ptrdiff_t>(end));
            QD_TRY(check(part));
        }
        return {};
    }

    const Segment::Impl& segment_;
    const ReadView& view_;
    PointFilter* const filter_;
    const std::size_t limit_;
    DeadlineCheck& deadline_;
    const TieBreak ties_;
    const bool unchecked_;     // payloads, or what else the filter asks for
    std::vector<Entry> all_;   // that may match
    std::vector<Entry> best_;  // a heap, the worst in front
};

}  // namespace qdrantd::segment
