// SPDX-License-Identifier: Apache-2.0
// Declares the kernels of each instruction set; kernel_table.hpp documents their contracts. Each
// kernel source is compiled with its own flags, so it must not emit an inline function that the
// linker could share with other sources. It may include only intrinsics, plain data, always-inlined
// code and this file.
#pragma once

#include <cstddef>
#include <cstdint>

#include <qdrantd/vector/code_block.hpp>

/// Defines a KernelTable::CodeDotMany kernel that forwards to the given function.
#define QD_DEFINE_CODE_KERNEL(name, ...)                                                    \
    void name(const std::int8_t* query, const std::uint8_t* const* rows, std::size_t count, \
              std::size_t bytes, std::int32_t* out) noexcept {                              \
        __VA_ARGS__(query, rows, count, bytes, out);                                        \
    }

/// The integer kernels. Some levels define only these and inherit the rest.
#define QD_DECLARE_PRODUCT_KERNELS(level)                                                    \
    namespace level {                                                                        \
    CodeKernel dot_small_u8_many, dot_s8_u4_many, dot_s8_u2_many, dot_s8_u1_many;            \
    void compare_block(const CodeBlock& rows, std::size_t first, const CodeBlock& others,    \
                       float* out) noexcept;                                                 \
    void find_nearest_in_block(const CodeBlock& block, std::size_t compared, float* scratch, \
                               float* out) noexcept;                                         \
    }

/// Installs a level's integer kernels. `code_max` is the largest query code that its
/// dot_small_u8_many accepts; if that is 127, the kernel serves all queries.
#define QD_INSTALL_PRODUCT_KERNELS(table, level, code_max)                    \
    if ((code_max) == 127) (table).dot_s8_u8_many = level::dot_small_u8_many; \
    (table).dot_small_u8_many = level::dot_small_u8_many;                     \
    (table).small_code_max = (code_max);                                      \
    (table).dot_s8_u4_many = level::dot_s8_u4_many;                           \
    (table).dot_s8_u2_many = level::dot_s8_u2_many;                           \
    (table).dot_s8_u1_many = level::dot_s8_u1_many;                           \
    (table).compare_block = level::compare_block;                             \
    (table).find_nearest_in_block = level::find_nearest_in_block

#define QD_DECLARE_QUANTIZATION_KERNELS(level)                                                    \
    namespace level {                                                                             \
    void hadamard(float* values, std::size_t n) noexcept;                                         \
    double squared_length(const float* numbers, std::size_t n) noexcept;                          \
    double dot_f32_i16(const float* numbers, const std::int16_t* values, std::size_t n) noexcept; \
    }

#define QD_DECLARE_KERNELS(level)                                                       \
    QD_DECLARE_PRODUCT_KERNELS(level)                                                   \
    namespace level {                                                                   \
    PairKernel dot, negative_squared_euclid, negative_manhattan;                        \
    RowsKernel<float> dot_many, negative_squared_euclid_many, negative_manhattan_many;  \
    RowsKernel<std::byte> dot_half_many, negative_squared_euclid_half_many,             \
        negative_manhattan_half_many, dot_byte_many, negative_squared_euclid_byte_many, \
        negative_manhattan_byte_many, dot_code4_many, dot_code8_many, dot_code16_many;  \
    }

namespace qdrantd::vec {

using PairKernel = float(const float* a, const float* b, std::size_t n) noexcept;
template <typename Row>
using RowsKernel = void(const float* query, const Row* const* rows, std::size_t count,
                        std::size_t n, float* out) noexcept;
using CodeKernel = void(const std::int8_t* query, const std::uint8_t* const* rows,
                        std::size_t count, std::size_t bytes, std::int32_t* out) noexcept;

/// The values of the 4-bit codes: the Lloyd-Max quantizer of the normal distribution (Max, 1960),
/// in units of 2.733 / 127.
inline constexpr std::int8_t kCode4Values[16] = {-127, -96, -75, -58, -44, -31, -18, -6,
                                                 6,    18,  31,  44,  58,  75,  96,  127};

/// The limit for dot_small_u8_many without VNNI: 2 * 64 * 255 still fits into 16 bits.
inline constexpr std::int32_t kSmallCodeMax = 64;

QD_DECLARE_KERNELS(sse2)
QD_DECLARE_KERNELS(avx2)
QD_DECLARE_KERNELS(avx512)
QD_DECLARE_QUANTIZATION_KERNELS(sse2)
QD_DECLARE_QUANTIZATION_KERNELS(avx2)
QD_DECLARE_PRODUCT_KERNELS(avxvnni)
QD_DECLARE_PRODUCT_KERNELS(avx512bw)
QD_DECLARE_PRODUCT_KERNELS(emulated)  // defined by the tests

namespace avx2 {
CodeKernel dot_s8_u8_many;
void add_table_lookups(const std::uint8_t* const* columns, const std::uint8_t* tables,
                       std::size_t bytes, std::uint8_t* sums) noexcept;
}  // namespace avx2

}  // namespace qdrantd::vec

#undef QD_DECLARE_KERNELS
#undef QD_DECLARE_QUANTIZATION_KERNELS
#undef QD_DECLARE_PRODUCT_KERNELS
