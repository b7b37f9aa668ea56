// SPDX-License-Identifier: Apache-2.0
// Lets CPUs with only AVX2 test the VNNI kernels: the same loops, with the missing instruction
// emulated.
#include "vector/product_loops.hpp"

namespace qdrantd::vec {
namespace {

struct EmulatedProducts : WideProducts<Register256> {
    static Ints add(Ints sums, Ints all_rows, Ints all_codes) noexcept {
        const auto rows = as<__m256i>(all_rows);
        const auto codes = as<__m256i>(all_codes);
        const __m256i even = _mm256_madd_epi16(_mm256_and_si256(rows, _mm256_set1_epi16(0xff)),
                                               _mm256_srai_epi16(_mm256_slli_epi16(codes, 8), 8));
        const __m256i odd =
            _mm256_madd_epi16(_mm256_srli_epi16(rows, 8), _mm256_srai_epi16(codes, 8));
        return sums + as<Ints>(even) + as<Ints>(odd);
    }
};

}  // namespace

namespace emulated {

QD_DEFINE_PRODUCT_KERNELS(EmulatedProducts)

}  // namespace emulated
}  // namespace qdrantd::vec
