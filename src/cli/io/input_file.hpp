// SPDX-License-Identifier: Apache-2.0
// A file as people keep it, or standard input: packed by gzip or not, in UTF-8 or another encoding.
// How to use: read() for bytes; TextInput for text. Thread safety: none. Errors: kNotFound, kIo of
// the file; kBadInput where its text cannot be read.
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

    /// Appends up to `most` bytes; false at the end.
    Result<bool> read(std::string& out, std::size_t most);
    /// How much of the file was read, 0 to 1; below 0 where its size is not known.
    [[nodiscard]] double fraction() const;

  private:
    struct Impl;
    explicit InputFile(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

/// Appends some UTF-8 text; false at the end.
using TextSource = std::function<Result<bool>(std::string& out)>;

/// Bytes as UTF-8, without a byte order mark. Where no encoding is given it is found: by the mark,
/// by the zeros of UTF-16, and by the first byte that is no ASCII, which decides between UTF-8 and
/// windows-1252.
class TextInput {
  public:
    using ByteSource = std::function<Result<bool>(std::string& out)>;
    explicit TextInput(ByteSource bytes, std::string encoding = {});

    Result<bool> read(std::string& out);
    /// Empty while all was ASCII.
    [[nodiscard]] const std::string& encoding() const { return encoding_; }

  private:
    Status start();
    Status take_utf8(bool last, std::string& out);
    Status convert_from(const std::string& encoding);

    ByteSource bytes_;
    std::string encoding_;
    std::string waiting_;  // read, and not given yet
    std::optional<text::Utf8Converter> converter_;
    bool started_ = false;
    bool ended_ = false;
};

}  // namespace qdrantd::cli
