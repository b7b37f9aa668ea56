// SPDX-License-Identifier: Apache-2.0
#include "segment/points/id_table.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include <qdrantd/base/prefetch.hpp>

namespace qdrantd::segment {

std::size_t IdTable::home_bucket(const model::PointId& id) const {
    // The hash ring uses the upper bits of the same hash, so the ids of one shard share them. The
    // splitmix64 finalizer spreads the remaining entropy over all bits.
    auto h = id.stable_hash();
    h = (h ^ (h >> 30)) * 0xBF58476D1CE4E5B9ULL;
    h = (h ^ (h >> 27)) * 0x94D049BB133111EBULL;
    return static_cast<std::size_t>(h ^ (h >> 31)) & (cells_.size() - 1);
}

Slot IdTable::find(const model::PointId& id) const {
    if (cells_.empty()) return kNoSlot;
    for (auto at = home_bucket(id);; at = (at + 1) & (cells_.size() - 1)) {
        const auto slot = cells_[at];
        if (slot == kEmpty) return kNoSlot;
        if (slot != kErased && columns_.id[slot] == id) return slot;
    }
}

void IdTable::reserve(std::size_t more) {
    if ((used_ + more) * 3 > cells_.size() * 2) rebuild(size_ + more);
}

void IdTable::put(Slot slot) {
    reserve(1);
    const auto& id = columns_.id[slot];
    std::size_t target = cells_.size();
    for (auto at = home_bucket(id);; at = (at + 1) & (cells_.size() - 1)) {
        const auto present = cells_[at];
        if (present == kErased) {
            if (target == cells_.size()) target = at;
            continue;
        }
        if (present != kEmpty && !(columns_.id[present] == id)) continue;
        if (present != kEmpty) {
            cells_[at] = slot;
            return;
        }
        if (target == cells_.size()) {
            target = at;
            ++used_;
        }
        break;
    }
    cells_[target] = slot;
    ++size_;
}

void IdTable::erase(const model::PointId& id) {
    if (cells_.empty()) return;
    for (auto at = home_bucket(id);; at = (at + 1) & (cells_.size() - 1)) {
        const auto slot = cells_[at];
        if (slot == kEmpty) return;
        if (slot != kErased && columns_.id[slot] == id) {
            cells_[at] = kErased;
            --size_;
            return;
        }
    }
}

void IdTable::rebuild(std::size_t wanted) {
    std::vector<Slot> old(std::bit_ceil(std::max<std::size_t>(wanted * 2, 64)), kEmpty);
    old.swap(cells_);
    size_ = used_ = 0;
    std::erase_if(old, [](Slot slot) { return slot == kEmpty || slot == kErased; });
    put_new(old);
}

void IdTable::put_new(std::span<const Slot> slots) {
    std::array<std::size_t, kPrefetchedCells> homes;
    for (std::size_t next = 0; next < slots.size() + homes.size(); ++next) {
        auto& cell = homes[next % homes.size()];
        if (next >= homes.size()) {
            while (cells_[cell] != kEmpty)
                cell = (cell + 1) & (cells_.size() - 1);
            cells_[cell] = slots[next - homes.size()];
        }
        if (next >= slots.size()) continue;
        cell = home_bucket(columns_.id[slots[next]]);
        prefetch(&cells_[cell]);
    }
    size_ += slots.size();
    used_ += slots.size();
}

}  // namespace qdrantd::segment
