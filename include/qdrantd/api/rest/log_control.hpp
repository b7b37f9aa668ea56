// SPDX-License-Identifier: Apache-2.0
// The settings of the log of this process, as GET and POST /logger show and change them. Thread
// safety: all methods. Errors: kBadRequest for a word that is none, and nothing is changed then.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::rest {

/// Of a log that is shown: all that is set. Of a change: what is to be another.
struct LogConfig {
    struct File {
        std::optional<bool> enabled;
        std::optional<std::string> log_file;  // no change sets it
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
    /// At once, and until the process ends.
    virtual Status change(const LogConfig& wanted) = 0;
};

}  // namespace qdrantd::rest
