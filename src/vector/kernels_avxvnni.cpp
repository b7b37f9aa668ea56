// SPDX-License-Identifier: Apache-2.0
// Integer kernels for CPUs that have VNNI but not AVX-512.
#include "vector/product_loops.hpp"

namespace qdrantd::vec {
namespace {

struct VnniProducts : WideProducts<Register256> {
    static Ints add(Ints sums, Ints rows, Ints codes) noexcept {
        return as<Ints>(
            _mm256_dpbusd_avx_epi32(as<__m256i>(sums), as<__m256i>(rows), as<__m256i>(codes)));
    }
};

}  // namespace

namespace avxvnni {

QD_DEFINE_PRODUCT_KERNELS(VnniProducts)

}  // namespace avxvnni
}  // namespace qdrantd::vec
