// SPDX-License-Identifier: Apache-2.0
// The centroids of the lists, as 8-bit codes. They form groups with a centroid of their own, so
// that finding the nearest lists compares only the centroids of the nearest groups.
// Thread safety: const methods are thread-safe.
#pragma once

#include <array>
#include <cfloat>
#include <span>

#include "index/ivf/extent_file.hpp"
#include "index/ivf/residual_codec.hpp"

namespace qdrantd::index::ivf {

struct RankedRow {
    float score = 0;
    std::uint32_t row = 0;
    /// Orders the best row first.
    bool operator<(const RankedRow& other) const {
        return score != other.score ? score > other.score : row < other.row;
    }
};

/// Points with one byte per component and one step size each.
class PointMatrix {
  public:
    PointMatrix(std::size_t dimension, std::size_t capacity);

    [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(steps_.size()); }
    [[nodiscard]] std::size_t ram_bytes() const;
    void append(const Point& point);
    [[nodiscard]] Point point(std::size_t row) const;
    [[nodiscard]] float squared_norm(std::size_t row) const { return squared_norms_[row]; }
    /// Returns the dot product without rounding `point`.
    [[nodiscard]] float product(const Point& point, std::size_t row) const;
    /// Appends the rows [begin, end) to `out`, scored by dot product or by Euclidean distance.
    /// REQUIRES: the codes of `point` are within the kernels' small_code_max.
    void score(const BytePoint& point, bool by_product, std::uint32_t begin, std::uint32_t end,
               std::vector<RankedRow>& out) const;
    /// Returns the row with the smallest Euclidean distance. REQUIRES: size() > 0.
    [[nodiscard]] std::uint32_t nearest(const Point& point) const;

    Status write(ExtentWriter& writer) const;
    /// Reads the `rows` rows that write() wrote at `offset`, and advances `offset`.
    Status read(const ExtentFile& file, std::size_t rows, std::uint64_t& offset);

  private:
    [[nodiscard]] const std::uint8_t* codes(std::size_t row) const {
        return reinterpret_cast<const std::uint8_t*>(codes_.data()) + row * dimension_;
    }

    std::size_t dimension_;
    std::string codes_;  // Offset by 128.
    std::vector<float> steps_;
    std::vector<float> squared_norms_;
};

struct Centroids {
    /// Holds the longest vectors of a Dot index, which can be the best match of a query in any
    /// direction. Every search probes this list, and it belongs to no group.
    static constexpr std::uint32_t kLongVectorList = 0;

    Centroids(ResidualCodec residual_codec, std::size_t lists_max);
    static Result<std::shared_ptr<const Centroids>> load(const vec::VectorStorage& rows,
                                                         std::shared_ptr<ExtentFile> file,
                                                         std::string_view metadata);
    /// Sets `file` and `id`.
    Status write(FileNames& names);

    /// Returns the `count` most promising lists of the groups for a query, best first.
    [[nodiscard]] std::vector<RankedRow> rank(const Point& query, std::size_t count) const;
    /// Returns the nearest list and a second one, which is the same only if there is no other.
    [[nodiscard]] std::array<std::uint32_t, 2> assign(const Point& point) const;

    ResidualCodec codec;
    PointMatrix groups;
    PointMatrix lists;
    std::vector<std::uint32_t> group_starts;  // The first list of each group, then the list count.
    float long_norm = FLT_MAX;                // Longer vectors join kLongVectorList.
    std::uint32_t trained_vectors = 0;        // The number of vectors when training began.
    Slot trained_end = 0;                     // The slots of those vectors are below this one.
    std::uint64_t id = 0;                     // Ties the other files to these centroids.
    std::shared_ptr<ExtentFile> file;

  private:
    [[nodiscard]] std::vector<RankedRow> best_lists(const Point& point, bool by_product,
                                                    std::size_t count,
                                                    std::size_t compared_min) const;
};

}  // namespace qdrantd::index::ivf
