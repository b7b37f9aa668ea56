// SPDX-License-Identifier: Apache-2.0
// Converts between Roaring bitmaps, plain bitmaps and unsorted slots. Dense parts are copied in
// bulk, which is an order of magnitude faster than adding or iterating slot by slot.
// Thread safety: pure functions.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include <roaring/roaring.hh>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::index {

/// A plain bitmap, in which slot s is bit s % 64 of word s / 64.
using SlotBits = std::vector<std::uint64_t>;

/// Whether setting `count` slots up to `last` in a plain bitmap is faster than sorting them.
bool are_dense(std::uint64_t count, Slot last);
/// Returns `end / 64 + 1` words with the slots below `end`.
SlotBits bits_of(const Roaring& slots, Slot end);
Roaring bitmap_of_bits(std::span<const std::uint64_t> bits);
/// The slots may be in any order, and may repeat.
Roaring bitmap_of_slots(std::vector<Slot> slots);

}  // namespace qdrantd::index
