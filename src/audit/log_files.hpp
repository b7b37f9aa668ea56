// SPDX-License-Identifier: Apache-2.0
// The files that the audit log is written to: the one of now, and the older ones until they are too
// many. Thread safety: none; one thread writes. Errors: kIo; the next write tries again.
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

    /// Makes the folder, and opens the file for lines of this time.
    Status open(std::int64_t seconds);
    /// Whether lines of this time belong to the open file.
    [[nodiscard]] bool takes(std::int64_t seconds) const {
        return file_ >= 0 && current_.begin <= seconds && seconds < current_.end;
    }
    /// Appends whole lines, each with its end. REQUIRES: a file is open.
    Status write(std::string_view lines);
    void close();

  private:
    Status open_current();
    void remove_expired_files();

    const Options& options_;
    LogFile current_;
    int file_ = -1;
    std::uint64_t older_bytes_ = 0;  // of the other files
    std::uint64_t bytes_ = 0;        // of the open one
};

}  // namespace qdrantd::audit
