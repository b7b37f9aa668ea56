// SPDX-License-Identifier: Apache-2.0
// How the rows of a vector are coded for walks and scans: by itself, or as a collection's
// quantization says (spec search.md §7.6). All methods are one family of codes, which differ in the
// bits for a number. Thread safety: values.
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::index {

struct QuantizationOptions {
    enum class Use : std::uint8_t {
        kNever,
        /// Unless a sample shows that they would lose neighbours, or rows are as short.
        kAuto,
        kAlways
    };

    Use use = Use::kAuto;
    std::uint32_t bits = 8;  // 1, 2, 4 or 8 for a number
    /// Coded numbers for each number of a row: more than one spreads it over further ones, less
    /// leaves some out. Anything but one needs the rotation.
    double numbers = 1;
    bool rotated = false;
    std::uint32_t query_bits = 8;  // 1, 4 or 8
    /// Whether queries may have coarser codes where the processor takes those faster.
    bool fast_queries = true;
    /// Share of a row's numbers that the grid has to reach; the rest may be cut to its border.
    double reach = 1;
    /// Whether the best candidates are scored again by their rows, unless a search says so.
    bool rescored = true;
    /// Where codes are kept in files, mapped; empty: in memory.
    std::string directory;

    bool operator==(const QuantizationOptions&) const = default;

    static QuantizationOptions of(const model::QuantizationConfig& config);
};

}  // namespace qdrantd::index
