// SPDX-License-Identifier: Apache-2.0
// For processors that have AVX-512 without VNNI: integer kernels alone.
#include "vector/product_loops.hpp"

namespace qdrantd::vec::avx512bw {

QD_DEFINE_PRODUCT_KERNELS(NarrowProducts<Register512>)

}  // namespace qdrantd::vec::avx512bw
