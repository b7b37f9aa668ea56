// SPDX-License-Identifier: Apache-2.0
// Maps vectors into the space of the index, where they are centred, padded and rotated, and encodes
// their residuals from a centroid as RaBitQ codes. The estimated raw similarity of an entry is
//   ListTerms::base + EntryHeader::bias + EntryHeader::scale * <levels of the code, query>
// and its standard error is EntryHeader::error * ListTerms::distance.
// Thread safety: const methods are thread-safe.
#pragma once

#include <cstdint>
#include <cstring>
#include <vector>

#include <qdrantd/vector/rotation.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::index::ivf {

/// A vector in the space of the index.
using Point = std::vector<float>;

inline float dot(const Point& a, const Point& b) {
    return vec::kernels().dot(a.data(), b.data(), a.size());
}

/// A point rounded to signed bytes, for the integer kernels.
struct BytePoint {
    /// The codes range from -limit to limit.
    BytePoint(const Point& point, std::int32_t limit);
    std::vector<std::int8_t> codes;
    float step = 0;
    std::int32_t sum = 0;
};

/// Precedes the code in each entry of a list. The layout is part of the file format.
struct EntryHeader {
    Slot slot = kNoSlot;
    float scale = 0;
    float bias = 0;
    float error = 0;

    static EntryHeader of(const void* entry) {
        EntryHeader header;
        std::memcpy(&header, entry, sizeof header);
        return header;
    }
};

class ResidualCodec {
  public:
    /// `centre` has the dimension of `rows`. Dot queries are scaled to `typical_norm`.
    ResidualCodec(const vec::VectorStorage& rows, std::vector<float> centre, float typical_norm);

    [[nodiscard]] const vec::VectorStorage& rows() const { return rows_; }
    [[nodiscard]] model::Distance distance() const { return rows_.codec().distance(); }
    [[nodiscard]] bool is_euclid() const { return distance() == model::Distance::kEuclid; }
    [[nodiscard]] const std::vector<float>& centre() const { return centre_; }
    [[nodiscard]] float typical_norm() const { return typical_norm_; }
    /// The dimension of a Point.
    [[nodiscard]] std::size_t size() const { return rotation_.size(); }
    [[nodiscard]] std::uint32_t bits() const { return bits_; }
    [[nodiscard]] std::size_t code_bytes() const { return size() * bits_ / 8; }
    [[nodiscard]] std::size_t entry_bytes() const { return sizeof(EntryHeader) + code_bytes(); }

    /// Returns a stored vector in its original space, with unit length for Cosine.
    static std::vector<float> original(const vec::VectorStorage& rows, Slot slot);
    [[nodiscard]] Point point(Slot slot) const { return transform(original(rows_, slot)); }
    /// Undoes the centring, so that the result has the lengths and dot products of the original.
    [[nodiscard]] Point uncentred(Point point) const;
    /// Gives `point` the length `norm` in the original space.
    void set_norm(Point& point, float norm) const;
    /// Writes entry_bytes() bytes.
    void encode(Slot slot, const Point& point, const Point& centroid, char* entry) const;

    struct Query {
        Point point;
        double factor = 1;  // Estimates are this multiple of raw similarities.
        float squared_norm = 0;
        float constant = 0;  // The part of a dot product that only depends on the query.
    };
    [[nodiscard]] Query query(const float* vector) const;
    struct ListTerms {
        float base = 0;
        float distance = 0;
        float rounding = 0;  // Bounds the floating-point error of an estimate.
    };
    /// `product` is the dot product of the query and the centroid.
    [[nodiscard]] ListTerms list_terms(const Query& query, float product,
                                       float centroid_squared_norm) const;

  private:
    [[nodiscard]] Point transform(std::vector<float> vector) const;

    const vec::VectorStorage& rows_;
    const std::vector<float> centre_;
    const float typical_norm_;
    const std::uint32_t bits_;
    const vec::Rotation rotation_;
    Point origin_;  // The image of the zero vector.
};

}  // namespace qdrantd::index::ivf
