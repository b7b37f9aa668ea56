// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/download.hpp>

#include <unistd.h>

#include <filesystem>

#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

#include "net/testing/one_shot_server.hpp"

namespace qdrantd::net {
namespace {

class DownloadTest : public ::testing::Test {
  protected:
    ~DownloadTest() override { std::filesystem::remove(path_); }
    const std::string path_ = ::testing::TempDir() + "/download_test." + std::to_string(::getpid());
};

TEST_F(DownloadTest, WritesTheBodyAndSendsTheKey) {
    OneShotServer server("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhello");
    const auto result = download(server.url(), path_, {.api_key = "secret"});
    ASSERT_TRUE(result.ok()) << describe(result.error());
    EXPECT_EQ(storage::read_file(path_).value(), "hello");
    EXPECT_NE(server.request().find("api-key: secret\r\n"), std::string::npos);
}

TEST_F(DownloadTest, ReportsHttpStatusAndLeavesNoFile) {
    OneShotServer server("HTTP/1.1 404 Not Found\r\ncontent-length: 2\r\n\r\nno");
    const auto result = download(server.url(), path_, {});
    ASSERT_FALSE(result.ok());
    EXPECT_EQ(result.error().code, ErrorCode::kBadInput);
    EXPECT_NE(result.error().message.find("status - 404"), std::string::npos)
        << result.error().message;
    EXPECT_FALSE(std::filesystem::exists(path_));
}

TEST_F(DownloadTest, FailsOnTruncatedResponse) {
    OneShotServer server("HTTP/1.1 200 OK\r\ncontent-length: 50\r\n\r\nhello");
    EXPECT_FALSE(download(server.url(), path_, {}).ok());
    EXPECT_FALSE(std::filesystem::exists(path_));
}

TEST_F(DownloadTest, DoesNotFollowRedirectsWithAnApiKey) {
    OneShotServer server(
        "HTTP/1.1 302 Found\r\nlocation: http://127.0.0.1:1/x\r\ncontent-length: 0\r\n\r\n");
    const auto result = download(server.url(), path_, {.api_key = "secret"});
    ASSERT_FALSE(result.ok());
    EXPECT_NE(result.error().message.find("status - 302"), std::string::npos)
        << result.error().message;
}

TEST_F(DownloadTest, RejectsOtherSchemes) {
    for (const auto* url : {"ftp://localhost/x", "file:///etc/passwd", "gopher://x/y"}) {
        const auto result = download(url, path_, {});
        ASSERT_FALSE(result.ok());
        EXPECT_NE(result.error().message.find("is not supported"), std::string::npos);
    }
    EXPECT_FALSE(std::filesystem::exists(path_));
}

TEST_F(DownloadTest, SchemeIsCaseInsensitive) {
    OneShotServer server("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhello");
    const auto result = download("HTTP" + server.url().substr(4), path_, {});
    EXPECT_TRUE(result.ok()) << describe(result.error());
}

TEST_F(DownloadTest, RejectsKeysWithLineBreaks) {
    EXPECT_FALSE(download("http://127.0.0.1:1/x", path_, {.api_key = "a\r\nx: y"}).ok());
    EXPECT_FALSE(std::filesystem::exists(path_));
}

}  // namespace
}  // namespace qdrantd::net
