// SPDX-License-Identifier: Apache-2.0
// Inverted lists over sparse vectors, and the exact dot product of two of them. Lists are made for
// a range of slots at once and never change; who owns them makes new ones as slots come, and
// compares the few slots behind the last list one by one (SparseQuery). Both ways add in the order
// of the dimensions, so they agree to the bit where lists keep floats. Weights of 16 or 8 bits take
// less memory and are rounded (spec search.md §3.2). Thread safety: const methods from any thread.
// Ownership: owns the lists; a SparseQuery borrows its numbers. Source of the windows: design notes
// on sparse search (score arrays of one window stay in the second-level cache).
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

/// Dimensions ascend, each once.
struct SparseVectorView {
    std::span<const std::uint32_t> dimensions;
    std::span<const float> weights;
};

class SparseQuery {
  public:
    explicit SparseQuery(SparseVectorView row);
    [[nodiscard]] const SparseVectorView& row() const { return row_; }
    /// False, and `product` stays, when the two share no dimension.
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

    /// False for nearly every dimension that the query lacks.
    [[nodiscard]] bool may_have(std::uint32_t dimension) const noexcept {
        const auto mark = mark_of(dimension);
        return (marks_[mark / 64] >> (mark % 64) & 1U) != 0;
    }
    [[nodiscard]] std::size_t mark_of(std::uint32_t dimension) const noexcept {
        return (dimension * 0x9E3779B1U) >> mark_shift_;
    }

    const SparseVectorView row_;
    std::uint32_t shift_ = 0, mark_shift_ = 0;
    std::vector<Cell> cells_;           // open addressing; half of them at most are used
    std::vector<std::uint64_t> marks_;  // a bit for the hash of each dimension
};

class SparsePostings {
  public:
    static constexpr Slot kSlotsMax = 32768;

    /// Empty for a slot that is to be left out.
    using RowOf = std::function<SparseVectorView(Slot)>;
    enum class Bounds : bool { kNever, kAuto };
    /// Of the slots from `begin` up to, but not including, `end`. REQUIRES: kSlotsMax at most;
    /// weights as float32, float16 or uint8. Bounds need floats, and many slots.
    SparsePostings(Slot begin, Slot end, const RowOf& row_of,
                model::Datatype weights = model::Datatype::kFloat32,
                Bounds bounds = Bounds::kAuto);

    [[nodiscard]] Slot begin() const { return begin_; }
    [[nodiscard]] Slot end() const { return end_; }
    [[nodiscard]] model::Datatype datatype() const { return datatype_; }
    /// Slots that have the dimension.
    [[nodiscard]] std::size_t count(std::uint32_t dimension) const noexcept;
    [[nodiscard]] std::size_t bytes() const;

    /// Where the entries of one dimension are.
    struct List {
        std::size_t begin = 0, end = 0;
        std::size_t number = 0;
        float weight = 0;                      // that the query gives them
        const SparseColumn* column = nullptr;  // where it serves that weight
    };
    /// The lists of a query, in the order of its dimensions.
    struct QueryLists {
        std::vector<List> lists;
        std::size_t entries = 0;
        std::size_t in_columns = 0;  // of these
    };
    [[nodiscard]] QueryLists query_lists(const SparseVectorView& query) const;

    /// Bounds the products of all slots, most closely around `bar`, or 0 where none is known. False
    /// where it cannot. REQUIRES: walk.in_columns > 0.
    bool bound(const QueryLists& query_lists, float bar, SparseBounds& out) const;

    /// Products of the slots of one list: zero before and after use.
    struct Scores {
        /// Clears the sums from `at` up to the first stride, if any before `end`, that has one of
        /// `bar` or more, and returns where that begins. Adds to `others` the sums that it passed,
        /// the stride's included, unless they are 0.
        std::size_t clear_below(float bar, std::size_t at, std::size_t end, std::size_t& others);

        std::vector<float> sums;
        std::vector<std::uint64_t> touched;  // a bit for each slot that shares a dimension
    };
    /// Calls `visit(slot, product)` for every slot that shares a dimension with the query,
    /// ascending.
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
    /// The same for products of `bar` and more alone, which takes a third of the time where most
    /// slots share a dimension. `visit` returns the next bar. REQUIRES: bars above 0. Returns how
    /// many products are not 0.
    template <typename Visit>
    std::size_t each_hit_above(float bar, const QueryLists& query_lists, Scores& scores, const Visit& visit) const {
        add(query_lists, scores, Touched::kLeave);
        std::size_t hits = 0;
        const std::size_t end = end_ - begin_;
        for (std::size_t at = 0; (at = scores.clear_below(bar, at, end, hits)) < end;) {
            for (const auto stride_end = at + kStride; at < stride_end; ++at) {
                const float product = std::exchange(scores.sums[at], 0.0F);
                if (product >= bar) bar = visit(begin_ + static_cast<Slot>(at), product);
            }
        }
        return hits;
    }

  private:
    /// Bytes of a list stand for `least` and so many steps more.
    struct Range {
        float least = 0;
        float step = 0;
    };
    enum class Touched : bool { kLeave, kMark };
    static constexpr std::size_t kStride = 16;  // sums looked at together; divides kSlotsMax

    /// Where a dimension would be if they lay evenly, as words of a vocabulary and hashes do.
    [[nodiscard]] std::size_t interpolate_position(std::uint32_t dimension) const noexcept;
    [[nodiscard]] List list_of(std::uint32_t dimension) const noexcept;
    void add(const QueryLists& query_lists, Scores& scores, Touched touched) const;
    /// Adds `weight_at(place) * list.weight` for every place of a list.
    template <typename WeightAt>
    void add_list(const List& list, const WeightAt& weight_at, Scores& scores,
                  Touched touched) const;
    /// Asks for the beginning of a list before it is walked.
    void prefetch_data(const List& list) const noexcept;
    /// Takes weights_ over into the smaller datatype.
    void compress_weights();
    void make_columns();
    /// The slots, and those that fill the last lines of a column.
    [[nodiscard]] std::size_t padded_size() const {
        return (std::size_t{end_ - begin_} + 127) / 128 * 128;
    }

    const Slot begin_, end_;
    const model::Datatype datatype_;
    std::vector<std::uint32_t> dimensions_;  // ascending
    std::vector<std::size_t> starts_;        // of their lists, and the end of the last
    std::vector<std::uint16_t> slot_offsets_;      // slots behind begin_
    // One of them, as the datatype says:
    std::vector<float> weights_;
    std::vector<std::uint16_t> halves_;
    std::vector<std::uint8_t> bytes_;
    std::vector<Range> ranges_;                    // of the lists, for bytes_
    std::map<std::size_t, SparseColumn> columns_;  // of long lists, by their numbers
};

/// In how many rows each dimension occurs.
class DimensionCounts {
  public:
    void add(const SparseVectorView& row) { change(row, 1); }
    void remove(const SparseVectorView& row) { change(row, -1); }
    [[nodiscard]] std::uint32_t of(std::uint32_t dimension) const noexcept;
    /// Below places(), another for each dimension that was counted; holds until the next change.
    [[nodiscard]] std::size_t place_of(std::uint32_t dimension) const noexcept;
    [[nodiscard]] std::size_t places() const { return cells_.size(); }
    [[nodiscard]] std::size_t bytes() const { return cells_.capacity() * sizeof(Cell); }

  private:
    struct Cell {
        std::uint32_t dimension = 0;
        std::uint32_t count = 0;
        bool used = false;
    };
    void change(const SparseVectorView& row, int by);
    Cell& cell_of(std::uint32_t dimension);
    void grow();

    std::vector<Cell> cells_;  // open addressing; a power of two, or none
    std::size_t used_ = 0;
};

}  // namespace qdrantd::index
