// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/p2p/peer_uri.hpp>

#include <gtest/gtest.h>

namespace qdrantd::p2p {
namespace {

std::string canonical(std::string_view text) {
    const auto uri = PeerUri::parse(text);
    return uri.ok() ? uri->text() : "rejected";
}

TEST(PeerUri, CanonicalizesAllSpellings) {
    EXPECT_EQ(canonical("http://Node-0.Example:6335"), "http://Node-0.Example:6335/");
    EXPECT_EQ(canonical("HTTP://a"), "http://a:6335/");
    EXPECT_EQ(canonical("node-0.example"), "http://node-0.example:6335/");
    EXPECT_EQ(canonical("10.0.0.1:7000/"), "http://10.0.0.1:7000/");
    EXPECT_EQ(canonical("https://[FE80::1]:7000"), "https://[FE80::1]:7000/");
    EXPECT_EQ(canonical("http://[::1]"), "http://[::1]:6335/");
    EXPECT_EQ(canonical(canonical("https://a_b")), "https://a_b:6335/");
}

TEST(PeerUri, RejectsMalformedUris) {
    for (const char* bad :
         {"", "http://", "http://:6335", "ftp://a", "a:0", "a:65536", "a:1x", "a:", "http://a/path",
          "a b", "[::1", "[abc]", "[::1]x", "http://a//", "user@host", "a\n"}) {
        EXPECT_EQ(canonical(bad), "rejected") << bad;
    }
    EXPECT_EQ(canonical(std::string(254, 'a')), "rejected");
}

TEST(PeerUri, NamesItsTargetForGrpc) {
    EXPECT_EQ(PeerUri::parse("http://10.0.0.1:1")->target(), "ipv4:10.0.0.1:1");
    EXPECT_EQ(PeerUri::parse("http://[::1]:1")->target(), "ipv6:[::1]:1");
    EXPECT_EQ(PeerUri::parse("http://a.b:1")->target(), "dns:///a.b:1");
}

TEST(PeerUri, ReadsTheAddressOfACaller) {
    const auto host = [](std::string_view peer) {
        const auto parsed = caller_host(peer);
        return parsed.ok() ? *parsed : "rejected";
    };
    EXPECT_EQ(host("ipv4:10.1.2.3:50000"), "10.1.2.3");
    EXPECT_EQ(host("ipv6:%5B::1%5D:50000"), "::1");
    EXPECT_EQ(host("ipv6:[2001:db8::5]:50000"), "2001:db8::5");
    EXPECT_EQ(host("ipv6:%5Bfe80::1%25eth0%5D:50000"), "fe80::1");
    EXPECT_EQ(host("ipv6:%5B::ffff:10.1.2.3%5D:50000"), "10.1.2.3");
    for (const char* bad :
         {"", "unix:/tmp/x", "ipv4:", "ipv4:a.b.c.d:1", "ipv6:", "ipv6:%5B", "ipv6:1"})
        EXPECT_EQ(host(bad), "rejected") << bad;
}

}  // namespace
}  // namespace qdrantd::p2p
