// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/duplicate_table.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <span>

#include <qdrantd/base/checksum.hpp>

#include "index/quantization/quantizer_kernels.hpp"

namespace qdrantd::index::hnsw {
namespace {

/// A few float rounding errors, and less than the difference between any two real embeddings.
constexpr float kTolerance = 4e-6F;
constexpr std::size_t kFirstEntries = 1024;

/// Returns the vector of a slot, zero-padded to the multiple of 8 that quantizer_kernels.hpp needs.
std::vector<float> decoded(const vec::VectorStorage& rows, Slot slot) {
    std::vector<float> vector((std::size_t{rows.dimension()} + 7) / 8 * 8);
    rows.codec().decode(rows.encoded(slot), vector.data());
    return vector;
}

}  // namespace

/// The fingerprint is coarse enough that most equal vectors share it.
std::uint32_t DuplicateTable::fingerprint(const std::vector<float>& vector) const {
    const float largest = max_abs(vector.data(), vector.size());
    std::vector<std::int16_t> coarse(vector.size());
    const float scale = largest > 1e-30F ? 127.0F / largest : 0.0F;
    round_and_clamp(vector.data(), vector.size(), scale, 127, coarse.data());
    const std::uint32_t size = (std::bit_cast<std::uint32_t>(largest) + 0x2000U) >> 14;
    return static_cast<std::uint32_t>(checksum64(std::as_bytes(std::span(coarse)), size));
}

bool DuplicateTable::equals(const std::vector<float>& vector, Slot node) const {
    const std::vector<float> other = decoded(rows_, node);
    const float tolerance = kTolerance * max_abs(vector.data(), vector.size());
    return std::equal(vector.begin(), vector.end(), other.begin(),
                      [tolerance](float a, float b) { return std::fabs(a - b) <= tolerance; });
}

void DuplicateTable::grow() {
    std::vector<std::uint64_t> larger(std::max(kFirstEntries, entries_.size() * 2));
    for (const std::uint64_t entry : entries_) {
        if (entry == 0) continue;
        std::size_t at = (entry >> 32) & (larger.size() - 1);
        while (larger[at] != 0)
            at = (at + 1) & (larger.size() - 1);
        larger[at] = entry;
    }
    entries_.swap(larger);
}

Slot DuplicateTable::node_of(Slot slot) {
    const std::vector<float> vector = decoded(rows_, slot);
    const std::uint32_t hash = fingerprint(vector);
    const std::lock_guard lock(mutex_);
    if (count_ * 4 >= entries_.size() * 3) grow();
    std::size_t at = hash & (entries_.size() - 1);
    for (; entries_[at] != 0; at = (at + 1) & (entries_.size() - 1)) {
        if (entries_[at] >> 32 != hash) continue;
        const Slot node = static_cast<Slot>(entries_[at]) - 1;
        if (node == slot || equals(vector, node)) return node;
    }
    entries_[at] = std::uint64_t{hash} << 32 | (slot + 1);
    ++count_;
    return slot;
}

void DuplicateTable::clear() {
    const std::lock_guard lock(mutex_);
    entries_ = std::vector<std::uint64_t>();
    count_ = 0;
}

std::size_t DuplicateTable::bytes() const {
    const std::lock_guard lock(mutex_);
    return entries_.size() * sizeof(std::uint64_t);
}

}  // namespace qdrantd::index::hnsw
