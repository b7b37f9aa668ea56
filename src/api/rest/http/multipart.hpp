// SPDX-License-Identifier: Apache-2.0
// Extracts one file from a streamed `multipart/form-data` body (RFC 7578, RFC 2046 §5.1) in bounded
// memory. Call feed() for each chunk, which appends the bytes of the selected part to `out`, and
// finish() at the end of the body.
// Thread safety: use from one thread.
// Errors: kFormat for a malformed body.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::rest {

/// Returns the boundary of a Content-Type, or nullopt unless the type is multipart/form-data.
std::optional<std::string> multipart_boundary(std::string_view content_type);

class MultipartReader {
  public:
    MultipartReader(const std::string& boundary, std::string field);

    Status feed(std::string_view chunk, std::string& out);
    Status finish() const;
    /// Returns the file name that the client sent, which may be empty.
    [[nodiscard]] const std::string& file_name() const { return file_name_; }

  private:
    enum class State { kPreamble, kAfterDelimiter, kHeaders, kData, kEnd };
    /// Advances the state machine. Returns false if it needs more input.
    Result<bool> step(std::string& out);
    bool skip_to_delimiter(std::string* out);
    Result<bool> read_headers();
    void take(std::size_t bytes) { buffer_.erase(0, bytes); }

    const std::string delimiter_;
    const std::string field_;
    std::string buffer_;
    std::string file_name_;
    State state_ = State::kPreamble;
    bool wanted_ = false;  // the current part is the requested field
    bool found_ = false;
};

}  // namespace qdrantd::rest
