// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/http_session.hpp>

#include <gtest/gtest.h>

#include "net/testing/one_shot_server.hpp"

namespace qdrantd::net {
namespace {

Result<HttpResponse> post_json(const std::string& url, const std::string& body,
                               const HttpRequestOptions& options) {
    return HttpSession().send({"POST", url, body}, options);
}

TEST(HttpPost, SendsJsonAndHeadersAndReturnsResponse) {
    OneShotServer server("HTTP/1.1 429 Slow\r\ncontent-length: 5\r\n\r\nlater");
    HttpRequestOptions options;
    options.headers = {{"x-api-key", "secret"}};
    const auto response = post_json(server.url(), R"({"a":1})", options);
    ASSERT_TRUE(response.ok()) << describe(response.error());
    EXPECT_EQ(response->status, 429);
    EXPECT_EQ(response->body, "later");
    const auto request = server.request();
    EXPECT_TRUE(request.starts_with("POST /a.snapshot ")) << request;
    EXPECT_NE(request.find("x-api-key: secret\r\n"), std::string::npos) << request;
    EXPECT_NE(request.find("content-type: application/json\r\n"), std::string::npos) << request;
}

TEST(HttpPost, LimitsResponseSize) {
    OneShotServer server("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhello");
    HttpRequestOptions options;
    options.response_bytes_max = 4;
    const auto response = post_json(server.url(), "{}", options);
    ASSERT_FALSE(response.ok());
    EXPECT_EQ(response.error().message, "the response is larger than 4 bytes");
}

TEST(HttpPost, TimesOutOnUnresponsiveServer) {
    // The kernel completes the handshake, but nothing responds.
    boost::asio::io_context context;
    const boost::asio::ip::tcp::acceptor silent(context,
                                                {boost::asio::ip::address_v4::loopback(), 0});
    HttpRequestOptions options;
    options.timeout = std::chrono::milliseconds(20);
    const auto response = post_json(
        fmt::format("http://127.0.0.1:{}", silent.local_endpoint().port()), "{}", options);
    ASSERT_FALSE(response.ok());
    EXPECT_EQ(response.error().code, ErrorCode::kTimeout);
}

TEST(HttpPost, RejectsNonHttpUrls) {
    for (const auto* url : {"ftp://localhost/x", "file:///etc/passwd"}) {
        const auto response = post_json(url, "{}", {});
        ASSERT_FALSE(response.ok());
        EXPECT_EQ(response.error().code, ErrorCode::kBadInput);
    }
}

}  // namespace
}  // namespace qdrantd::net
