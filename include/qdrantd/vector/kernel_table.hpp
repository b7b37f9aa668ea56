// SPDX-License-Identifier: Apache-2.0
// The distance kernels. They are selected once from the CPU's features: the SSE2 baseline, AVX2+FMA
// or AVX-512, the last two with or without VNNI. QDRANTD_SIMD=sse2|avx2|avxvnni|avx512bw lowers the
// level for tests and benchmarks. A "row" is one stored vector.
//
// Thread safety: the tables are immutable.
// Units: `n` counts dimensions and is a multiple of 16; rows are padded with zeros, which do not
// affect the result. Memory need not be aligned, but 64-byte alignment is fastest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/vector/code_block.hpp>

namespace qdrantd::vec {

enum class SimdLevel : std::uint8_t { kSse2, kAvx2, kAvxVnni, kAvx512Bw, kAvx512 };
inline constexpr SimdLevel kSimdLevels[] = {SimdLevel::kSse2, SimdLevel::kAvx2, SimdLevel::kAvxVnni,
                                            SimdLevel::kAvx512Bw, SimdLevel::kAvx512};

/// Component types narrower than float.
///   kHalf:   IEEE half-precision floats.
///   kByte:   unsigned bytes.
///   kCode4:  4-bit indexes into kCode4Values (src/vector/kernels.hpp). Byte i holds
///            components i and i + n / 2.
///   kCode8:  bytes with an offset of 128.
///   kCode16: signed 16-bit integers.
enum class Packing : std::uint8_t { kHalf, kByte, kCode4, kCode8, kCode16 };
inline constexpr std::size_t kPackings = 5;

struct KernelTable {
    /// Returns the raw similarity, which is always finite (distance.hpp).
    using Similarity = float (*)(const float* a, const float* b, std::size_t n) noexcept;
    /// Sets out[i] to the similarity of `query` and rows[i], for `count` rows. The results are
    /// bit-identical to those of Similarity, and faster to compute.
    using SimilarityMany = void (*)(const float* query, const float* const* rows, std::size_t count,
                                    std::size_t n, float* out) noexcept;

    /// Like SimilarityMany, for packed rows. With kCode4, `n` must be a multiple of 32.
    using PackedMany = void (*)(const float* query, const std::byte* const* rows, std::size_t count,
                                std::size_t n, float* out) noexcept;

    SimdLevel level;
    Similarity dot;
    Similarity negative_squared_euclid;
    Similarity negative_manhattan;
    SimilarityMany dot_many;
    SimilarityMany negative_squared_euclid_many;
    SimilarityMany negative_manhattan_many;
    /// Sets out[i] to the exact integer dot product of the query codes (-127..127) and the 8-, 4-,
    /// 2- or 1-bit codes of rows[i]. `bytes` is the size of a row: a multiple of 16 (of 64 for
    /// 8-bit codes), at most 65536. Byte i holds component i in its lowest bits, then component i +
    /// bytes, and so on.
    using CodeDotMany = void (*)(const std::int8_t* query, const std::uint8_t* const* rows,
                                 std::size_t count, std::size_t bytes, std::int32_t* out) noexcept;
    CodeDotMany dot_s8_u8_many;
    /// The same for query codes within ±small_code_max. This is twice as fast on instruction sets
    /// whose byte products could overflow with the full range.
    CodeDotMany dot_small_u8_many;
    std::int32_t small_code_max;
    CodeDotMany dot_s8_u4_many;
    CodeDotMany dot_s8_u2_many;
    CodeDotMany dot_s8_u1_many;
    /// Compares four rows with a whole block, which is bound by the CPU rather than by memory. Sets
    /// out[q * others.size + i] to the similarity of row first + q (q < 4) and row i of `others`.
    /// Does not read `rows.tiles`.
    void (*compare_block)(const CodeBlock& rows, std::size_t first, const CodeBlock& others,
                          float* out) noexcept;
    /// Sets out[i * block.size + row] to the similarity of `row` and its i-th nearest neighbour, or
    /// to -FLT_MAX if there is none. The bits below CodeBlock::kBlockVectorsMax hold the
    /// neighbour's index. The result is approximate: among neighbours whose indexes differ by a
    /// multiple of 16, all but the nearest may be missed. Tiles after the first `compared` rows are
    /// compared only with the tiles of those rows.
    void (*find_nearest_in_block)(const CodeBlock& block, std::size_t compared, float* scratch,
                                  float* out) noexcept;
    /// The orthonormal Walsh-Hadamard transform, in place; `n` is a power of two. This kernel and
    /// the next two give bit-identical results on every SIMD level.
    void (*hadamard)(float* values, std::size_t n) noexcept;
    double (*squared_length)(const float* numbers, std::size_t n) noexcept;
    double (*dot_f32_i16)(const float* numbers, const std::int16_t* values, std::size_t n) noexcept;
    /// For each of the 2 * `bytes` sums, looks up its 4-bit code in each of four columns in that
    /// column's 16-byte table and adds the values, saturating at 255. Codes are laid out as for
    /// CodeDotMany, and `bytes` is a multiple of 64. Null if the CPU has no byte shuffle.
    void (*add_table_lookups)(const std::uint8_t* const* columns, const std::uint8_t* tables,
                              std::size_t bytes, std::uint8_t* sums) noexcept;
    /// Indexed by packing, then by dot product, negated squared Euclid and negated Manhattan. The
    /// code packings have only the dot product.
    PackedMany packed[kPackings][3];

    [[nodiscard]] PackedMany packed_many(Packing packing, model::Distance distance) const noexcept;
    [[nodiscard]] CodeDotMany dot_codes_many(std::uint32_t bits) const noexcept {
        return bits == 8   ? dot_s8_u8_many
               : bits == 4 ? dot_s8_u4_many
               : bits == 2 ? dot_s8_u2_many
                           : dot_s8_u1_many;
    }
    [[nodiscard]] Similarity similarity(model::Distance distance) const noexcept;
    [[nodiscard]] SimilarityMany similarity_many(model::Distance distance) const noexcept;
};

const KernelTable& kernels();
/// Returns the table of one level, for tests and benchmarks, or nullptr if the CPU lacks it.
const KernelTable* kernels_of(SimdLevel level);
std::string_view simd_level_name(SimdLevel level);

}  // namespace qdrantd::vec
