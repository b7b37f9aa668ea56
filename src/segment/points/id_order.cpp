// SPDX-License-Identifier: Apache-2.0
#include "segment/points/id_order.hpp"

#include <algorithm>
#include <iterator>

namespace qdrantd::segment {
namespace {

using Offset = std::vector<Slot>::difference_type;

}  // namespace

std::size_t IdOrder::block_of(const model::PointId& id) const {
    const auto next_block = std::upper_bound(
        blocks_.begin(), blocks_.end(), id,
        [&](const model::PointId& a, const Block& b) { return a < columns_.id[b.front()]; });
    return next_block == blocks_.begin()
               ? 0
               : static_cast<std::size_t>(std::distance(blocks_.begin(), next_block)) - 1;
}

std::size_t IdOrder::position_in(const Block& block, const model::PointId& id) const {
    const auto at =
        std::lower_bound(block.begin(), block.end(), id,
                         [&](Slot slot, const model::PointId& b) { return columns_.id[slot] < b; });
    return static_cast<std::size_t>(std::distance(block.begin(), at));
}

void IdOrder::put(Slot slot) {
    const auto& id = columns_.id[slot];
    if (blocks_.empty()) {
        blocks_.push_back({slot});
        return;
    }
    // Fast path: ids often arrive in order.
    const bool is_last = columns_.id[blocks_.back().back()] < id;
    const auto block_index = is_last ? blocks_.size() - 1 : block_of(id);
    auto* block = &blocks_[block_index];
    auto at = is_last ? block->size() : position_in(*block, id);
    if (at < block->size() && columns_.id[(*block)[at]] == id) {
        (*block)[at] = slot;
        return;
    }
    if (block->size() == kBlockMax) {
        const auto next = blocks_.begin() + static_cast<Offset>(block_index) + 1;
        if (at == kBlockMax) {
            blocks_.insert(next, Block{slot});
            return;
        }
        constexpr auto kHalf = static_cast<Offset>(kBlockMax / 2);
        Block upper(block->begin() + kHalf, block->end());
        block->resize(kBlockMax / 2);
        blocks_.insert(next, std::move(upper));
        block = &blocks_[block_index];
        if (at > block->size()) {
            at -= block->size();
            block = &blocks_[block_index + 1];
        }
    }
    block->insert(block->begin() + static_cast<Offset>(at), slot);
}

void IdOrder::append(std::span<const Slot> slots) {
    for (std::size_t first = 0; first < slots.size(); first += kBlockMax) {
        const auto block = slots.subspan(first, std::min(kBlockMax, slots.size() - first));
        blocks_.emplace_back(block.begin(), block.end());
    }
}

void IdOrder::erase(const model::PointId& id) {
    if (blocks_.empty()) return;
    const auto block_index = block_of(id);
    auto& block = blocks_[block_index];
    const auto at = position_in(block, id);
    if (at == block.size() || !(columns_.id[block[at]] == id)) return;
    block.erase(block.begin() + static_cast<Offset>(at));
    if (block.empty()) blocks_.erase(blocks_.begin() + static_cast<Offset>(block_index));
}

void IdOrder::collect(const std::optional<model::PointId>& from, bool exclusive, std::size_t max,
                      std::vector<Slot>& out) const {
    if (blocks_.empty()) return;
    std::size_t block_index = 0;
    std::size_t at = 0;
    if (from) {
        block_index = block_of(*from);
        at = position_in(blocks_[block_index], *from);
        if (exclusive && at < blocks_[block_index].size() &&
            columns_.id[blocks_[block_index][at]] == *from) {
            ++at;
        }
    }
    for (; block_index < blocks_.size() && max > 0; ++block_index, at = 0) {
        const auto& block = blocks_[block_index];
        const auto n = std::min(max, block.size() - at);
        const auto first = block.begin() + static_cast<Offset>(at);
        out.insert(out.end(), first, first + static_cast<Offset>(n));
        max -= n;
    }
}

std::size_t IdOrder::bytes() const {
    std::size_t sum = blocks_.capacity() * sizeof(Block);
    for (const auto& block : blocks_)
        sum += block.capacity() * sizeof(Slot);
    return sum;
}

}  // namespace qdrantd::segment
