// SPDX-License-Identifier: Apache-2.0
// CRoaring 0.2 has no conversion to or from plain bitmaps, so this file handles its containers.
#include <qdrantd/index/slot_bits.hpp>

#include <algorithm>
#include <new>

#include "index/postings/radix_sort.hpp"

namespace qdrantd::index {

namespace {

constexpr std::size_t kContainerWords = BITSET_CONTAINER_SIZE_IN_WORDS;

void set_container_bits(const void* container, std::uint8_t type, std::uint64_t* words) {
    container = container_unwrap_shared(container, &type);
    if (type == BITSET_CONTAINER_TYPE_CODE) {
        std::copy_n(static_cast<const bitset_container_t*>(container)->array, kContainerWords,
                    words);
    } else if (type == ARRAY_CONTAINER_TYPE_CODE) {
        const auto* array = static_cast<const array_container_t*>(container);
        bitset_set_list(words, array->array, static_cast<std::uint64_t>(array->cardinality));
    } else {
        const auto* runs = static_cast<const run_container_t*>(container);
        for (const auto& run : std::span(runs->runs, static_cast<std::size_t>(runs->n_runs)))
            bitset_set_lenrange(words, run.value, run.length);
    }
}

void append_container(Roaring& bitmap, std::uint16_t key, std::span<const std::uint64_t> words) {
    auto* dense = bitset_container_create();
    if (dense == nullptr) throw std::bad_alloc();
    std::copy(words.begin(), words.end(), dense->array);
    dense->cardinality = bitset_container_compute_cardinality(dense);
    auto* containers = &bitmap.roaring.high_low_container;
    if (dense->cardinality > DEFAULT_MAX_SIZE)
        return ra_append(containers, key, dense, BITSET_CONTAINER_TYPE_CODE);
    if (dense->cardinality > 0)
        ra_append(containers, key, array_container_from_bitset(dense), ARRAY_CONTAINER_TYPE_CODE);
    bitset_container_free(dense);
}

}  // namespace

bool are_dense(std::uint64_t count, Slot last) {
    constexpr std::uint64_t kCountMin = 512;
    constexpr std::uint64_t kSpacingMax = 64;
    return count >= kCountMin && count * kSpacingMax >= last;
}

SlotBits bits_of(const Roaring& slots, Slot end) {
    const std::size_t size = end / 64 + 1;
    SlotBits bits((size + kContainerWords - 1) / kContainerWords * kContainerWords);
    const auto& containers = slots.roaring.high_low_container;
    for (std::int32_t i = 0; i < containers.size; ++i) {
        const auto first = containers.keys[i] * kContainerWords;
        if (first >= size) break;
        set_container_bits(containers.containers[i], containers.typecodes[i], &bits[first]);
    }
    bits.resize(size);
    bits.back() &= (std::uint64_t{1} << (end % 64)) - 1;
    return bits;
}

Roaring bitmap_of_bits(std::span<const std::uint64_t> bits) {
    Roaring bitmap;
    for (std::size_t first = 0; first < bits.size(); first += kContainerWords) {
        append_container(bitmap, static_cast<std::uint16_t>(first / kContainerWords),
                         bits.subspan(first, std::min(kContainerWords, bits.size() - first)));
    }
    return bitmap;
}

Roaring bitmap_of_slots(std::vector<Slot> slots) {
    Slot last = 0;
    for (const auto slot : slots)
        last = std::max(last, slot);
    if (!are_dense(slots.size(), last)) {
        radix_sort(slots, [](Slot slot) { return std::uint64_t{slot}; });
        return {slots.size(), slots.data()};
    }
    SlotBits bits(last / 64 + 1);
    for (const auto slot : slots)
        bits[slot / 64] |= std::uint64_t{1} << (slot % 64);
    return bitmap_of_bits(bits);
}

}  // namespace qdrantd::index
