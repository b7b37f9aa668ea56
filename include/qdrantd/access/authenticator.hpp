// SPDX-License-Identifier: Apache-2.0
// Authenticates a request by its API key or JSON web token (JWT).
// How to use: the API front ends call admit() for each request.
// Thread safety: all methods are thread-safe.
// Errors: kUnauthenticated for a missing or unknown credential; kTokenRejected for a token that is
// outside its validity period or has an invalid signature. The messages match Qdrant's.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/access/caller.hpp>

namespace qdrantd::access {

/// The keys that the operator configured. An empty key counts as not set.
struct Keys {
    std::string api_key, alt_api_key;  // these grant full access and sign tokens
    std::string read_only_api_key;
    bool tokens = false;  // whether JWTs are accepted too
};

/// The authentication headers of a request. A missing header is empty.
struct Credential {
    std::string_view api_key;        // `api-key`, which wins if both headers are present
    std::string_view authorization;  // `authorization`: `Bearer …`
};

/// A secret that is compared in constant time, to prevent timing attacks.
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

    /// Returns false if no key is set, in which case every request is admitted.
    [[nodiscard]] bool is_enabled() const {
        return !full_access_keys_.empty() || !read_only_keys_.empty();
    }
    [[nodiscard]] Result<CallerPtr> admit(const Credential& credential) const;

  private:
    std::vector<SecretText> full_access_keys_, read_only_keys_;
    std::vector<std::string> signing_keys_;  // empty if tokens are not accepted
    const CallerPtr manager_, reader_;
};

}  // namespace qdrantd::access
