// SPDX-License-Identifier: Apache-2.0
// How far work came that may be taken up later: a small file, `FILE.qdrantd-import`, that goes when
// all is done. How to use: open(), read position(), move() now and then, remove() at the end. Thread
// safety: none. Errors: none; where the file cannot be written, a later run begins anew.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace qdrantd::cli {

class ResumeFile {
  public:
    /// `work`: what is done, as text without passwords; a mark of other work is not used. Empty
    /// path: no mark.
    ResumeFile(std::string path, std::string work);

    /// Empty where nothing was done yet.
    [[nodiscard]] const std::string& position() const { return position_; }
    /// Written once a second at most.
    void move(const std::string& position);
    /// Written now.
    void keep(const std::string& position);
    void remove();

  private:
    std::string path_;
    std::string work_;
    std::string position_;
    std::chrono::steady_clock::time_point written_ = std::chrono::steady_clock::now();
};

/// Length and time of a file: another one has others. Empty where it is no plain file.
std::string file_signature(const std::string& path);

}  // namespace qdrantd::cli
