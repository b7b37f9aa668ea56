// SPDX-License-Identifier: Apache-2.0
#include "server/config/settings.hpp"

#include <filesystem>
#include <fstream>

#include <unistd.h>

#include "tests/support/fuzzing.hpp"

namespace qdrantd {

QD_FUZZ_TARGET(settings_fuzz) {
    namespace fs = std::filesystem;
    const auto directory =
        fs::temp_directory_path() / ("settings_fuzz." + std::to_string(::getpid()));
    fs::create_directories(directory / "config");
    std::ofstream(directory / "config" / "config.yaml", std::ios::binary) << input;
    // The first line also serves as an environment variable.
    const auto line = input.substr(0, input.find('\n'));
    const auto equals = std::min(line.find('='), line.size());
    const Environment variables{{"QDRANT__" + std::string(line.substr(0, equals)),
                                 std::string(line.substr(std::min(equals + 1, line.size())))}};
    const auto loaded = load_settings({}, variables, directory);
    QD_HOLDS(loaded.ok() || !loaded.error().message.empty());
    fs::remove_all(directory);
}

}  // namespace qdrantd
