// SPDX-License-Identifier: Apache-2.0
// The vector norms of an inner-product (Dot) graph. If the norms differ, edges cannot be selected
// by inner product, because a few long vectors would prune all others. They are selected by
// Euclidean distance after the inversion x -> x / |x|^2 instead (Zhou et al., "Möbius
// transformation for fast inner product search on graph", 2019). For equal norms both give the same
// graph.
// How to use: observe() each vector before inserting it. Once norms_vary(), insert through an
// InvertedView.
// Thread safety: all methods are thread-safe. Ownership: borrows the vector storage.
// Errors: throws std::bad_alloc.
#pragma once

#include <atomic>
#include <cstddef>
#include <limits>
#include <mutex>
#include <utility>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/prefetch.hpp>
#include <qdrantd/vector/distance.hpp>
#include <qdrantd/vector/page_arena.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::index::hnsw {

class VectorNorms {
  public:
    explicit VectorNorms(const vec::VectorStorage& rows) : rows_(rows) {}

    void observe(Slot slot);
    /// Whether the observed non-zero norms differ by more than a tenth. Once true, it stays true.
    [[nodiscard]] bool norms_vary() const { return norms_vary_.load(std::memory_order_acquire); }
    void assume_varying();
    /// Whether some observed vector is more than four times as long as another.
    [[nodiscard]] bool norms_vary_widely() const;
    /// Appends the slots of the longest observed vectors.
    void append_longest(std::vector<Slot>& out) const;

    /// Returns 1 / |x|^2, positive and finite, computing it on first use. REQUIRES: norms_vary().
    [[nodiscard]] float inverse_square(Slot slot) const {
        const Cell* cell = cell_of(slot);
        const float cached = cell == nullptr ? 0.0F : cell->load(std::memory_order_relaxed);
        return cached > 0 ? cached : compute(slot);
    }
    /// REQUIRES: norms_vary().
    void prefetch_data(Slot slot) const {
        if (const Cell* cell = cell_of(slot)) prefetch(cell);
    }
    [[nodiscard]] std::size_t bytes() const { return cells_.bytes(); }

  private:
    using Cell = std::atomic<float>;
    static constexpr std::uint32_t kBlockShift = 12;
    static constexpr std::size_t kBlockSlots = std::size_t{1} << kBlockShift;

    [[nodiscard]] Cell* cell_of(Slot slot) const {
        Cell* block = blocks_[slot >> kBlockShift].load(std::memory_order_acquire);
        return block == nullptr ? nullptr : block + (slot & (kBlockSlots - 1));
    }
    [[nodiscard]] double squared_length(Slot slot) const;
    float compute(Slot slot) const;
    /// REQUIRES: mutex_ is held.
    void start_varying();

    const vec::VectorStorage& rows_;
    std::atomic<bool> norms_vary_{false};
    // The table exists only once norms vary, so that graphs of unit vectors pay nothing.
    std::atomic<Cell*>* blocks_ = nullptr;
    vec::PageArena table_;
    mutable vec::PageArena cells_;
    mutable std::mutex mutex_;  // Guards the creation of blocks_ and the members below.
    double squared_norm_min_ = std::numeric_limits<double>::infinity();
    double squared_norm_max_ = 0;
    std::vector<std::pair<double, Slot>> longest_;  // A min-heap by squared norm.
};

/// Turns the inner products of a view into negative squared distances between the inverted vectors.
/// REQUIRES: norms.norms_vary().
template <typename View>
class InvertedView {
  public:
    InvertedView(View& view, const VectorNorms& norms) : view_(view), norms_(norms) {}

    void bind_stored(Slot slot) {
        view_.bind_stored(slot);
        bound_inverse_square_ = norms_.inverse_square(slot);
    }
    void prefetch_data(Slot slot) const {
        view_.prefetch_data(slot);
        norms_.prefetch_data(slot);
    }
    void score(const Slot* slots, std::size_t count, float* out) const {
        for (std::size_t i = 0; i < count; ++i)
            prefetch_data(slots[i]);
        score_prefetched(slots, count, out);
    }
    void score_prefetched(const Slot* slots, std::size_t count, float* out) const {
        view_.score_prefetched(slots, count, out);
        for (std::size_t i = 0; i < count; ++i) {
            const float other = norms_.inverse_square(slots[i]);
            out[i] = vec::clamp_similarity(out[i] * bound_inverse_square_ * other * 2 -
                                           bound_inverse_square_ - other);
        }
    }

  private:
    View& view_;
    const VectorNorms& norms_;
    float bound_inverse_square_ = 0;
};

}  // namespace qdrantd::index::hnsw
