// SPDX-License-Identifier: Apache-2.0
// Takes codes from the pages that files keep (index/quantized_pages.hpp). How to use: read_first_page()
// in place of calibrate(), then read_page() for the slots of each; encode() what they lack. Thread
// safety: read_page() from any threads. Errors: what cannot be read is not there.
#pragma once

#include <functional>
#include <optional>

#include <qdrantd/index/quantized_pages.hpp>

#include "index/quantization/quantized_vectors.hpp"

namespace qdrantd::index::hnsw {

/// Page 1 begins with slot 0.
std::size_t slots_per_page(const QuantizedVectors& codes);
/// How many rows there were when the way to code them was chosen; nothing where rows are to be
/// coded in another way.
std::optional<std::size_t> read_first_page(const SavedQuantizedPages& saved, QuantizedVectors& codes);
/// Puts the codes of slots that are `wanted` into `codes`. REQUIRES: number > 0.
void read_page(const SavedQuantizedPages& saved, std::size_t number, QuantizedVectors& codes,
               const std::function<bool(Slot)>& wanted);

}  // namespace qdrantd::index::hnsw
