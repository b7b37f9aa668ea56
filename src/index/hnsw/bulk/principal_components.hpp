// SPDX-License-Identifier: Apache-2.0
// Principal component analysis by orthogonal iteration. The embeddings of most models have far
// fewer significant components than dimensions.
#pragma once

#include <cstddef>
#include <vector>

namespace qdrantd::index::hnsw {

struct PrincipalComponents {
    std::size_t count = 0;
    std::vector<float> basis;  // The orthonormal components, concatenated.
};

/// Returns enough components, a multiple of 64, to preserve `share` of the squared distance between
/// a vector and its nearest neighbour. Total variance is not used, because the directions between
/// clusters do not separate the vectors within one. Returns no components if more than `count_max`
/// would be needed. `rows` holds at least `count_max` concatenated vectors of dimension `size`;
/// `size` and the number of vectors are multiples of 64.
PrincipalComponents find_principal_components(const std::vector<float>& rows, std::size_t size,
                                              std::size_t count_max, double share);

}  // namespace qdrantd::index::hnsw
