// SPDX-License-Identifier: Apache-2.0
#include "access/token.hpp"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string_view>

#include <fmt/core.h>
#include <jwt.h>
#include <nlohmann/json.hpp>

namespace qdrantd::access {

namespace {

using nlohmann::json;

/// The tolerated clock skew between the issuer of a token and this server.
constexpr std::int64_t kLeewaySec = 30;
constexpr std::size_t kTokenBytesMax = std::size_t{32} * 1024;

struct FreeToken {
    void operator()(jwt_t* token) const { jwt_free(token); }
};
using Token = std::unique_ptr<jwt_t, FreeToken>;

/// Returns null if the token is malformed or was not signed with `key`. If `key` is null, the
/// signature is not checked.
Token parse(const std::string& text, const std::string* key) {
    jwt_t* token = nullptr;
    const auto* bytes = key == nullptr ? nullptr : key->data();
    const int length = key == nullptr ? 0 : static_cast<int>(key->size());
    const int failed =
        jwt_decode(&token, text.c_str(), reinterpret_cast<const unsigned char*>(bytes), length);
    return Token(failed == 0 ? token : nullptr);
}

Error unauthenticated(std::string message) {
    return {ErrorCode::kUnauthenticated, std::move(message)};
}

/// Returns null if the claim is absent.
const json* claim(const json& claims, const char* name) {
    const auto found = claims.find(name);
    return found == claims.end() || found->is_null() ? nullptr : &*found;
}

Status read_text(const json& claims, const char* name, std::string& out) {
    const auto* value = claim(claims, name);
    if (value == nullptr) return {};
    if (!value->is_string()) return unknown_credential();
    out = value->get<std::string>();
    return {};
}

std::optional<CollectionAccess> parse_collection_access(const json& level) {
    if (level == "r") return CollectionAccess::kRead;
    if (level == "rw") return CollectionAccess::kWrite;
    if (level == "prw") return CollectionAccess::kPoints;
    return std::nullopt;
}

Status read_collection_list(const json& access, Caller& caller) {
    caller.global_access = GlobalAccess::kListed;
    for (const auto& entry : access) {
        const auto* name = entry.is_object() ? claim(entry, "collection") : nullptr;
        const auto* level = entry.is_object() ? claim(entry, "access") : nullptr;
        const auto granted = level == nullptr ? std::nullopt : parse_collection_access(*level);
        if (name == nullptr || !name->is_string() || !granted) return unknown_credential();
        const auto collection = name->get<std::string>();
        // This claim restricts a token to some points. Ignoring it would grant access to all of
        // them.
        if (claim(entry, "payload") != nullptr) {
            return unauthenticated(fmt::format(
                "Invalid JWT: the claim `payload` of collection {} is not supported", collection));
        }
        if (!caller.collections.emplace(collection, *granted).second)
            return unauthenticated(
                fmt::format("Invalid JWT: collection {} is listed twice", collection));
    }
    return {};
}

Status read_access(const json& claims, Caller& caller) {
    const auto* access = claim(claims, "access");
    if (access == nullptr || *access == "m") {
        caller.global_access = GlobalAccess::kManage;
    } else if (*access == "r") {
        caller.global_access = GlobalAccess::kReadAll;
    } else if (access->is_array()) {
        return read_collection_list(*access, caller);
    } else {
        return unknown_credential();
    }
    return {};
}

Result<model::Condition> condition_of(const json& match) {
    const auto* key = match.is_object() ? claim(match, "key") : nullptr;
    const auto* value = match.is_object() ? claim(match, "value") : nullptr;
    if (key == nullptr || !key->is_string() || value == nullptr) return unknown_credential();
    auto path = model::JsonPath::parse(key->get<std::string>());
    if (!path.ok()) return unknown_credential();
    model::MatchValue expected;
    if (value->is_string()) {
        expected.value = value->get<std::string>();
    } else if (value->is_boolean()) {
        expected.value = value->get<bool>();
    } else if (value->is_number_integer()) {
        expected.value = value->get<std::int64_t>();
    } else {
        return unknown_credential();
    }
    return model::Condition(
        model::FieldCondition{*std::move(path), model::Match(std::move(expected))});
}

Status read_required_point(const json& claims, Caller& caller) {
    const auto* value_exists = claim(claims, "value_exists");
    if (value_exists == nullptr) return {};
    const auto* name = value_exists->is_object() ? claim(*value_exists, "collection") : nullptr;
    const auto* matches = value_exists->is_object() ? claim(*value_exists, "matches") : nullptr;
    if (name == nullptr || !name->is_string() || matches == nullptr || !matches->is_array())
        return unknown_credential();
    auto required = std::make_shared<RequiredPoint>();
    required->collection = name->get<std::string>();
    for (const auto& match : *matches) {
        QD_ASSIGN(auto condition, condition_of(match));
        required->filter.must.push_back(std::move(condition));
    }
    caller.required = std::move(required);
    return {};
}

Status check_expiry(const json& claims, std::int64_t now) {
    const auto* expiry = claim(claims, "exp");
    if (expiry == nullptr) return {};
    if (!expiry->is_number()) return unknown_credential();
    if (expiry->get<double>() >= static_cast<double>(now - kLeewaySec)) return {};
    return Error{ErrorCode::kTokenRejected, "ExpiredSignature"};
}

Status check_not_before(const json& claims, std::int64_t now) {
    const auto* start = claim(claims, "nbf");
    if (start == nullptr) return {};
    if (!start->is_number()) return unknown_credential();
    if (start->get<double>() <= static_cast<double>(now + kLeewaySec)) return {};
    return Error{ErrorCode::kTokenRejected, "ImmatureSignature"};
}

Result<json> claims_of(const std::string& text, const std::vector<std::string>& keys) {
    if (text.size() > kTokenBytesMax) return unknown_credential();
    const auto unchecked = parse(text, nullptr);
    const char* algorithm = unchecked ? jwt_get_header(unchecked.get(), "alg") : nullptr;
    if (algorithm == nullptr || std::string_view(algorithm) != "HS256") return unknown_credential();
    Token token;
    for (const auto& key : keys) {
        token = parse(text, &key);
        if (token && jwt_get_alg(token.get()) == JWT_ALG_HS256) break;
        token.reset();
    }
    if (!token) return Error{ErrorCode::kTokenRejected, "InvalidSignature"};
    char* grants = jwt_get_grants_json(token.get(), nullptr);
    if (grants == nullptr) return unknown_credential();
    auto claims = json::parse(grants, nullptr, false);
    std::free(grants);
    if (!claims.is_object()) return unknown_credential();
    return claims;
}

}  // namespace

Error unknown_credential() { return unauthenticated("Invalid API key or JWT"); }

Result<CallerPtr> verify_token(const std::string& token, const std::vector<std::string>& keys,
                               std::int64_t now) {
    QD_ASSIGN(const auto claims, claims_of(token, keys));
    Caller caller;
    caller.auth_method = AuthMethod::kJwt;
    QD_TRY(read_text(claims, "sub", caller.inference_user));
    QD_TRY(read_text(claims, "subject", caller.subject));
    QD_TRY(read_access(claims, caller));
    QD_TRY(read_required_point(claims, caller));
    QD_TRY(check_expiry(claims, now));
    QD_TRY(check_not_before(claims, now));
    return std::make_shared<const Caller>(std::move(caller));
}

}  // namespace qdrantd::access
