// SPDX-License-Identifier: Apache-2.0
// Restores quantized vectors from saved pages (index/quantized_pages.hpp).
// How to use: call read_first_page() instead of calibrate(), then read_page() for each page, and
// encode() the slots that are still missing.
// Thread safety: read_page() may be called concurrently.
// Errors: an unreadable page is treated as missing.
#pragma once

#include <functional>
#include <optional>

#include <qdrantd/index/quantized_pages.hpp>

#include "index/quantization/quantized_vectors.hpp"

namespace qdrantd::index::hnsw {

/// Page 1 begins with slot 0.
std::size_t slots_per_page(const QuantizedVectors& codes);
/// Restores the calibration and returns the number of vectors that existed when it was made.
/// Returns nullopt if the page is unusable or belongs to a different quantization.
std::optional<std::size_t> read_first_page(const SavedQuantizedPages& saved,
                                           QuantizedVectors& codes);
/// Copies the codes of the `wanted` slots into `codes`. REQUIRES: number > 0.
void read_page(const SavedQuantizedPages& saved, std::size_t number, QuantizedVectors& codes,
               const std::function<bool(Slot)>& wanted);

}  // namespace qdrantd::index::hnsw
