// SPDX-License-Identifier: Apache-2.0
// How deep JSON from outside may be: who reads or writes a document calls himself for each level,
// and a text of nothing but brackets would take the whole stack. How to use: ask before a text is
// parsed by nlohmann::json; simdjson has a limit of its own. Thread safety: pure function.
#pragma once

#include <cstddef>
#include <string_view>

namespace qdrantd::model {

/// Of what is stored: twice what requests may have, for they are put into other objects.
inline constexpr std::size_t kStoredJsonDepthMax = 256;

/// Whether no list or object of `json` is below more than `most` - 1 others. Text that is no JSON
/// gets some answer.
[[nodiscard]] bool is_depth_within(std::string_view json, std::size_t most = kStoredJsonDepthMax);

}  // namespace qdrantd::model
