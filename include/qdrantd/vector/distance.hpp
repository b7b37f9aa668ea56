// SPDX-License-Identifier: Apache-2.0
// Metrics: what "close" means. Raw similarity: larger is closer (spec search.md §1.4): dot product,
// minus squared Euclid, minus Manhattan. Cosine is the dot product of vectors normalised when they
// were written. Sums of finite vectors may overflow: a raw similarity is bounded to ±FLT_MAX, and
// the worst, -FLT_MAX, where it is no number, so that hits have an order and scores can be told in
// JSON. The reference kernels here are portable, slow and trusted; kernel_table.hpp has the
// fast ones. Thread safety: pure functions.
#pragma once

#include <cfloat>
#include <cstddef>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::vec {

float reference_dot(const float* a, const float* b, std::size_t n) noexcept;
float reference_squared_euclid(const float* a, const float* b, std::size_t n) noexcept;
float reference_manhattan(const float* a, const float* b, std::size_t n) noexcept;

/// `raw` within ±FLT_MAX; -FLT_MAX for no number. The fast kernels do this themselves.
inline float clamp_similarity(float raw) noexcept {
    const float from_below = raw > -FLT_MAX ? raw : -FLT_MAX;
    return from_below < FLT_MAX ? from_below : FLT_MAX;
}

/// The score a client sees for a raw similarity: square root and sign for Euclid and Manhattan.
float score_from_raw(model::Distance distance, float raw) noexcept;
/// Inverse of score_from_raw.
float raw_from_score(model::Distance distance, float score) noexcept;
/// Cosine and Dot: larger scores are better; Euclid and Manhattan: smaller.
bool larger_is_better(model::Distance distance) noexcept;

}  // namespace qdrantd::vec
