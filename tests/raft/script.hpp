// SPDX-License-Identifier: Apache-2.0
// Golden scripts. A block consists of a command with its arguments, "----", the expected output and
// a blank line. "#" starts a comment.
// Thread safety: none.
// Errors: kIo, or kFormat for a malformed script.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd::raft {

struct ScriptBlock {
    std::vector<std::string> comments;  // The lines before the command, which a rewrite keeps.
    std::string command;
    std::string expected;
    std::size_t line = 0;
};

struct Script {
    std::vector<ScriptBlock> blocks;
    std::vector<std::string> tail;  // The comments after the last block.

    static Result<Script> load(const std::string& path);
    Status save(const std::string& path) const;
};

}  // namespace qdrantd::raft
