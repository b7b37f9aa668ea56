// SPDX-License-Identifier: Apache-2.0
// Snowball stemmers (Porter, 2001) from libstemmer.
// Thread safety: thread-safe. Each thread creates its own stemmers on first use and keeps them
// until it exits.
#pragma once

#include <optional>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::text {

class Stemmer {
  public:
    /// Fails if the language has no stemmer.
    static Result<Stemmer> make(std::string_view language);
    /// The result is valid until this thread stems another word, and no longer than `word`. A word
    /// is returned unchanged if its stem would be empty, or if it exceeds 1 KiB, because some
    /// stemmers take quadratic time.
    [[nodiscard]] std::string_view stem(std::string_view word) const;

  private:
    explicit Stemmer(std::size_t language) : language_(language) {}
    std::size_t language_;
};

}  // namespace qdrantd::text
