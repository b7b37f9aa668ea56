// SPDX-License-Identifier: Apache-2.0
#include "server/process/start_marker.hpp"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

#include <qdrantd/base/log.hpp>

namespace qdrantd {

namespace {

std::string marker_path() {
    const char* configured = std::getenv("QDRANT_INIT_FILE_PATH");
    return configured != nullptr && *configured != '\0' ? configured : ".qdrant-initialized";
}

}  // namespace

void remove_start_marker() {
    const auto path = marker_path();
    std::error_code error;
    std::filesystem::remove(path, error);
    if (error)
        log_warn("daemon", "start_marker_failed", "path={} error={:?}", path, error.message());
}

void create_start_marker() {
    const auto path = marker_path();
    if (!std::ofstream(path))
        log_warn("daemon", "start_marker_failed", "path={} error={:?}", path,
                 std::string(std::strerror(errno)));
}

}  // namespace qdrantd
