// SPDX-License-Identifier: Apache-2.0
// Writes a file atomically, or writes to standard output.
// How to use: open(), write(), then finish(). Without finish(), no file is left behind.
// Thread safety: not thread-safe.
// Errors: kIo.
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
    /// `-` is standard output. An existing file is replaced by finish().
    static Result<OutputFile> open(const std::string& path);
    ~OutputFile();
    OutputFile(OutputFile&& other) noexcept
        : path_(std::move(other.path_)),
          temp_path_(std::exchange(other.temp_path_, {})),
          file_(std::move(other.file_)) {}
    OutputFile& operator=(OutputFile&&) = delete;

    Status write(std::string_view text);
    /// Overwrites the first bytes of the file. REQUIRES: the output is not standard output.
    Status write_at_start(std::string_view text);
    Status finish();

  private:
    explicit OutputFile(std::string path) : path_(std::move(path)) {}
    [[nodiscard]] Error failure() const;

    std::string path_;
    std::string temp_path_;  // the name until finish(); empty if there is no temporary file
    std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, std::fclose};
};

}  // namespace qdrantd::cli
