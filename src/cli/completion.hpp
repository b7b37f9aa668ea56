// SPDX-License-Identifier: Apache-2.0
// Generates shell completion scripts.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

struct FlagSpec {
    std::string name;  // `--url`
    std::string description;
    bool takes_value = false;
};
struct CommandSpec {
    std::string name;  // `collections copy`
    std::string description;
    std::vector<FlagSpec> flags;
};

/// `shell` is bash, zsh or fish.
Result<std::string> completion_script(std::string_view shell,
                                      const std::vector<CommandSpec>& commands);

}  // namespace qdrantd::cli
