// SPDX-License-Identifier: Apache-2.0
// The distance kernels, chosen once at start from the CPU's features (SSE2 baseline, AVX2+FMA and
// AVX-512, both with and without VNNI), then immutable. QDRANTD_SIMD=sse2|avx2|avxvnni|avx512bw
// lowers the level, for tests and measurements. Thread safety: all. Units: `n` counts floats and is
// a multiple of 16 (rows are padded with zeros, so the result is that of the vector). Memory need
// not be aligned; rows on 64-byte borders are read fastest.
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

/// Numbers smaller than floats, as rows hold them: IEEE half floats; bytes 0..255; codes of rotated
/// rows: two of 4 bits a byte, that of number i beside that of number i + n / 2, each standing for
/// an entry of a table (src/vector/kernels.hpp); bytes less 128; 16-bit integers.
enum class Packing : std::uint8_t { kHalf, kByte, kCode4, kCode8, kCode16 };
inline constexpr std::size_t kPackings = 5;

struct KernelTable {
    /// Raw similarity, larger is closer; always finite (distance.hpp).
    using Similarity = float (*)(const float* a, const float* b, std::size_t n) noexcept;
    /// out[i] = similarity of `query` and rows[i], for `count` rows. Faster than one by one, and
    /// the same to the bit.
    using SimilarityMany = void (*)(const float* query, const float* const* rows, std::size_t count,
                                    std::size_t n, float* out) noexcept;

    /// As SimilarityMany, for rows of packed numbers; `n` is a multiple of 32 with kCode4.
    using PackedMany = void (*)(const float* query, const std::byte* const* rows, std::size_t count,
                                std::size_t n, float* out) noexcept;

    SimdLevel level;
    Similarity dot;
    Similarity negative_squared_euclid;
    Similarity negative_manhattan;
    SimilarityMany dot_many;
    SimilarityMany negative_squared_euclid_many;
    SimilarityMany negative_manhattan_many;
    /// out[i] = integer dot product of the codes query[..] (-127..127) and those of rows[i], which
    /// have 8, 4, 2 or 1 bits, exact. `bytes`: of a row, a multiple of 16, of 64 with 8 bits; at
    /// most 65536. Byte i has number i in its lowest bits, above it number i + bytes, and so on.
    using CodeDotMany = void (*)(const std::int8_t* query, const std::uint8_t* const* rows,
                                 std::size_t count, std::size_t bytes, std::int32_t* out) noexcept;
    CodeDotMany dot_s8_u8_many;
    /// The same for queries of small codes, -small_code_max..small_code_max: twice as fast where
    /// the instruction set has products of bytes whose sums may overflow.
    CodeDotMany dot_small_u8_many;
    std::int32_t small_code_max;
    CodeDotMany dot_s8_u4_many;
    CodeDotMany dot_s8_u2_many;
    CodeDotMany dot_s8_u1_many;
    /// All pairs, at the speed of the processor, not of memory: out[q * others.size + i] = the
    /// similarity of row first + q, q < 4, to row i of `others`. Of `rows` no tiles are read.
    void (*compare_block)(const CodeBlock& rows, std::size_t first, const CodeBlock& others,
                          float* out) noexcept;
    /// out[i * block.size + row] = the similarity of `row` to its i-th nearest other row, whose
    /// place takes the bits below CodeBlock::kBlockVectorsMax; -FLT_MAX where there is none. Of others
    /// whose places differ by a multiple of 16, all but the nearest may be passed over. Tiles that
    /// lie behind the first `compared` rows are compared with the tiles of these alone.
    void (*find_nearest_in_block)(const CodeBlock& block, std::size_t compared, float* scratch,
                             float* out) noexcept;
    /// The Walsh-Hadamard transform that keeps lengths, in place; `n` is a power of two. It and the
    /// next two give the same bits on every level.
    void (*hadamard)(float* values, std::size_t n) noexcept;
    double (*squared_length)(const float* numbers, std::size_t n) noexcept;
    double (*dot_f32_i16)(const float* numbers, const std::int16_t* values, std::size_t n) noexcept;
    /// Adds to each of 2 * `bytes` sums, up to 255, what four columns of codes of 4 bits have for
    /// it, by a table of 16 bytes for each column. Codes lie as those of CodeDotMany; `bytes` is a
    /// multiple of 64. Null where the processor cannot look up many at once.
    void (*add_table_lookups)(const std::uint8_t* const* columns, const std::uint8_t* tables,
                          std::size_t bytes, std::uint8_t* sums) noexcept;
    /// Dot, negative squared Euclid, negative Manhattan; codes have the first only.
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
/// The table of one level, for tests and benchmarks; nullptr when the CPU lacks it.
const KernelTable* kernels_of(SimdLevel level);
std::string_view simd_level_name(SimdLevel level);

}  // namespace qdrantd::vec
