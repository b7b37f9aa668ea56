// SPDX-License-Identifier: Apache-2.0
#include "cli/client/api_key.hpp"

#include <cstdlib>

#include "cli/io/input_file.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kKeyBytesMax = 64 << 10;

}  // namespace

Result<std::string> read_api_key(const std::string& file,
                                 std::initializer_list<const char*> variables) {
    if (!file.empty()) {
        QD_ASSIGN(auto input, InputFile::open(file));
        std::string key;
        QD_TRY(input.read(key, kKeyBytesMax));
        return key.substr(0, key.find_last_not_of(" \t\r\n") + 1);
    }
    for (const auto* name : variables) {
        const auto* key = std::getenv(name);
        if (key != nullptr && *key != '\0') return std::string(key);
    }
    return std::string();
}

}  // namespace qdrantd::cli
