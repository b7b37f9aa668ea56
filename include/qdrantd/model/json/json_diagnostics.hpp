// SPDX-License-Identifier: Apache-2.0
// The slow path for bodies that simdjson rejects: it locates the error, or repairs the text.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace qdrantd::model {

/// Returns a message such as `expected value at line 1 column 5`, or nullopt if the text is valid
/// JSON within `max_depth`.
std::optional<std::string> locate_json_error(std::string_view text, std::size_t max_depth);

/// Replaces the trailing commas of arrays and objects with spaces. Returns false if there are none.
bool blank_trailing_commas(std::string& text);

/// Turns integers beyond 64 bits into floats by appending `e0`. Returns false if there are none.
bool widen_integers(std::string& text);

}  // namespace qdrantd::model
