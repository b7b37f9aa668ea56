// SPDX-License-Identifier: Apache-2.0
// Text of other encodings as UTF-8, piece by piece; ICU behind it. How to use: open() once for each
// text, then convert() its bytes as they come. Thread safety: none. Errors: kBadInput for an
// encoding that is not known, and for bytes that have no meaning in it.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::text {

class Utf8Converter {
  public:
    /// `encoding`: a name as of IANA, such as `windows-1252` or `UTF-16LE`.
    static Result<Utf8Converter> open(const std::string& encoding);
    ~Utf8Converter();
    Utf8Converter(Utf8Converter&&) noexcept;
    Utf8Converter& operator=(Utf8Converter&&) noexcept;

    /// Appends to `out`. A character may be cut by the end of `bytes`, unless they are the `last`.
    Status convert(std::string_view bytes, bool last, std::string& out);

  private:
    struct Impl;
    explicit Utf8Converter(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::text
