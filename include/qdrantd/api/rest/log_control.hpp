// SPDX-License-Identifier: Apache-2.0
// Reads and changes the logging configuration of this process, for GET and POST /logger.
// Thread safety: all methods are thread-safe.
// Errors: kBadRequest for an unknown value, in which case nothing changes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::rest {

/// config() fills in every setting that has a value. In a change, only the fields that are set take
/// effect.
struct LogConfig {
    struct File {
        std::optional<bool> enabled;
        std::optional<std::string> log_file;  // read-only
        std::optional<std::string> log_level, format;
        std::optional<std::uint64_t> buffer_size_bytes;
    };
    std::optional<std::string> log_level, format;
    std::optional<std::string> color;  // auto, true or false
    File on_disk;
};

class LogControl {
  public:
    virtual ~LogControl() = default;
    [[nodiscard]] virtual LogConfig config() const = 0;
    /// Applies the change immediately. It lasts until the process exits.
    virtual Status change(const LogConfig& update) = 0;
};

}  // namespace qdrantd::rest
