// SPDX-License-Identifier: Apache-2.0
// Limits the nesting depth of untrusted JSON. Documents are processed recursively, so a text that
// consists of brackets could overflow the stack.
// How to use: check a text before parsing it with nlohmann::json. simdjson has its own limit.
#pragma once

#include <cstddef>
#include <string_view>

namespace qdrantd::model {

/// Twice the limit for requests, because stored documents embed them in other objects.
inline constexpr std::size_t kStoredJsonDepthMax = 256;

/// Whether arrays and objects in `json` nest at most `depth_max` levels deep. The result for
/// invalid JSON is unspecified.
[[nodiscard]] bool is_depth_within(std::string_view json,
                                   std::size_t depth_max = kStoredJsonDepthMax);

}  // namespace qdrantd::model
