// SPDX-License-Identifier: Apache-2.0
// Saves the progress of an import or a copy in a small file, such as `FILE.qdrantd-import`.
// How to use: read position(), call save_throttled() during the work, and remove() at the end.
// Thread safety: not thread-safe.
// Errors: none. If the file cannot be written, a later run starts over.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace qdrantd::cli {

class ResumeFile {
  public:
    /// `work` identifies the job and must not contain passwords. It is compared with the text in
    /// the file, and the file of another job is ignored. An empty `path` disables resuming.
    ResumeFile(std::string path, std::string work);

    /// The position that an earlier run saved, or "" if there is none.
    [[nodiscard]] const std::string& position() const { return position_; }
    /// Saves at most once per second.
    void save_throttled(const std::string& position);
    /// Saves immediately.
    void save(const std::string& position);
    void remove();

  private:
    std::string path_;
    std::string work_;
    std::string position_;
    std::chrono::steady_clock::time_point written_ = std::chrono::steady_clock::now();
};

/// Identifies a file by its size and modification time. Returns "" unless it is a regular file.
std::string file_signature(const std::string& path);

}  // namespace qdrantd::cli
