// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/signed_request.hpp>

#include <gtest/gtest.h>

#include "net/testing/one_shot_server.hpp"

namespace qdrantd::net {
namespace {

SignedRequest request_to(const std::string& url) {
    SignedRequest request;
    request.url = url;
    request.region = "eu-test-1";
    request.access_key = "the-access-key";
    request.secret_key = "the-secret-key";
    request.body_sha256 = std::string(64, '0');
    return request;
}

TEST(SignedRequestTest, SignsRequestAndReturnsResponse) {
    OneShotServer server("HTTP/1.1 404 Not Found\r\ncontent-length: 2\r\n\r\nno");
    const auto response = SignedSession().send(request_to(server.url()), {});
    ASSERT_TRUE(response.ok()) << describe(response.error());
    EXPECT_EQ(response->status, 404);
    EXPECT_EQ(response->body, "no");
    const auto request = server.request();
    EXPECT_NE(request.find("Authorization: AWS4-HMAC-SHA256 Credential=the-access-key/"),
              std::string::npos)
        << request;
    EXPECT_NE(request.find("/eu-test-1/s3/aws4_request"), std::string::npos) << request;
    EXPECT_EQ(request.find("the-secret-key"), std::string::npos);
}

TEST(SignedRequestTest, SignsTheSessionTokenAndTheChecksum) {
    OneShotServer server("HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n");
    auto put = request_to(server.url());
    put.method = "PUT";
    put.body = "abc";
    put.session_token = "the-token";
    ASSERT_TRUE(SignedSession().send(put, {}).ok());
    const auto request = server.request();
    for (const auto* part :
         {"content-md5: kAFQmDzST7DWlj99KOF/cg==\r\n", "x-amz-security-token: the-token\r\n",
          "SignedHeaders=content-md5;", ";x-amz-security-token"})
        EXPECT_NE(request.find(part), std::string::npos) << part << request;

    put.session_token = "two\nlines";
    const auto rejected = SignedSession().send(put, {});
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kBadInput);
}

TEST(SignedRequestTest, ErrorsDoNotRevealKeys) {
    OneShotServer server("HTTP/1.1 200 OK\r\ncontent-length: 50\r\n\r\ncut");
    const auto response = SignedSession().send(request_to(server.url()), {});
    ASSERT_FALSE(response.ok());
    EXPECT_EQ(response.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(response.error().message.find("key"), std::string::npos) << response.error().message;
}

TEST(SignedRequestTest, RejectsOtherSchemes) {
    const auto response = SignedSession().send(request_to("file:///a"), {});
    ASSERT_FALSE(response.ok());
    EXPECT_EQ(response.error().code, ErrorCode::kBadInput);
}

}  // namespace
}  // namespace qdrantd::net
