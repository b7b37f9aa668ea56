// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/http_session.hpp>

#include <gtest/gtest.h>

#include "net/testing/one_shot_server.hpp"

namespace qdrantd::net {
namespace {

TEST(HttpSession, SendsBodyAndReportsRetryAfter) {
    OneShotServer server(
        "HTTP/1.1 429 Slow\r\nretry-after: 7\r\ncontent-length: 5\r\nconnection: close\r\n\r\n"
        "later");
    HttpSession session;
    const auto response = session.send({"PUT", server.url(), R"({"a":1})"}, {});
    ASSERT_TRUE(response.ok()) << describe(response.error());
    EXPECT_EQ(response->status, 429);
    EXPECT_EQ(response->body, "later");
    EXPECT_EQ(response->retry_after, std::chrono::seconds(7));
    EXPECT_TRUE(server.request().starts_with("PUT /a.snapshot "));

    // Nothing of the first request may leak into the next one of the same session.
    OneShotServer other("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok");
    const auto second_response = session.send({"GET", other.url(), {}}, {});
    ASSERT_TRUE(second_response.ok()) << describe(second_response.error());
    EXPECT_EQ(second_response->body, "ok");
    const auto request = other.request();
    EXPECT_TRUE(request.starts_with("GET /a.snapshot ")) << request;
    EXPECT_EQ(request.find("content-"), std::string::npos) << request;
}

}  // namespace
}  // namespace qdrantd::net
