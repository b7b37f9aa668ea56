// SPDX-License-Identifier: Apache-2.0
// Integer kernels for CPUs that have AVX-512 but not VNNI.
#include "vector/product_loops.hpp"

namespace qdrantd::vec::avx512bw {

QD_DEFINE_PRODUCT_KERNELS(NarrowProducts<Register512>)

}  // namespace qdrantd::vec::avx512bw
