// SPDX-License-Identifier: Apache-2.0
// Reads a file or standard input, with transparent gzip decompression and text decoding.
// How to use: InputFile::read() returns bytes, and TextInput converts them to UTF-8.
// Thread safety: not thread-safe.
// Errors: kNotFound or kIo for the file; kBadInput if its text cannot be decoded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/text/encoding.hpp>

namespace qdrantd::cli {

class InputFile {
  public:
    /// `-` is standard input.
    static Result<InputFile> open(const std::string& path);
    ~InputFile();
    InputFile(InputFile&&) noexcept;
    InputFile& operator=(InputFile&&) noexcept;

    /// Appends up to `bytes_max` bytes. Returns false at the end.
    Result<bool> read(std::string& out, std::size_t bytes_max);
    /// The fraction of the file that was read (0 to 1), or a negative value if it is unknown.
    [[nodiscard]] double fraction() const;

  private:
    struct Impl;
    explicit InputFile(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

/// Appends a chunk of UTF-8 text. Returns false at the end.
using TextSource = std::function<Result<bool>(std::string& out)>;

/// Converts bytes to UTF-8 and strips the byte order mark. Unless an encoding is given, it is
/// detected from the byte order mark, from the zero bytes of UTF-16, or from the first non-ASCII
/// byte, which decides between UTF-8 and windows-1252.
class TextInput {
  public:
    using ByteSource = std::function<Result<bool>(std::string& out)>;
    explicit TextInput(ByteSource bytes, std::string encoding = {});

    Result<bool> read(std::string& out);
    /// The encoding is empty as long as all input was ASCII.
    [[nodiscard]] const std::string& encoding() const { return encoding_; }

  private:
    Status start();
    Status take_utf8(bool last, std::string& out);
    Status convert_from(const std::string& encoding);

    ByteSource bytes_;
    std::string encoding_;
    std::string waiting_;  // bytes that were read but not returned yet
    std::optional<text::Utf8Converter> converter_;
    bool started_ = false;
    bool ended_ = false;
};

}  // namespace qdrantd::cli
