// SPDX-License-Identifier: Apache-2.0
// One file out of a `multipart/form-data` body (RFC 7578, RFC 2046 §5.1) that comes in pieces, with
// bounded memory. How to use: feed() each piece, which appends what belongs to the wanted part to
// `out`; finish() at the end of the body. Thread safety: one thread. Errors: kFormat for a body
// that is no such one.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::rest {

/// Of a Content-Type; nothing where it is not multipart/form-data.
std::optional<std::string> multipart_boundary(std::string_view content_type);

class MultipartReader {
  public:
    MultipartReader(const std::string& boundary, std::string field);

    Status feed(std::string_view piece, std::string& out);
    Status finish() const;
    /// As the client called the file; may be empty.
    [[nodiscard]] const std::string& file_name() const { return file_name_; }

  private:
    enum class State { kPreamble, kAfterDelimiter, kHeaders, kData, kEnd };
    /// One step; false when it needs more bytes.
    Result<bool> step(std::string& out);
    bool skip_to_delimiter(std::string* out);
    Result<bool> read_headers();
    void take(std::size_t bytes) { buffer_.erase(0, bytes); }

    const std::string delimiter_;
    const std::string field_;
    std::string buffer_;
    std::string file_name_;
    State state_ = State::kPreamble;
    bool wanted_ = false;  // the part being read
    bool found_ = false;
};

}  // namespace qdrantd::rest
