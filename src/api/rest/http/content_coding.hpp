// SPDX-License-Identifier: Apache-2.0
// HTTP content codings: gzip and deflate (RFC 1950-1952), Brotli (RFC 7932) and zstd (RFC 8878).
// Requests are decompressed incrementally and rejected at the size limit. Responses are compressed
// in one step.
// Thread safety: none for Decompressor; the functions are stateless.
// Errors: kFormat.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::rest {

/// Ordered by increasing preference for responses: speed, ratio and client support.
enum class ContentCoding { kIdentity, kDeflate, kGzip, kBrotli, kZstd };

/// Parses a Content-Encoding header. Returns nullopt for an unsupported coding.
std::optional<ContentCoding> parse_content_coding(std::string_view header);
/// Returns the preferred coding among those that an Accept-Encoding header allows.
ContentCoding accepted_coding(std::string_view header);
std::string_view coding_name(ContentCoding coding);

/// Returns an empty string if compression fails. REQUIRES: `coding` is not kIdentity.
std::string compress(ContentCoding coding, std::string_view body);

class Decompressor {
  public:
    /// REQUIRES: `coding` is not kIdentity.
    explicit Decompressor(ContentCoding coding);
    ~Decompressor();

    /// Decompresses `chunk` and appends the result to `out`, which never grows beyond `limit`.
    Status push(std::string_view chunk, std::string& out, std::size_t limit);
    /// Fails if the compressed stream is truncated.
    [[nodiscard]] Status finish() const;

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// Returns Qdrant's error `JSON payload has exceeded limit (L bytes).`
Error body_too_large_error(std::size_t limit);

}  // namespace qdrantd::rest
