// SPDX-License-Identifier: Apache-2.0
// The shortest text that reads back as the same float, several times as fast as std::to_chars().
// Thread safety: free functions.
#pragma once

#include <cstddef>

namespace qdrantd::rest {

inline constexpr std::size_t kShortFloatCharsMax = 32;

/// Writes `value` with a point and at least one digit behind it, as to_chars() and `.0` would;
/// returns the end. Null where it is not between 1e-5 and 1e7, either way from 0: others are rare.
/// REQUIRES: room for kShortFloatCharsMax characters.
char* write_short_float(char* out, float value);

}  // namespace qdrantd::rest
