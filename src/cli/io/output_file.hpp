// SPDX-License-Identifier: Apache-2.0
// A file that appears under its name when it is whole, or standard output. How to use: open(),
// write(), then finish(); without that nothing is left. Thread safety: none. Errors: kIo,
// kAlreadyExists.
#pragma once

#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

class OutputFile {
  public:
    /// `-` is standard output. A file that is there is replaced at the end.
    static Result<OutputFile> open(const std::string& path);
    ~OutputFile();
    OutputFile(OutputFile&& other) noexcept
        : path_(std::move(other.path_)),
          temp_path_(std::exchange(other.temp_path_, {})),
          file_(std::move(other.file_)) {}
    OutputFile& operator=(OutputFile&&) = delete;

    Status write(std::string_view text);
    /// Replaces bytes at the beginning. REQUIRES: not standard output.
    Status write_at_start(std::string_view text);
    Status finish();

  private:
    explicit OutputFile(std::string path) : path_(std::move(path)) {}
    [[nodiscard]] Error failure() const;

    std::string path_;
    std::string temp_path_;  // its name until then; empty: there is none
    std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, std::fclose};
};

}  // namespace qdrantd::cli
