// SPDX-License-Identifier: Apache-2.0
// Shared helpers for golden script tests: listing the scripts and comparing each block's output.
// QDRANTD_REWRITE=1 rewrites the expected output instead. Keep the resulting diff only if you can
// explain it.
// Thread safety: none.
#pragma once

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/raft/script.hpp"

namespace qdrantd::raft {

/// Returns the sorted names of all scripts in a directory.
inline std::vector<std::string> script_names(const std::string& directory) {
    std::vector<std::string> names;
    for (const auto& file : std::filesystem::directory_iterator(directory)) {
        if (file.path().extension() == ".txt") names.push_back(file.path().stem().string());
    }
    std::sort(names.begin(), names.end());
    return names;
}

/// Converts a script's name to a valid gtest name.
inline std::string script_test_name(const testing::TestParamInfo<std::string>& info) {
    auto name = info.param;
    std::replace(name.begin(), name.end(), '-', '_');
    return name;
}

/// Runs every command on a new Subject, whose run(command) returns the output.
template <typename Subject>
void check_script(const std::string& path) {
    auto script = Script::load(path);
    ASSERT_TRUE(script.ok()) << script.error().message;
    ASSERT_FALSE(script->blocks.empty());
    const bool rewrite = std::getenv("QDRANTD_REWRITE") != nullptr;
    Subject subject;
    for (auto& block : script->blocks) {
        const auto output = subject.run(block.command);
        ASSERT_NE(output, "unknown command\n") << block.command;
        ASSERT_NE(output.substr(0, 11), "bad command") << block.command << ": " << output;
        if (rewrite) {
            block.expected = output;
            continue;
        }
        ASSERT_EQ(output, block.expected) << path << ":" << block.line << ": " << block.command;
    }
    if (rewrite) {
        ASSERT_TRUE(script->save(path).ok());
    }
}

}  // namespace qdrantd::raft
