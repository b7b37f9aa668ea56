// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/http_session.hpp>

#include <gtest/gtest.h>

#include "net/testing/one_shot_server.hpp"

namespace qdrantd::net {
namespace {

TEST(HttpSession, SendsMethodsWithBodiesAndTellsWhenToTryAgain) {
    OneShotServer server(
        "HTTP/1.1 429 Slow\r\nretry-after: 7\r\ncontent-length: 5\r\nconnection: close\r\n\r\n"
        "later");
    HttpSession session;
    const auto answer = session.send({"PUT", server.url(), R"({"a":1})"}, {});
    ASSERT_TRUE(answer.ok()) << describe(answer.error());
    EXPECT_EQ(answer->status, 429);
    EXPECT_EQ(answer->body, "later");
    EXPECT_EQ(answer->retry_after, std::chrono::seconds(7));
    EXPECT_TRUE(server.request().starts_with("PUT /a.snapshot "));

    // The same session, another server, and nothing left of the first request.
    OneShotServer other("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok");
    const auto got = session.send({"GET", other.url(), {}}, {});
    ASSERT_TRUE(got.ok()) << describe(got.error());
    EXPECT_EQ(got->body, "ok");
    const auto request = other.request();
    EXPECT_TRUE(request.starts_with("GET /a.snapshot ")) << request;
    EXPECT_EQ(request.find("content-"), std::string::npos) << request;
}

}  // namespace
}  // namespace qdrantd::net
