// SPDX-License-Identifier: Apache-2.0
// Reads the lines of a file from last to first. Data appended after open() is ignored.
// Thread safety: not thread-safe.
// Errors: kNotFound if the file does not exist; kIo.
// Limits: buffers one block and the line that crosses its boundary. Lines longer than kLineBytesMax
// may be truncated.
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

    /// Returns a line without its newline, or nullopt after the first line of the file. The view is
    /// valid until the next call.
    Result<std::optional<std::string_view>> next();

  private:
    ReverseLineReader(int file, std::string path, std::uint64_t bytes)
        : file_(file), path_(std::move(path)), buffer_offset_(bytes) {}
    Status read_more();

    int file_;
    std::string path_;
    std::uint64_t buffer_offset_;  // the file offset of the buffer
    std::string buffer_;
    std::size_t left_ = 0;  // bytes in the buffer that were not returned yet
    bool ended_ = false;
};

}  // namespace qdrantd::audit
