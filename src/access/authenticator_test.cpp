// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/access/authenticator.hpp>

#include <cstdlib>
#include <memory>

#include <gtest/gtest.h>
#include <jwt.h>

#include "access/token.hpp"

namespace qdrantd::access {
namespace {

constexpr std::string_view kKey = "a key of more than thirty-two bytes";
constexpr std::int64_t kNow = 1'700'000'000;

std::string signed_by(std::string_view key, const std::string& claims,
                      jwt_alg_t algorithm = JWT_ALG_HS256) {
    jwt_t* token = nullptr;
    EXPECT_EQ(jwt_new(&token), 0);
    EXPECT_EQ(jwt_add_grants_json(token, claims.c_str()), 0);
    const std::string secret(key);
    EXPECT_EQ(jwt_set_alg(token, algorithm, reinterpret_cast<const unsigned char*>(secret.data()),
                          static_cast<int>(secret.size())),
              0);
    char* text = jwt_encode_str(token);
    std::string encoded(text);
    std::free(text);
    jwt_free(token);
    return encoded;
}

Result<CallerPtr> verify(const std::string& token) {
    return verify_token(token, {"another key", std::string(kKey)}, kNow);
}

void expect_rejected(const Result<CallerPtr>& caller, ErrorCode code, const std::string& text) {
    ASSERT_FALSE(caller.ok());
    EXPECT_EQ(caller.error().code, code);
    EXPECT_NE(caller.error().message.find(text), std::string::npos) << caller.error().message;
}

TEST(Authenticator, AdmitsEveryRequestWithoutKeys) {
    const Authenticator authenticator({});
    EXPECT_FALSE(authenticator.is_enabled());
    EXPECT_EQ((*authenticator.admit({"whatever", ""}))->auth_method, AuthMethod::kNone);
}

TEST(Authenticator, AcceptsKeysInEitherHeader) {
    const Authenticator authenticator({"full", "other", "reads", false});
    EXPECT_EQ((*authenticator.admit({"full", ""}))->global_access, GlobalAccess::kManage);
    EXPECT_EQ((*authenticator.admit({"", "Bearer other"}))->global_access, GlobalAccess::kManage);
    EXPECT_EQ((*authenticator.admit({"reads", ""}))->global_access, GlobalAccess::kReadAll);
    const auto unknown = "Invalid API key or JWT";
    const auto none = "Must provide an API key or an Authorization bearer token";
    expect_rejected(authenticator.admit({"wrong", "Bearer full"}), ErrorCode::kUnauthenticated,
                    unknown);
    expect_rejected(authenticator.admit({"ful", ""}), ErrorCode::kUnauthenticated, unknown);
    for (const auto* header : {"bearer full", "BEARER full", "Bearer   full"})
        EXPECT_TRUE(authenticator.admit({"", header}).ok()) << header;
    expect_rejected(authenticator.admit({"", "bearer FULL"}), ErrorCode::kUnauthenticated, unknown);
    for (const auto* header : {"Basic full", "Bearerfull", "Bearer", "Bearer  "})
        expect_rejected(authenticator.admit({"", header}), ErrorCode::kUnauthenticated, none);
    expect_rejected(authenticator.admit({}), ErrorCode::kUnauthenticated, none);
}

TEST(Authenticator, AcceptsTokensOnlyWhenEnabled) {
    const auto token = signed_by(kKey, R"({"access":"r"})");
    expect_rejected(Authenticator({std::string(kKey), "", "", false}).admit({token, ""}),
                    ErrorCode::kUnauthenticated, "Invalid API key or JWT");
    const Authenticator authenticator({"", std::string(kKey), "", true});
    EXPECT_EQ((*authenticator.admit({"", "Bearer " + token}))->global_access,
              GlobalAccess::kReadAll);
}

TEST(Token, ClaimsDefineTheCallersAccess) {
    EXPECT_EQ((*verify(signed_by(kKey, "{}")))->global_access, GlobalAccess::kManage);
    EXPECT_EQ((*verify(signed_by(kKey, R"({"access":"m","iat":9999999999})")))->global_access,
              GlobalAccess::kManage);
    const auto listed = verify(signed_by(
        kKey, R"({"access":[{"collection":"a","access":"r"},{"collection":"b","access":"prw"}],
                  "sub":"tenant","subject":"ann","more":1})"));
    ASSERT_TRUE(listed.ok());
    const auto& caller = **listed;
    EXPECT_EQ(caller.global_access, GlobalAccess::kListed);
    EXPECT_EQ(caller.collections.at("a"), CollectionAccess::kRead);
    EXPECT_EQ(caller.collections.at("b"), CollectionAccess::kPoints);
    EXPECT_EQ(caller.inference_user, "tenant");
    EXPECT_EQ(caller.subject, "ann");
}

TEST(Token, RejectsInvalidTokensWithAReason) {
    const auto unknown = "Invalid API key or JWT";
    expect_rejected(verify("no token"), ErrorCode::kUnauthenticated, unknown);
    expect_rejected(verify(signed_by(kKey, "{}", JWT_ALG_HS512)), ErrorCode::kUnauthenticated,
                    unknown);
    expect_rejected(verify(signed_by("nobody's", "{}")), ErrorCode::kTokenRejected,
                    "InvalidSignature");
    for (const auto* claims : {R"({"access":"rw"})", R"({"access":[{"collection":"a"}]})",
                               R"({"access":5})", R"({"exp":"soon"})", R"({"nbf":"soon"})",
                               R"({"sub":1})", R"({"value_exists":{"collection":"a"}})"})
        expect_rejected(verify(signed_by(kKey, claims)), ErrorCode::kUnauthenticated, unknown);
    expect_rejected(verify(signed_by(kKey, R"({"access":[{"collection":"a","access":"r"},
                                                       {"collection":"a","access":"rw"}]})")),
                    ErrorCode::kUnauthenticated, "listed twice");
    expect_rejected(verify(signed_by(
                        kKey, R"({"access":[{"collection":"a","access":"r","payload":{"t":1}}]})")),
                    ErrorCode::kUnauthenticated, "payload");
}

TEST(Token, ExpiresAfterThirtySecondsOfLeeway) {
    const auto expiring_at = [](std::int64_t at) {
        return verify(signed_by(kKey, "{\"exp\":" + std::to_string(at) + "}"));
    };
    EXPECT_TRUE(expiring_at(kNow + 1).ok());
    EXPECT_TRUE(expiring_at(kNow - 30).ok());
    expect_rejected(expiring_at(kNow - 31), ErrorCode::kTokenRejected, "ExpiredSignature");
}

TEST(Token, IsRejectedMoreThanThirtySecondsBeforeItsStart) {
    const auto valid_from = [](std::int64_t at) {
        return verify(signed_by(kKey, "{\"nbf\":" + std::to_string(at) + "}"));
    };
    EXPECT_TRUE(valid_from(kNow - 1).ok());
    EXPECT_TRUE(valid_from(kNow + 30).ok());
    expect_rejected(valid_from(kNow + 31), ErrorCode::kTokenRejected, "ImmatureSignature");
}

TEST(Token, ParsesTheValueExistsClaim) {
    const auto caller = verify(
        signed_by(kKey, R"({"value_exists":{"collection":"users","matches":[{"key":"id","value":7},
            {"key":"role","value":"admin"}]}})"));
    ASSERT_TRUE(caller.ok());
    ASSERT_TRUE((*caller)->required);
    EXPECT_EQ((*caller)->required->collection, "users");
    EXPECT_EQ((*caller)->required->filter.must.size(), 2U);
}

}  // namespace
}  // namespace qdrantd::access
