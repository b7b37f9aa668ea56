// SPDX-License-Identifier: Apache-2.0
// Distance metrics. Search works with raw similarities, where larger is closer: the dot product,
// the negated squared Euclidean distance or the negated Manhattan distance. Cosine is the dot
// product of vectors that were normalized when they were written.
//
// Sums over finite vectors can overflow, so a raw similarity is clamped to ±FLT_MAX, and NaN
// becomes -FLT_MAX. This keeps hits ordered and scores representable in JSON.
//
// The reference kernels here are portable and slow; kernel_table.hpp has the fast ones.
// Thread safety: pure functions.
#pragma once

#include <cfloat>
#include <cstddef>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::vec {

float reference_dot(const float* a, const float* b, std::size_t n) noexcept;
float reference_squared_euclid(const float* a, const float* b, std::size_t n) noexcept;
float reference_manhattan(const float* a, const float* b, std::size_t n) noexcept;

/// Clamps `raw` to ±FLT_MAX and maps NaN to -FLT_MAX. The fast kernels already do this.
inline float clamp_similarity(float raw) noexcept {
    const float from_below = raw > -FLT_MAX ? raw : -FLT_MAX;
    return from_below < FLT_MAX ? from_below : FLT_MAX;
}

/// Converts a raw similarity to the score that clients see: a distance for Euclid and Manhattan.
float score_from_raw(model::Distance distance, float raw) noexcept;
/// True for Cosine and Dot, false for Euclid and Manhattan.
bool larger_is_better(model::Distance distance) noexcept;

}  // namespace qdrantd::vec
