// SPDX-License-Identifier: Apache-2.0
// Converts text in other encodings to UTF-8 incrementally, using ICU. Call open() once per text,
// then convert() for each piece of input.
// Thread safety: not thread-safe.
// Errors: kBadInput for an unknown encoding and for byte sequences that are invalid in it.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::text {

class Utf8Converter {
  public:
    /// `encoding` is an IANA name, such as `windows-1252` or `UTF-16LE`.
    static Result<Utf8Converter> open(const std::string& encoding);
    ~Utf8Converter();
    Utf8Converter(Utf8Converter&&) noexcept;
    Utf8Converter& operator=(Utf8Converter&&) noexcept;

    /// Appends to `out`. Unless `last` is set, `bytes` may end in the middle of a character.
    Status convert(std::string_view bytes, bool last, std::string& out);

  private:
    struct Impl;
    explicit Utf8Converter(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::text
