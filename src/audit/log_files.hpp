// SPDX-License-Identifier: Apache-2.0
// Writes the current audit log file, rotates it and removes expired files.
// Thread safety: not thread-safe; only the writer thread uses it.
// Errors: kIo. The next write tries again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/audit/audit_log.hpp>

#include "audit/file_names.hpp"

namespace qdrantd::audit {

class AuditLog::Files {
  public:
    explicit Files(const Options& options) : options_(options) {}
    ~Files() { close(); }
    Files(const Files&) = delete;
    Files& operator=(const Files&) = delete;

    /// Creates the directory if necessary, and opens the file that covers the time `seconds`.
    Status open(std::int64_t seconds);
    /// Whether the open file covers the time `seconds`.
    [[nodiscard]] bool covers(std::int64_t seconds) const {
        return file_ >= 0 && current_.begin <= seconds && seconds < current_.end;
    }
    /// Appends complete, newline-terminated lines. REQUIRES: a file is open.
    Status write(std::string_view lines);
    void close();

  private:
    Status open_current();
    void remove_expired_files();

    const Options& options_;
    LogFile current_;
    int file_ = -1;
    std::uint64_t older_bytes_ = 0;  // the total size of the other files
    std::uint64_t bytes_ = 0;        // the size of the open file
};

}  // namespace qdrantd::audit
