// SPDX-License-Identifier: Apache-2.0
// The lines of a file, the last one first. What is written to it meanwhile is left out. Thread
// safety: none. Errors: kNotFound where the file is not there, kIo. Limits: one block and the line
// that reaches into it are in memory; longer lines than kLineBytesMax come cut.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::audit {

class ReverseLineReader {
  public:
    static Result<ReverseLineReader> open(const std::string& path);
    ~ReverseLineReader();
    ReverseLineReader(ReverseLineReader&& other) noexcept;
    ReverseLineReader& operator=(ReverseLineReader&&) = delete;

    /// Without its end; valid until the next call. Nothing after the first line of the file.
    Result<std::optional<std::string_view>> next();

  private:
    ReverseLineReader(int file, std::string path, std::uint64_t bytes)
        : file_(file), path_(std::move(path)), buffer_offset_(bytes) {}
    Status read_more();

    int file_;
    std::string path_;
    std::uint64_t buffer_offset_;  // bytes in front of the buffer
    std::string buffer_;
    std::size_t left_ = 0;  // bytes of the buffer that were not given out
    bool ended_ = false;
};

}  // namespace qdrantd::audit
