// SPDX-License-Identifier: Apache-2.0
#include "cli/client/rest_client.hpp"
#include "cli/client/overview.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace qdrantd::cli {
namespace {

TEST(RestClient, DoesNotRetryCertificateErrors) {
    using boost::asio::ip::tcp;
    boost::asio::io_context context;
    const tcp::acceptor listener(context, {boost::asio::ip::address_v4::loopback(), 0});
    ServerAddress address;
    address.url = fmt::format("https://127.0.0.1:{}", listener.local_endpoint().port());
    address.ca_file = "/no/such/file.pem";
    // A transient error would be retried for minutes.
    const auto response = RestClient(address).send_with_retries("GET", "/", {});
    ASSERT_FALSE(response.ok());
    EXPECT_EQ(response.error().code, ErrorCode::kPreconditionFailed);
    EXPECT_NE(response.error().message.find("--ca-file"), std::string::npos);
}

TEST(RestClient, DisplayUrlOmitsCredentials) {
    ServerAddress address;
    address.url = "ann:secret@host:6333/";
    EXPECT_EQ(RestClient(address).display_url(), "http://host:6333");
    EXPECT_EQ(RestClient(address).address().url, "http://ann:secret@host:6333");
}

TEST(Overview, ReadsTheDiskSizesThatTheWebUiShows) {
    const std::map<std::string, std::uint64_t> expected{{"a b", 5'000'000'000}, {"c\nd", 0}};
    EXPECT_EQ(collection_disk_bytes("# TYPE x_qdrantd_collection_disk_bytes gauge\n"
                                    "x_qdrantd_collection_disk_bytes{id=\"a b\"} 5000000000\n"
                                    "x_qdrantd_collection_disk_bytes{id=\"c\\nd\"} 0\n"
                                    "x_collection_points{id=\"e\"} 7\n"),
              expected);
    EXPECT_TRUE(collection_disk_bytes("Forbidden").empty());
}

}  // namespace
}  // namespace qdrantd::cli
