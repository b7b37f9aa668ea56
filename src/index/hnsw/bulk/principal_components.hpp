// SPDX-License-Identifier: Apache-2.0
// The few directions in which rows differ most (principal components), by orthogonal iteration.
// Vectors of most models need far fewer of them than they have numbers. Thread safety: free
// functions.
#pragma once

#include <cstddef>
#include <vector>

namespace qdrantd::index::hnsw {

struct PrincipalComponents {
    std::size_t count = 0;
    std::vector<float> numbers;  // of each, one after the other; orthonormal
};

/// As many directions, a multiple of 64, as keep `share` of what lies between a row and the nearest
/// other one: rows of tight clusters differ little by the directions between clusters. None where
/// more than `most` would be needed. `rows`: one after the other, `size` numbers each; both counts
/// are multiples of 64, and there are at least `most` rows.
PrincipalComponents find_principal_components(const std::vector<float>& rows, std::size_t size,
                                    std::size_t most, double share);

}  // namespace qdrantd::index::hnsw
