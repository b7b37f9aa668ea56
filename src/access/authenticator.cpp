// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/access/authenticator.hpp>

#include <strings.h>

#include <algorithm>

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/clock.hpp>

#include "access/token.hpp"

namespace qdrantd::access {

namespace {

constexpr std::string_view kBearer = "Bearer ";

using Digest = std::array<unsigned char, 32>;

Digest digest_of(std::string_view text) {
    Digest digest{};
    const int status =
        EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
    QD_ASSERT(status == 1);
    return digest;
}

CallerPtr key_holder(GlobalAccess global_access) {
    Caller caller;
    caller.auth_method = AuthMethod::kApiKey;
    caller.global_access = global_access;
    return std::make_shared<const Caller>(std::move(caller));
}

/// The credential of an Authorization header, or empty for another scheme. The scheme is
/// case-insensitive, and one or more spaces follow it (RFC 9110, sections 11.1 and 11.4).
std::string_view bearer_credential(std::string_view header) {
    if (header.size() < kBearer.size() ||
        ::strncasecmp(header.data(), kBearer.data(), kBearer.size()) != 0)
        return {};
    return header.substr(std::min(header.find_first_not_of(' ', kBearer.size()), header.size()));
}

/// Compares with every key, so that the timing does not reveal which one matched.
bool matches_any(const std::vector<SecretText>& keys, std::string_view text) {
    return std::count_if(keys.begin(), keys.end(),
                         [text](const SecretText& key) { return key.is(text); }) > 0;
}

}  // namespace

SecretText::SecretText(std::string_view text) : digest_(digest_of(text)) {}

bool SecretText::is(std::string_view text) const {
    const auto other = digest_of(text);
    return CRYPTO_memcmp(digest_.data(), other.data(), digest_.size()) == 0;
}

Authenticator::Authenticator(Keys keys)
    : manager_(key_holder(GlobalAccess::kManage)), reader_(key_holder(GlobalAccess::kReadAll)) {
    for (const auto* key : {&keys.api_key, &keys.alt_api_key}) {
        if (key->empty()) continue;
        full_access_keys_.emplace_back(*key);
        if (keys.tokens) signing_keys_.push_back(*key);
    }
    if (!keys.read_only_api_key.empty()) read_only_keys_.emplace_back(keys.read_only_api_key);
}

Result<CallerPtr> Authenticator::admit(const Credential& credential) const {
    if (!is_enabled()) return unrestricted_caller();
    auto secret = credential.api_key;
    if (secret.empty()) secret = bearer_credential(credential.authorization);
    if (secret.empty()) {
        return Error{ErrorCode::kUnauthenticated,
                     "Must provide an API key or an Authorization bearer token"};
    }
    const bool is_full_access = matches_any(full_access_keys_, secret);
    const bool is_read_only = matches_any(read_only_keys_, secret);
    if (is_full_access) return manager_;
    if (is_read_only) return reader_;
    if (signing_keys_.empty()) return unknown_credential();
    return verify_token(std::string(secret), signing_keys_,
                        SystemClock::instance().wall_micros() / 1'000'000);
}

}  // namespace qdrantd::access
