// SPDX-License-Identifier: Apache-2.0
// Finds out who calls by the key or token that came with a request (spec operations.md §2.1-2.3).
// How to use: one for the process, whose doors ask admit() for each request. Thread safety: all
// methods. Errors, with the texts of the specification: kUnauthenticated without a credential that
// is known, kTokenRejected for tokens that are too old or that no key signed.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/access/caller.hpp>

namespace qdrantd::access {

/// Of the operator; an empty key is none.
struct Keys {
    std::string api_key, alt_api_key;  // may do everything, and sign tokens
    std::string read_only_api_key;
    bool tokens = false;  // JSON web tokens are taken, too
};

/// As the request has them; empty: it lacks the header.
struct Credential {
    std::string_view api_key;        // `api-key`, which counts where both are there
    std::string_view authorization;  // `authorization`: `Bearer …`
};

/// Compares in a time that does not depend on where texts differ.
class SecretText {
  public:
    explicit SecretText(std::string_view text);
    [[nodiscard]] bool is(std::string_view text) const;

  private:
    std::array<unsigned char, 32> digest_{};
};

class Authenticator {
  public:
    explicit Authenticator(Keys keys);

    /// False: no key is set, and nobody is asked for one.
    [[nodiscard]] bool is_enabled() const { return !full_access_keys_.empty() || !read_only_keys_.empty(); }
    [[nodiscard]] Result<CallerPtr> admit(const Credential& credential) const;

  private:
    std::vector<SecretText> full_access_keys_, read_only_keys_;
    std::vector<std::string> signing_keys_;  // keys of tokens; empty: none are taken
    const CallerPtr manager_, reader_;
};

}  // namespace qdrantd::access
