// SPDX-License-Identifier: Apache-2.0
// Compression of bodies: requests are inflated piece by piece and refused at the limit, answers
// are compressed whole. gzip and deflate (RFC 1950-1952), brotli (RFC 7932), zstd (RFC 8878).
// Thread safety: none for Inflater; free functions otherwise. Errors: kFormat.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::rest {

/// Each is better for answers than those before it: faster, smaller or understood by more clients.
enum class ContentCoding { kIdentity, kDeflate, kGzip, kBrotli, kZstd };

/// Of a Content-Encoding header; nothing for one that is not served.
std::optional<ContentCoding> parse_content_coding(std::string_view header);
/// The best one that an Accept-Encoding header allows.
ContentCoding accepted_coding(std::string_view header);
std::string_view coding_name(ContentCoding coding);

/// REQUIRES: not kIdentity. Empty when the compressor failed.
std::string compress(ContentCoding coding, std::string_view body);

class Decompressor {
  public:
    /// REQUIRES: not kIdentity.
    explicit Decompressor(ContentCoding coding);
    ~Decompressor();

    /// Appends what `piece` holds to `out`, never beyond `limit` bytes in all.
    Status push(std::string_view piece, std::string& out, std::size_t limit);
    /// Fails when the compressed stream was cut off.
    [[nodiscard]] Status finish() const;

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// `JSON payload has exceeded limit (L bytes).`
Error body_too_large_error(std::size_t limit);

}  // namespace qdrantd::rest
