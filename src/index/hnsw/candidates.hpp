// SPDX-License-Identifier: Apache-2.0
// Ordered containers for search candidates. A candidate is one 64-bit integer that packs the
// similarity (mapped so that closer is smaller), the slot and an "expanded" bit, so integer
// comparison orders candidates. BeamPool is a sorted array that serves as both the queue and the
// result of an unfiltered search (the linear pool of the Glass library). CandidateHeap holds
// results when they differ from the queue.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/index/bounded_heap.hpp>

namespace qdrantd::index::hnsw {

using Candidate = std::uint64_t;

/// Maps the bits of a float to an integer in descending order. The function is its own inverse.
inline std::uint32_t flip_float_order(std::uint32_t bits) { return bits ^ ((bits >> 31) - 1) >> 1; }
/// Smaller is closer.
inline std::uint32_t similarity_rank(float similarity) {
    return flip_float_order(std::bit_cast<std::uint32_t>(similarity));
}
inline std::uint32_t candidate_rank(Candidate candidate) {
    return static_cast<std::uint32_t>(candidate >> 32);
}

/// `salt` (31 bits) permutes the order of equally similar slots; see NodeInserter.
inline Candidate make_candidate(float similarity, Slot slot, Slot salt = 0) {
    return std::uint64_t{similarity_rank(similarity)} << 32 | std::uint64_t{(slot ^ salt) << 1};
}
inline float candidate_similarity(Candidate candidate) {
    return std::bit_cast<float>(flip_float_order(candidate_rank(candidate)));
}
inline Slot candidate_slot(Candidate candidate, Slot salt = 0) {
    return (static_cast<std::uint32_t>(candidate) >> 1) ^ salt;
}

class BeamPool {
  public:
    void reset(std::size_t capacity) {
        capacity_ = capacity;
        size_ = 0;
        cursor_ = 0;
        if (entries_.size() < capacity + 1) entries_.resize(capacity + 1);
    }

    void insert(Candidate candidate) {
        Candidate* entries = entries_.data();
        if (size_ == capacity_) {
            if (candidate >= entries[size_ - 1]) return;
        } else {
            ++size_;
        }
        const std::size_t low = count_before(candidate, size_ - 1);
        std::memmove(entries + low + 1, entries + low, (size_ - 1 - low) * sizeof(Candidate));
        entries[low] = candidate;
        cursor_ = std::min(cursor_, low);
    }

    /// Takes the closest unexpanded candidate. Returns false if there is none.
    bool expand_next(Candidate& out) {
        while (cursor_ < size_ && (entries_[cursor_] & 1) != 0)
            ++cursor_;
        if (cursor_ == size_) return false;
        out = entries_[cursor_];
        entries_[cursor_++] |= 1;
        return true;
    }

    /// Removes the candidates that `keep` rejects and returns how many remain. Call after the
    /// search.
    template <typename Keep>
    std::size_t retain(const Keep& keep) {
        Candidate* entries = entries_.data();
        const auto* end = std::remove_if(entries, entries + size_,
                                         [&](Candidate candidate) { return !keep(candidate); });
        size_ = static_cast<std::size_t>(end - entries);
        return size_;
    }

    void keep_closest(std::size_t count) { size_ = std::min(size_, count); }

    /// Iterates from the closest candidate to the farthest.
    [[nodiscard]] const Candidate* begin() const { return entries_.data(); }
    [[nodiscard]] const Candidate* end() const { return entries_.data() + size_; }
    [[nodiscard]] std::size_t size() const { return size_; }

  private:
    /// A binary search over the first `length` entries. It is branchless because the comparisons
    /// are unpredictable.
    [[nodiscard]] std::size_t count_before(Candidate candidate, std::size_t length) const {
        const Candidate* from = entries_.data();
        while (length > 1) {
            const std::size_t half = length / 2;
            from += half & -static_cast<std::size_t>(from[half - 1] < candidate);
            length -= half;
        }
        const bool is_last_before = length == 1 && *from < candidate;
        return static_cast<std::size_t>(from - entries_.data()) + (is_last_before ? 1U : 0U);
    }

    std::vector<Candidate> entries_;
    std::size_t capacity_ = 0;
    std::size_t size_ = 0;
    std::size_t cursor_ = 0;  // Every entry before this position is expanded.
};

using CandidateHeap = BoundedHeap<Candidate>;

}  // namespace qdrantd::index::hnsw
