// SPDX-License-Identifier: Apache-2.0
// The kernels that dominate the cost of quantizing a vector, generic over the registers of
// registers.hpp. All levels give bit-identical results: values are combined in the same order, and
// every product that the compiler could fuse with an addition is exact. kernel_table.hpp documents
// their contracts.
#pragma once

#include "vector/kernels.hpp"
#include "vector/registers.hpp"

namespace qdrantd::vec {
namespace {

/// The butterfly stages that stay within one register.
inline Register128::Floats butterflies(Register128::Floats x) noexcept {
    using Floats = Register128::Floats;
    x = x * Floats{1, -1, 1, -1} + __builtin_shufflevector(x, x, 1, 0, 3, 2);
    return x * Floats{1, 1, -1, -1} + __builtin_shufflevector(x, x, 2, 3, 0, 1);
}

#ifdef __AVX2__
inline Register256::Floats butterflies(Register256::Floats x) noexcept {
    using Floats = Register256::Floats;
    x = x * Floats{1, -1, 1, -1, 1, -1, 1, -1} +
        __builtin_shufflevector(x, x, 1, 0, 3, 2, 5, 4, 7, 6);
    x = x * Floats{1, 1, -1, -1, 1, 1, -1, -1} +
        __builtin_shufflevector(x, x, 2, 3, 0, 1, 6, 7, 4, 5);
    return x * Floats{1, 1, 1, 1, -1, -1, -1, -1} +
           __builtin_shufflevector(x, x, 4, 5, 6, 7, 0, 1, 2, 3);
}
#endif

/// The butterfly stages between kCount registers that are `half` values apart. `first` is applied
/// after loading and `last` before storing.
template <typename Floats, std::size_t kCount, typename First, typename Last>
inline void strided_butterflies(float* values, std::size_t n, std::size_t half, const First& first,
                                const Last& last) noexcept {
    for (float* block = values; block < values + n; block += kCount * half) {
        for (float* at = block; at < block + half; at += sizeof(Floats) / sizeof(float)) {
            Floats x[kCount];
#pragma GCC unroll 8
            for (std::size_t i = 0; i < kCount; ++i)
                x[i] = first(load<Floats>(at + i * half));
#pragma GCC unroll 3
            for (std::size_t step = 1; step < kCount; step *= 2) {
#pragma GCC unroll 8
                for (std::size_t i = 0; i < kCount; ++i) {
                    if ((i & step) != 0) continue;
                    const Floats sum = x[i] + x[i + step];
                    x[i + step] = x[i] - x[i + step];
                    x[i] = sum;
                }
            }
#pragma GCC unroll 8
            for (std::size_t i = 0; i < kCount; ++i)
                store(at + i * half, last(x[i]));
        }
    }
}

template <typename R>
inline void transform(float* values, std::size_t n) noexcept {
    using Floats = typename R::Floats;
    const float scale = 1.0F / __builtin_sqrtf(static_cast<float>(n));
    const auto same = [](Floats x) { return x; };
    const auto scaled = [scale](Floats x) { return x * scale; };
    const auto within = [](Floats x) { return butterflies(x); };
    std::size_t half = 2 * R::kLanes;
    strided_butterflies<Floats, 2>(values, n, R::kLanes, within, same);
    for (; n > 8 * half; half *= 4)
        strided_butterflies<Floats, 4>(values, n, half, same, same);
    if (n == 8 * half) return strided_butterflies<Floats, 8>(values, n, half, same, scaled);
    if (n == 4 * half) return strided_butterflies<Floats, 4>(values, n, half, same, scaled);
    if (n == 2 * half) return strided_butterflies<Floats, 2>(values, n, half, same, scaled);
    strided_butterflies<Floats, 1>(values, n, half, same, scaled);
}

/// A dot product with 16 interleaved partial sums, whatever the register width.
template <typename R>
class ProductSum {
  public:
    static constexpr std::size_t kStep = 16;
    static constexpr std::size_t kWidth = sizeof(typename R::Doubles) / sizeof(double);

    template <typename A, typename B>
    void add(const A* a, const B* b) noexcept {
        for (std::size_t i = 0; i < kStep / kWidth; ++i)
            sums_[i] += R::doubles(a + i * kWidth) * R::doubles(b + i * kWidth);
    }
    [[nodiscard]] double total() const noexcept {
        double all[kStep];
        __builtin_memcpy(all, sums_, sizeof(all));
        for (std::size_t half = kStep / 2; half > 0; half /= 2) {
            for (std::size_t i = 0; i < half; ++i)
                all[i] += all[i + half];
        }
        return all[0];
    }

  private:
    typename R::Doubles sums_[kStep / kWidth] = {};
};

template <typename R, typename Other>
inline double sum_of_products(const float* numbers, const Other* others, std::size_t n) noexcept {
    ProductSum<R> sum;
    for (std::size_t i = 0; i < n; i += sum.kStep)
        sum.add(numbers + i, others + i);
    return sum.total();
}

}  // namespace
}  // namespace qdrantd::vec

#define QD_DEFINE_QUANTIZATION_KERNELS(Register)                                                   \
    void hadamard(float* values, std::size_t n) noexcept { transform<Register>(values, n); }       \
    double squared_length(const float* numbers, std::size_t n) noexcept {                          \
        return sum_of_products<Register>(numbers, numbers, n);                                     \
    }                                                                                              \
    double dot_f32_i16(const float* numbers, const std::int16_t* values, std::size_t n) noexcept { \
        return sum_of_products<Register>(numbers, values, n);                                      \
    }
