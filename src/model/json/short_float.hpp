// SPDX-License-Identifier: Apache-2.0
// Formats a float as the shortest text that round-trips, several times faster than std::to_chars().
#pragma once

#include <cstddef>

namespace qdrantd::model {

inline constexpr std::size_t kShortFloatCharsMax = 32;

/// Writes `value` in fixed notation with at least one digit after the point, and returns the end of
/// the text. Returns null unless the magnitude is in [1e-5, 1e7), since other values are rare.
/// REQUIRES: `out` has space for kShortFloatCharsMax characters.
char* write_short_float(char* out, float value);

}  // namespace qdrantd::model
