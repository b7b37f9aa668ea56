// SPDX-License-Identifier: Apache-2.0
// Encodes dense vectors in their storage datatype and scores them against a query. An encoded
// vector is called a row; docs/formats/vector-chunks.md describes the formats.
//
// encode() writes encoded_bytes() bytes, decode() returns what clients read back, and a
// VectorScorer scores one or many rows. Callers pass Cosine vectors through scale_for_cosine()
// before encoding them; VectorScorer prepares queries itself. Memory need not be aligned.
//
// Thread safety: VectorCodec's const methods are thread-safe; a VectorScorer belongs to one thread.
// Ownership: a codec is cheap to copy, and a VectorScorer holds its own copy.
// Errors: none. Values that are too large for the datatype saturate.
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
    /// The size of an encoded vector, a multiple of 4.
    [[nodiscard]] std::size_t encoded_bytes() const { return encoded_bytes_; }

    /// Reads dimension() floats. Padding bytes of `row` are zeroed.
    void encode(const float* vector, std::byte* row) const;
    /// Writes dimension() floats.
    void decode(const std::byte* row, float* vector) const;

  private:
    friend class VectorScorer;
    /// Follows the codes of a rotated row. The rotated vector is `factor` times the codes.
    struct Trailer {
        float factor = 0;
        float squared_length = 0;  // stored only for Euclid
    };

    [[nodiscard]] bool is_rotated() const { return rotation_ != nullptr; }
    void encode_rotated(const float* vector, std::byte* row) const;
    /// Converts the codes of a rotated row to floats.
    void unpack_codes(const std::byte* row, float* codes) const;
    [[nodiscard]] Trailer trailer_of(const std::byte* row) const;

    std::uint32_t dimension_;
    model::Distance distance_;
    model::Datatype datatype_;
    std::size_t padded_dimension_;  // includes the trailing zeros
    std::size_t trailer_offset_;    // the size of the components in bytes
    std::size_t encoded_bytes_;
    std::shared_ptr<const Rotation> rotation_;  // only for the turbo datatypes
};

class VectorScorer {
  public:
    explicit VectorScorer(VectorCodec codec);

    [[nodiscard]] const VectorCodec& codec() const { return codec_; }
    /// Sets the query to a vector of codec().dimension() floats, as a client sent it.
    void set_vector(const float* vector);
    /// Sets the query to an encoded vector, which must stay valid while it is the query.
    void set_stored_vector(const std::byte* row);
    /// A faster set_stored_vector() for index construction. It skips the rotation of padded turbo
    /// vectors, which adds less error than the quantization itself.
    void set_stored_for_indexing(const std::byte* row);

    /// Returns the raw similarity, which is always finite (distance.hpp).
    [[nodiscard]] float raw(const std::byte* row) const {
        float out = 0;
        score_batch(&row, 1, &out);
        return out;
    }
    /// Sets out[i] to exactly raw(rows[i]), faster than separate calls.
    void score_batch(const std::byte* const* rows, std::size_t count, float* out) const;

  private:
    struct Free {
        void operator()(float* memory) const { std::free(memory); }
    };
    using Floats = std::unique_ptr<float, Free>;
    static Floats floats(std::size_t count);

    /// Finishes preparing the query once query_buffer_ holds its components.
    void finish_query();
    void finish_rotated(const std::byte* const* rows, std::size_t count, float* out) const;
    void manhattan_rotated(const std::byte* const* rows, std::size_t count, float* out) const;

    VectorCodec codec_;
    KernelTable::SimilarityMany float_kernel_;
    KernelTable::PackedMany packed_kernel_ = nullptr;
    Floats query_buffer_;           // holds the query unless it is a stored float32 vector
    const float* query_ = nullptr;  // points to query_buffer_ or to a stored float32 vector
    Floats decoded_;                // scratch space for Manhattan over rotated vectors
    // For rotated vectors, the query is scale_ times query_.
    float scale_ = 1;
    float squared_length_ = 0;
};

}  // namespace qdrantd::vec
