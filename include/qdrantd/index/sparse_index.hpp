// SPDX-License-Identifier: Apache-2.0
// Inverted lists over sparse vectors, and the exact dot product of two sparse vectors.
//
// Posting lists are built for a window of slots at once and are immutable. Their owner builds new
// ones as slots arrive, and scores the few slots after the last window with SparseQuery. Both paths
// sum in dimension order, so they agree to the bit if the lists store floats. Weights of 16 or 8
// bits are rounded and take less memory. A window's scores fit into the L2 cache.
// Thread safety: const methods may be called concurrently.
// Ownership: SparsePostings owns its lists; a SparseQuery borrows its vector.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/index/sparse_bounds.hpp>
#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::index {

/// The dimensions are sorted and unique.
struct SparseVectorView {
    std::span<const std::uint32_t> dimensions;
    std::span<const float> weights;
};

class SparseQuery {
  public:
    explicit SparseQuery(SparseVectorView row);
    [[nodiscard]] const SparseVectorView& row() const { return row_; }
    /// Returns false, leaving `product` unchanged, if the two vectors share no dimension.
    bool dot(const SparseVectorView& other, float& product) const noexcept;

  private:
    struct Cell {
        std::uint32_t dimension = 0;
        float weight = 0;
        bool used = false;
    };
    [[nodiscard]] std::size_t home_bucket(std::uint32_t dimension) const noexcept {
        return (dimension * 0x9E3779B1U) >> shift_;
    }

    /// A one-hash Bloom filter: false for nearly every dimension that the query lacks.
    [[nodiscard]] bool may_have(std::uint32_t dimension) const noexcept {
        const auto mark = mark_of(dimension);
        return (marks_[mark / 64] >> (mark % 64) & 1U) != 0;
    }
    [[nodiscard]] std::size_t mark_of(std::uint32_t dimension) const noexcept {
        return (dimension * 0x9E3779B1U) >> mark_shift_;
    }

    const SparseVectorView row_;
    std::uint32_t shift_ = 0, mark_shift_ = 0;
    std::vector<Cell> cells_;           // Open addressing, at most half full.
    std::vector<std::uint64_t> marks_;  // One bit for the hash of each dimension.
};

class SparsePostings {
  public:
    static constexpr Slot kSlotsMax = 32768;

    /// Returns the vector of a slot, or an empty view to omit the slot.
    using RowOf = std::function<SparseVectorView(Slot)>;
    enum class Bounds : bool { kNever, kAuto };
    /// Indexes the slots in [begin, end). Bounds are built only for large windows of float32
    /// weights. REQUIRES: at most kSlotsMax slots; `weights` is float32, float16 or uint8.
    SparsePostings(Slot begin, Slot end, const RowOf& row_of,
                   model::Datatype weights = model::Datatype::kFloat32,
                   Bounds bounds = Bounds::kAuto);

    [[nodiscard]] Slot begin() const { return begin_; }
    [[nodiscard]] Slot end() const { return end_; }
    [[nodiscard]] model::Datatype datatype() const { return datatype_; }
    /// The number of slots that have the dimension.
    [[nodiscard]] std::size_t count(std::uint32_t dimension) const noexcept;
    [[nodiscard]] std::size_t bytes() const;

    /// The location of the postings of one dimension.
    struct List {
        std::size_t begin = 0, end = 0;
        std::size_t number = 0;
        float weight = 0;                      // The query's weight for the dimension.
        const SparseColumn* column = nullptr;  // Set if a column exists and the weight is positive.
    };
    /// The posting lists of a query, in dimension order.
    struct QueryLists {
        std::vector<List> lists;
        std::size_t entries = 0;
        std::size_t in_columns = 0;  // The entries that are covered by columns.
    };
    [[nodiscard]] QueryLists query_lists(const SparseVectorView& query) const;

    /// Computes upper bounds for all slots, with the best resolution around `threshold` (0 if none
    /// is known). Returns false if that is impossible. REQUIRES: query_lists.in_columns > 0.
    bool bound(const QueryLists& query_lists, float threshold, SparseBounds& out) const;

    /// The score accumulators of one window. They are zero before and after use.
    struct Scores {
        /// Clears the sums from `at` up to the first stride before `end` that contains a sum of at
        /// least `threshold`, and returns where it stopped. Adds the number of non-zero sums seen,
        /// that stride included, to `nonzero`.
        std::size_t clear_below(float threshold, std::size_t at, std::size_t end,
                                std::size_t& nonzero);

        std::vector<float> sums;
        std::vector<std::uint64_t> touched;  // One bit for each slot that shares a dimension.
    };
    /// Calls `visit(slot, product)`, in slot order, for each slot that shares a query dimension.
    template <typename Visit>
    void each_hit(const QueryLists& query_lists, Scores& scores, const Visit& visit) const {
        add(query_lists, scores, Touched::kMark);
        for (std::size_t word = 0; word * 64 < end_ - begin_; ++word) {
            auto bits = scores.touched[word];
            scores.touched[word] = 0;
            for (; bits != 0; bits &= bits - 1) {
                const auto at = word * 64 + static_cast<std::size_t>(__builtin_ctzll(bits));
                visit(begin_ + static_cast<Slot>(at), std::exchange(scores.sums[at], 0.0F));
            }
        }
    }
    /// Like each_hit(), but only for products of at least `threshold`, which is three times as fast
    /// if most slots share a dimension. `visit` returns the next threshold. Returns the number of
    /// non-zero products. REQUIRES: all thresholds are positive.
    template <typename Visit>
    std::size_t each_hit_above(float threshold, const QueryLists& query_lists, Scores& scores,
                               const Visit& visit) const {
        add(query_lists, scores, Touched::kLeave);
        std::size_t hits = 0;
        const std::size_t end = end_ - begin_;
        for (std::size_t at = 0; (at = scores.clear_below(threshold, at, end, hits)) < end;) {
            for (const auto stride_end = at + kStride; at < stride_end; ++at) {
                const float product = std::exchange(scores.sums[at], 0.0F);
                if (product >= threshold)
                    threshold = visit(begin_ + static_cast<Slot>(at), product);
            }
        }
        return hits;
    }

  private:
    /// A byte b of a list stands for the weight `min + b * step`.
    struct Range {
        float min = 0;
        float step = 0;
    };
    enum class Touched : bool { kLeave, kMark };
    // Sums that are checked together. Divides kSlotsMax.
    static constexpr std::size_t kStride = 16;

    /// Guesses the position of a dimension, assuming the even spread of token ids and hashes.
    [[nodiscard]] std::size_t interpolate_position(std::uint32_t dimension) const noexcept;
    [[nodiscard]] List list_of(std::uint32_t dimension) const noexcept;
    void add(const QueryLists& query_lists, Scores& scores, Touched touched) const;
    /// Adds `weight_at(i) * list.weight` for every posting i of a list.
    template <typename WeightAt>
    void add_list(const List& list, const WeightAt& weight_at, Scores& scores,
                  Touched touched) const;
    /// Prefetches the start of a list.
    void prefetch_data(const List& list) const noexcept;
    /// Converts weights_ to the smaller datatype.
    void compress_weights();
    void make_columns();
    /// The number of slots, rounded up so that a column fills whole cache lines.
    [[nodiscard]] std::size_t padded_size() const {
        return (std::size_t{end_ - begin_} + 127) / 128 * 128;
    }

    const Slot begin_, end_;
    const model::Datatype datatype_;
    std::vector<std::uint32_t> dimensions_;    // Sorted.
    std::vector<std::size_t> starts_;          // The start of each list, and the end of the last.
    std::vector<std::uint16_t> slot_offsets_;  // Relative to begin_.
    // The datatype determines which of the next three members is used.
    std::vector<float> weights_;
    std::vector<std::uint16_t> halves_;
    std::vector<std::uint8_t> bytes_;
    std::vector<Range> ranges_;                    // One per list, for bytes_.
    std::map<std::size_t, SparseColumn> columns_;  // Of long lists, by list number.
};

/// Counts the vectors in which each dimension occurs.
class DimensionCounts {
  public:
    void add(const SparseVectorView& row) { change(row, 1); }
    void remove(const SparseVectorView& row) { change(row, -1); }
    void change(const SparseVectorView& row, int by);
    [[nodiscard]] std::uint32_t of(std::uint32_t dimension) const noexcept;
    /// Returns an index below places() that is unique for each counted dimension. It is valid until
    /// the next change.
    [[nodiscard]] std::size_t place_of(std::uint32_t dimension) const noexcept;
    [[nodiscard]] std::size_t places() const { return cells_.size(); }
    [[nodiscard]] std::size_t bytes() const { return cells_.capacity() * sizeof(Cell); }

  private:
    struct Cell {
        std::uint32_t dimension = 0;
        std::uint32_t count = 0;
        bool used = false;
    };
    Cell& cell_of(std::uint32_t dimension);
    void grow();

    std::vector<Cell> cells_;  // Open addressing. The size is zero or a power of two.
    std::size_t used_ = 0;
};

}  // namespace qdrantd::index
