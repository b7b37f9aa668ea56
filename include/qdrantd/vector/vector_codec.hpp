// SPDX-License-Identifier: Apache-2.0
// One row of floats as a datatype stores it (spec search.md §8, new-in-1.20.md §8.1), and its
// similarity to a query. Formats: docs/formats/vector-chunks.md.
// How to use: encode() a vector into encoded_bytes() bytes; decode() gives what clients read back; a
// VectorScorer scores encoded rows, one or many. Cosine rows are normalised before they are encoded,
// those of uint8 never; a query is prepared as its datatype asks for.
// Thread safety: VectorCodec: const methods; VectorScorer: one thread. Ownership: a codec copies cheaply;
// a VectorScorer keeps one of its own. Errors: none; numbers too large for a datatype are cut to its
// largest. Memory need not be aligned.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <span>
#include <vector>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/vector/kernel_table.hpp>
#include <qdrantd/vector/rotation.hpp>

namespace qdrantd::vec {

/// Prepares a stored or query vector for the Cosine metric by changing only its length. Float types
/// get unit length. uint8 keeps its values, unless they lie so far outside 1 to 255 that converting
/// them to bytes would lose the direction.
void scale_for_cosine(std::span<float> vector, model::Datatype datatype);

class VectorCodec {
  public:
    /// REQUIRES: dimension > 0.
    VectorCodec(std::uint32_t dimension, model::Distance distance,
             model::Datatype datatype = model::Datatype::kFloat32);

    [[nodiscard]] std::uint32_t dimension() const { return dimension_; }
    [[nodiscard]] model::Distance distance() const { return distance_; }
    [[nodiscard]] model::Datatype datatype() const { return datatype_; }
    /// Bytes of an encoded row, a multiple of 4.
    [[nodiscard]] std::size_t encoded_bytes() const { return encoded_bytes_; }

    /// From dimension() floats. Unused bytes of `row` become zero.
    void encode(const float* vector, std::byte* row) const;
    /// Into dimension() floats.
    void decode(const std::byte* row, float* vector) const;

  private:
    friend class VectorScorer;
    /// What follows the numbers of a row. A row is decoded by `factor` times its codes.
    struct Trailer {
        float factor = 0;
        float squared_length = 0;  // of Euclid only
    };

    [[nodiscard]] bool is_rotated() const { return rotation_ != nullptr; }
    void encode_rotated(const float* vector, std::byte* row) const;
    /// The codes of a rotated row as numbers.
    void unpack_codes(const std::byte* row, float* codes) const;
    [[nodiscard]] Trailer trailer_of(const std::byte* row) const;

    std::uint32_t dimension_;
    model::Distance distance_;
    model::Datatype datatype_;
    std::size_t padded_dimension_;  // of a row, zeros at the end included
    std::size_t trailer_offset_;  // bytes of the numbers
    std::size_t encoded_bytes_;
    std::shared_ptr<const Rotation> rotation_;  // of turbo types
};

class VectorScorer {
  public:
    explicit VectorScorer(VectorCodec codec);

    [[nodiscard]] const VectorCodec& codec() const { return codec_; }
    /// A vector as a client sends it, of codec().dimension() floats.
    void set_vector(const float* vector);
    /// An encoded row, which must stay as long as it is the query.
    void set_stored_vector(const std::byte* row);
    /// The same for whoever links rows: where rows are rotated and padded it takes no rotation, and
    /// similarities are off by less than the codes are.
    void set_stored_for_indexing(const std::byte* row);

    /// Raw similarity, larger is closer; always finite (distance.hpp).
    [[nodiscard]] float raw(const std::byte* row) const {
        float out = 0;
        score_batch(&row, 1, &out);
        return out;
    }
    /// out[i] = raw(rows[i]), to the bit, and faster.
    void score_batch(const std::byte* const* rows, std::size_t count, float* out) const;

  private:
    struct Free {
        void operator()(float* memory) const { std::free(memory); }
    };
    using Floats = std::unique_ptr<float, Free>;
    static Floats floats(std::size_t count);

    /// Own numbers are there.
    void finish_query();
    void finish_rotated(const std::byte* const* rows, std::size_t count, float* out) const;
    void manhattan_rotated(const std::byte* const* rows, std::size_t count, float* out) const;

    VectorCodec codec_;
    KernelTable::SimilarityMany float_kernel_;
    KernelTable::PackedMany packed_kernel_ = nullptr;
    Floats query_buffer_;                    // of set_vector(), and of rows that are not floats
    const float* query_ = nullptr;  // query_buffer_, or a row of floats
    Floats decoded_;                // a row, for what needs it whole
    // The query is scale_ times query_ where rows are rotated.
    float scale_ = 1;
    float squared_length_ = 0;
};

}  // namespace qdrantd::vec
