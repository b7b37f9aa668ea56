// SPDX-License-Identifier: Apache-2.0
// Describes how vectors are quantized for graph search and scans: automatically, or as the
// collection's quantization config says. All of Qdrant's methods map to one family of codes that
// differ in the bits per dimension. Thread safety: value type.
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::index {

struct QuantizationOptions {
    enum class Use : std::uint8_t {
        kNever,
        /// Quantize unless a sample shows a loss of recall, or the vectors are barely larger than
        /// their codes.
        kAuto,
        kAlways
    };

    Use use = Use::kAuto;
    std::uint32_t bits = 8;  // Bits per quantized dimension: 1, 2, 4 or 8.
    /// Quantized dimensions per original dimension. A ratio above 1 spreads a vector over more
    /// dimensions, and one below 1 drops some. Any ratio other than 1 requires `rotated`.
    double dimension_ratio = 1;
    bool rotated = false;
    std::uint32_t query_bits = 8;  // 1, 4 or 8.
    /// Whether queries may be quantized more coarsely on CPUs where that is faster.
    bool fast_queries = true;
    /// The fraction of a vector's components that the grid must cover. The rest may be clipped.
    double quantile = 1;
    /// Whether the best candidates are rescored with the original vectors by default.
    bool rescored = true;
    /// The directory for memory-mapped quantized vectors. If empty, they are kept in RAM.
    std::string directory;

    bool operator==(const QuantizationOptions&) const = default;

    static QuantizationOptions of(const model::QuantizationConfig& config);
};

}  // namespace qdrantd::index
