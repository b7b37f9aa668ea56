// SPDX-License-Identifier: Apache-2.0
// Posting lists sorted by value and stored in blocks, which makes scans and inserts cheap while
// staying as compact as an array.
// How to use: call add() and remove() as payloads change, then query a value or a range. For a bulk
// load, buffer_changes() defers the changes so that they can be sorted together.
// Invariants: no block and no entry is empty, and a block has at most kBlockEntries entries.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <qdrantd/model/filter/match.hpp>

#include "index/postings/radix_sort.hpp"
#include "index/postings/slot_list.hpp"

namespace qdrantd::index {

/// Value is an integer or a double other than NaN. Ranges are model::Range or model::ExactRange.
template <typename Value>
class SortedPostings {
  public:
    void add(Value value, Slot slot) {
        if (buffered_) return buffered_->push_back({value, slot, true});
        if (blocks_.empty()) blocks_.emplace_back();
        auto block = blocks_.begin() + static_cast<std::ptrdiff_t>(block_of(value));
        auto entry = entry_of(*block, value);
        if (entry == block->entries.end() || entry->value != value) {
            entry = block->entries.insert(entry, Entry{value, {}});
        }
        const auto before = entry->slots.size();
        list_bytes_ -= entry->slots.heap_bytes();
        entry->slots.add(slot);
        list_bytes_ += entry->slots.heap_bytes();
        block->members += entry->slots.size() - before;
        if (block->entries.size() > kBlockEntries) split(block);
    }

    void remove(Value value, Slot slot) {
        if (buffered_) return buffered_->push_back({value, slot, false});
        if (blocks_.empty()) return;
        const auto block = blocks_.begin() + static_cast<std::ptrdiff_t>(block_of(value));
        const auto entry = entry_of(*block, value);
        if (entry == block->entries.end() || entry->value != value) return;
        const auto before = entry->slots.size();
        list_bytes_ -= entry->slots.heap_bytes();
        entry->slots.remove(slot);
        list_bytes_ += entry->slots.heap_bytes();
        block->members -= before - entry->slots.size();
        if (entry->slots.size() == 0) block->entries.erase(entry);
        if (block->entries.empty()) blocks_.erase(block);
    }

    struct Change {
        Value value;
        Slot slot;
        bool is_added;
    };
    using Changes = std::vector<Change>;
    /// Buffers all changes until apply_sorted(). The postings must not be queried meanwhile.
    void buffer_changes() { buffered_.emplace(); }
    /// Takes the changes buffered so far, for from_changes(). REQUIRES: changes are being buffered.
    [[nodiscard]] Changes take_buffered() { return std::exchange(*buffered_, {}); }
    /// Builds the postings that result from applying `changes` to empty ones.
    [[nodiscard]] static SortedPostings from_changes(Changes changes) {
        radix_sort(changes, [](const Change& change) { return radix_key(change.value); });
        SortedPostings sorted;
        for (auto change = changes.begin(); change != changes.end();) {
            Entry entry{change->value, {}};
            for (; change != changes.end() && change->value == entry.value; ++change) {
                if (change->is_added) {
                    entry.slots.add(change->slot);
                } else {
                    entry.slots.remove(change->slot);
                }
            }
            if (entry.slots.size() > 0) sorted.append(std::move(entry));
        }
        return sorted;
    }
    /// Adopts `sorted` and applies the changes buffered since take_buffered(). REQUIRES: changes
    /// are being buffered.
    void apply_sorted(SortedPostings sorted) {
        const auto later = take_buffered();
        *this = std::move(sorted);
        for (const auto& change : later) {
            if (change.is_added) {
                add(change.value, change.slot);
            } else {
                remove(change.value, change.slot);
            }
        }
    }

    /// Returns null if no slot has the value.
    [[nodiscard]] const SlotList* find(Value value) const {
        if (blocks_.empty()) return nullptr;
        const auto& block = blocks_[block_of(value)];
        const auto entry = entry_of(block, value);
        return entry == block.entries.end() || entry->value != value ? nullptr : &entry->slots;
    }

    template <typename Bounds = model::Range>
    void gather(const Bounds& range, SlotUnionBuilder& out) const {
        const auto [begin, end] = positions_of(range);
        gather_between(begin, end, out);
    }
    /// Gathers the values that are not in the range.
    template <typename Bounds = model::Range>
    void gather_outside(const Bounds& range, SlotUnionBuilder& out) const {
        const auto [begin, end] = positions_of(range);
        gather_between({}, begin, out);
        gather_between(end, {blocks_.size(), 0}, out);
    }

    /// Counts the (value, slot) pairs in the range, without reading blocks that it fully covers.
    template <typename Bounds = model::Range>
    [[nodiscard]] std::uint64_t count(const Bounds& range) const {
        std::uint64_t sum = 0;
        const auto [begin, end] = positions_of(range);
        each_block(begin, end, [&](const Block& block, std::span<const Entry> entries) {
            if (entries.size() == block.entries.size()) {
                sum += block.members;
                return;
            }
            for (const auto& entry : entries)
                sum += entry.slots.size();
        });
        return sum;
    }

    /// Iterates over the values. Any change invalidates it.
    class Cursor;
    /// Iterates upwards from the lower bounds of `range`, or downwards from its upper bounds.
    template <typename Bounds>
    [[nodiscard]] Cursor from(const Bounds& range, bool descending) const;

    [[nodiscard]] bool empty() const { return blocks_.empty(); }

    [[nodiscard]] std::size_t bytes() const {
        std::size_t sum = list_bytes_ + blocks_.capacity() * sizeof(Block);
        if (buffered_) sum += buffered_->capacity() * sizeof(Change);
        for (const auto& block : blocks_)
            sum += block.entries.capacity() * sizeof(Entry);
        return sum;
    }

  private:
    static constexpr std::size_t kBlockEntries = 256;

    struct Entry {
        Value value;
        SlotList slots;
    };
    struct Block {
        std::vector<Entry> entries;
        std::uint64_t members = 0;
    };
    struct Position {
        std::size_t block = 0, entry = 0;
        auto operator<=>(const Position&) const = default;
    };

    /// Returns the block in which the value belongs. REQUIRES: there is at least one block.
    [[nodiscard]] std::size_t block_of(Value value) const {
        const auto after =
            std::partition_point(blocks_.begin(), blocks_.end(), [&](const Block& block) {
                return !block.entries.empty() && block.entries.front().value <= value;
            });
        const auto position = static_cast<std::size_t>(after - blocks_.begin());
        return position == 0 ? 0 : position - 1;
    }
    template <typename AnyBlock>
    static auto entry_of(AnyBlock& block, Value value) {
        return std::partition_point(block.entries.begin(), block.entries.end(),
                                    [&](const Entry& entry) { return entry.value < value; });
    }

    /// REQUIRES: the entry's value is larger than all others.
    void append(Entry entry) {
        if (blocks_.empty() || blocks_.back().entries.size() == kBlockEntries) {
            blocks_.emplace_back().entries.reserve(kBlockEntries);
        }
        list_bytes_ += entry.slots.heap_bytes();
        blocks_.back().members += entry.slots.size();
        blocks_.back().entries.push_back(std::move(entry));
    }

    void split(typename std::vector<Block>::iterator block) {
        Block upper;
        const auto middle = block->entries.begin() + static_cast<std::ptrdiff_t>(kBlockEntries / 2);
        upper.entries.assign(std::make_move_iterator(middle),
                             std::make_move_iterator(block->entries.end()));
        block->entries.erase(middle, block->entries.end());
        for (const auto& entry : upper.entries)
            upper.members += entry.slots.size();
        block->members -= upper.members;
        blocks_.insert(block + 1, std::move(upper));
    }

    /// A NaN bound makes the range empty.
    template <typename Bounds>
    static bool is_below(const Bounds& range, Value value) {
        return (range.gt && !(model::compare_numbers(value, *range.gt) > 0)) ||
               (range.gte && !(model::compare_numbers(value, *range.gte) >= 0));
    }

    template <typename Bounds>
    static bool is_above(const Bounds& range, Value value) {
        return (range.lt && !(model::compare_numbers(value, *range.lt) < 0)) ||
               (range.lte && !(model::compare_numbers(value, *range.lte) <= 0));
    }

    /// Returns the first entry for which `is_before` is false, or {blocks_.size(), 0}.
    template <typename IsBefore>
    [[nodiscard]] Position first_not(IsBefore is_before) const {
        const auto block = std::partition_point(
            blocks_.begin(), blocks_.end(),
            [&](const Block& candidate) { return is_before(candidate.entries.back()); });
        if (block == blocks_.end()) return {blocks_.size(), 0};
        const auto entry =
            std::partition_point(block->entries.begin(), block->entries.end(), is_before);
        return {static_cast<std::size_t>(block - blocks_.begin()),
                static_cast<std::size_t>(entry - block->entries.begin())};
    }
    /// Returns the first entry of the range and the first one after it.
    template <typename Bounds>
    [[nodiscard]] std::pair<Position, Position> positions_of(const Bounds& range) const {
        const auto begin = first_not([&](const Entry& e) { return is_below(range, e.value); });
        const auto end = first_not([&](const Entry& e) { return !is_above(range, e.value); });
        return {begin, std::max(begin, end)};
    }
    /// Visits each block with those of its entries that lie in [begin, end).
    template <typename Visit>
    void each_block(Position begin, Position end, Visit visit) const {
        for (auto at = begin; at < end; at = {at.block + 1, 0}) {
            const auto& block = blocks_[at.block];
            const auto stop = at.block == end.block ? end.entry : block.entries.size();
            visit(block, std::span(block.entries).subspan(at.entry, stop - at.entry));
        }
    }
    void gather_between(Position begin, Position end, SlotUnionBuilder& out) const {
        each_block(begin, end, [&](const Block& /*block*/, std::span<const Entry> entries) {
            for (const auto& entry : entries)
                out.add(entry.slots);
        });
    }

    std::vector<Block> blocks_;
    std::size_t list_bytes_ = 0;  // The heap memory of all slot lists.
    std::optional<Changes> buffered_;
};

template <typename Value>
class SortedPostings<Value>::Cursor {
  public:
    [[nodiscard]] bool at_end() const { return block_ == postings_->blocks_.size(); }
    /// REQUIRES: !at_end(), as for the methods below.
    [[nodiscard]] Value value() const { return here().value; }
    [[nodiscard]] const SlotList& slots() const { return here().slots; }
    void next() {
        const auto& blocks = postings_->blocks_;
        if (descending_) {
            if (entry_ > 0) {
                --entry_;
            } else if (block_ > 0) {
                entry_ = blocks[--block_].entries.size() - 1;
            } else {
                block_ = blocks.size();
            }
        } else if (++entry_ == blocks[block_].entries.size()) {
            ++block_;
            entry_ = 0;
        }
    }

  private:
    friend class SortedPostings;
    Cursor(const SortedPostings& postings, std::size_t block, std::size_t entry, bool descending)
        : postings_(&postings), block_(block), entry_(entry), descending_(descending) {}
    [[nodiscard]] const Entry& here() const { return postings_->blocks_[block_].entries[entry_]; }

    const SortedPostings* postings_;
    std::size_t block_;
    std::size_t entry_;
    bool descending_;
};

template <typename Value>
template <typename Bounds>
typename SortedPostings<Value>::Cursor SortedPostings<Value>::from(const Bounds& range,
                                                                   bool descending) const {
    if (!descending) {
        const auto first = first_not([&](const Entry& e) { return is_below(range, e.value); });
        return {*this, first.block, first.entry, descending};
    }
    const auto end = first_not([&](const Entry& e) { return !is_above(range, e.value); });
    Cursor cursor(*this, end.block, end.entry, descending);
    cursor.next();  // Steps back to the last entry before `end`, if there is one.
    return cursor;
}

}  // namespace qdrantd::index
