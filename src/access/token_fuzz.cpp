// SPDX-License-Identifier: Apache-2.0
// Fuzzes token verification with unsigned input, and with arbitrary claims that are validly signed.
#include <cstdlib>
#include <memory>

#include <jwt.h>

#include "access/token.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::access {
namespace {

constexpr std::int64_t kFuzzedAt = 1'700'000'000;

/// Returns an empty string if the claims are not a JSON object.
std::string token_of(const std::string& claims) {
    const std::string key = "the key that signs what is tried here";
    jwt_t* jwt = nullptr;
    if (jwt_new(&jwt) != 0) return {};
    const std::unique_ptr<jwt_t, void (*)(jwt_t*)> token(jwt, jwt_free);
    if (jwt_add_grants_json(jwt, claims.c_str()) != 0) return {};
    const auto* bytes = reinterpret_cast<const unsigned char*>(key.data());
    if (jwt_set_alg(jwt, JWT_ALG_HS256, bytes, static_cast<int>(key.size())) != 0) return {};
    char* text = jwt_encode_str(jwt);
    std::string encoded(text == nullptr ? "" : text);
    std::free(text);
    return encoded;
}

}  // namespace

QD_FUZZ_TARGET(token_fuzz) {
    const std::vector<std::string> keys{"the key that signs what is tried here"};
    QD_HOLDS(!verify_token(std::string(input), keys, kFuzzedAt).ok());
    const auto token = token_of(std::string(input));
    if (token.empty()) return;
    const auto caller = verify_token(token, keys, kFuzzedAt);
    QD_HOLDS(!caller.ok() || (*caller)->auth_method == AuthMethod::kJwt);
    QD_HOLDS(!verify_token(token, {"another key of the same length as that"}, kFuzzedAt).ok());
}

}  // namespace qdrantd::access
