// SPDX-License-Identifier: Apache-2.0
// Builds the paths of files in snapshot and exchange directories.
#pragma once

#include <string>
#include <string_view>

#include <fmt/core.h>

namespace qdrantd::shard {

inline std::string join_path(const std::string& directory, std::string_view name) {
    return fmt::format("{}/{}", directory, name);
}

}  // namespace qdrantd::shard
