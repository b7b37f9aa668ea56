// SPDX-License-Identifier: Apache-2.0
// Looks up a mutant by its name.
// Thread safety: pure functions.
#pragma once

#include <span>
#include <string_view>

namespace qdrantd::sim {

/// Returns the index of `name` in `names`, which starts with "none", or 0 if it is not listed.
inline std::size_t mutant_index(std::span<const char* const> names, std::string_view name) {
    for (std::size_t i = 1; i < names.size(); ++i) {
        if (names[i] == name) return i;
    }
    return 0;
}

}  // namespace qdrantd::sim
