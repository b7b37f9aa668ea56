// SPDX-License-Identifier: Apache-2.0
// Snowball stemmers (Porter, 2001) of Debian's libstemmer, by language. Thread safety: every thread
// has its own, made when it first needs them and kept until it ends.
#pragma once

#include <optional>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::text {

class Stemmer {
  public:
    /// By its full name. Fails when there is none.
    static Result<Stemmer> make(std::string_view language);
    /// Valid until this thread stems another word, or `word` ends. A word that nothing would be
    /// left of comes back as it is, and so do words of more than a kilobyte: some stemmers take
    /// quadratic time.
    [[nodiscard]] std::string_view stem(std::string_view word) const;

  private:
    explicit Stemmer(std::size_t language) : language_(language) {}
    std::size_t language_;
};

}  // namespace qdrantd::text
