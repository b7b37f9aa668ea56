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
#include <utility>
#include <vector>

#include <qdrantd/model/filter/match.hpp>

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
        std::stable_sort(changes.begin(), changes.end(),
                         [](const Change& a, const Change& b) { return a.value < b.value; });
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
        scan(
            range, [&](const Entry& entry) { out.add(entry.slots); },
            [](const Block&) { return false; });
    }

    /// Counts the (value, slot) pairs in the range, without reading blocks that it fully covers.
    template <typename Bounds = model::Range>
    [[nodiscard]] std::uint64_t count(const Bounds& range) const {
        std::uint64_t sum = 0;
        scan(
            range, [&](const Entry& entry) { sum += entry.slots.size(); },
            [&](const Block& block) {
                sum += block.members;
                return true;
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

    /// Passes each block that lies entirely inside the range to `on_block`. Passes the entries of
    /// the other blocks, and of those for which `on_block` returns false, to `on_entry`.
    template <typename Bounds, typename OnEntry, typename OnBlock>
    void scan(const Bounds& range, OnEntry on_entry, OnBlock on_block) const {
        const auto inside = [&](const Entry& e) { return model::within(range, e.value); };
        auto block = std::partition_point(blocks_.begin(), blocks_.end(), [&](const Block& b) {
            return is_below(range, b.entries.back().value);
        });
        for (; block != blocks_.end(); ++block) {
            const auto& entries = block->entries;
            const bool to_the_end = inside(entries.back());
            if (to_the_end && inside(entries.front()) && on_block(*block)) continue;
            auto entry = std::partition_point(entries.begin(), entries.end(), [&](const Entry& e) {
                return is_below(range, e.value);
            });
            for (; entry != entries.end() && inside(*entry); ++entry)
                on_entry(*entry);
            if (!to_the_end) break;
        }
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
    const auto below = [&](const Entry& entry) { return is_below(range, entry.value); };
    const auto fits = [&](const Entry& entry) { return !is_above(range, entry.value); };
    const auto position = [](const auto& list, const auto& at) {
        return static_cast<std::size_t>(at - list.begin());
    };
    if (!descending) {
        const auto block = std::partition_point(
            blocks_.begin(), blocks_.end(),
            [&](const Block& candidate) { return below(candidate.entries.back()); });
        if (block == blocks_.end()) return {*this, blocks_.size(), 0, descending};
        const auto& entries = block->entries;
        const auto entry = std::partition_point(entries.begin(), entries.end(), below);
        return {*this, position(blocks_, block), position(entries, entry), descending};
    }
    const auto after = std::partition_point(
        blocks_.begin(), blocks_.end(),
        [&](const Block& candidate) { return fits(candidate.entries.front()); });
    if (after == blocks_.begin()) return {*this, blocks_.size(), 0, descending};
    const auto block = after - 1;
    const auto& entries = block->entries;
    const auto entry = std::partition_point(entries.begin(), entries.end(), fits) - 1;
    return {*this, position(blocks_, block), position(entries, entry), descending};
}

}  // namespace qdrantd::index
