// SPDX-License-Identifier: Apache-2.0
// Tests connection handling with slow, greedy, broken and numerous clients.
#include <zlib.h>
#include <zstd.h>

#include <sys/resource.h>

#include <cstdio>
#include <fstream>
#include <thread>

#include <gtest/gtest.h>

#include <qdrantd/api/rest/server.hpp>
#include <qdrantd/base/metrics.hpp>

#include "api/rest/http/content_coding.hpp"
#include "api/rest/testing/fake_services.hpp"
#include "api/rest/testing/raw_client.hpp"

namespace qdrantd::rest {
namespace {

using std::chrono::milliseconds;

/// Sanitizers quarantine freed memory and pad every block, so memory limits must be looser.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr std::size_t kMemoryFactor = 8;
#else
constexpr std::size_t kMemoryFactor = 1;
#endif

constexpr std::array kCodings{ContentCoding::kDeflate, ContentCoding::kGzip, ContentCoding::kBrotli,
                              ContentCoding::kZstd};

class ConnectionTest : public testing::Test {
  protected:
    /// Returns options with timeouts that are short enough to expire during a test.
    static Options quick() {
        Options options;
        options.keep_alive_timeout = milliseconds(1000);
        options.header_timeout = milliseconds(1000);
        options.transfer_timeout = milliseconds(1000);
        options.disconnect_timeout = milliseconds(1000);
        options.drain_timeout = milliseconds(5000);
        options.max_request_bytes = std::size_t{256} * 1024;
        return options;
    }
    void start(Options options) {
        options.host = "127.0.0.1";
        options.port = 0;
        server_.emplace(std::move(options), points_, queries_, collections_, cluster_);
        const auto started = server_->start();
        ASSERT_TRUE(started.ok()) << started.error().message;
    }
    RawClient client() { return RawClient(server_->port()); }
    static std::string head_with(std::string_view extra) {
        return "POST /collections/c/points/count HTTP/1.1\r\nhost: x\r\n" + std::string(extra) +
               "\r\n";
    }

    /// Retries the condition for up to 20 seconds. Each attempt must block on the server in some
    /// way.
    template <typename Condition>
    static bool eventually(Condition condition) {
        const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20);
        while (!condition()) {
            if (std::chrono::steady_clock::now() > end) return false;
        }
        return true;
    }

    FakePoints points_;
    FakeQueries queries_;
    FakeCollections collections_;
    FakeCluster cluster_;
    std::optional<Server> server_;
};

/// Returns a count request that is padded to about `size` bytes.
std::string padded_body(std::size_t size) {
    return R"({"exact":true,"pad":")" + std::string(size, 'a') + "\"}";
}

std::size_t resident_bytes() {
    std::size_t pages = 0;
    std::size_t resident = 0;
    EXPECT_TRUE(std::ifstream("/proc/self/statm") >> pages >> resident);
    return resident * 4096;
}

TEST_F(ConnectionTest, ServesPipelinedRequestsInOrder) {
    start(quick());
    auto c = client();
    std::string both;
    for (int i = 0; i < 20; ++i) {
        both += "GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n";
        both += head_with("content-length: 2\r\n") + "{}";
        both += head_with("transfer-encoding: chunked\r\n") + "1\r\n{\r\n1\r\n}\r\n0\r\n\r\n";
    }
    ASSERT_TRUE(c.send(both));
    for (int i = 0; i < 20; ++i) {
        EXPECT_EQ(c.receive().body, "healthz check passed");
        EXPECT_EQ(c.receive().status, 200);
        EXPECT_EQ(c.receive().status, 200);
    }
}

TEST_F(ConnectionTest, IgnoresLineEndsBetweenRequests) {
    start(quick());
    auto c = client();
    const auto request = head_with("content-length: 2\r\n") + "{}";
    ASSERT_TRUE(c.send("\r\n" + request + "\r\n" + request + "\n\r\n"));
    EXPECT_EQ(c.receive().status, 200);
    EXPECT_EQ(c.receive().status, 200);
    ASSERT_TRUE(c.send("\r"));
    ASSERT_TRUE(c.send("\n"));
    ASSERT_TRUE(c.send(request));
    EXPECT_EQ(c.receive().status, 200);
    ASSERT_TRUE(c.send(std::string(1000, '\n')));
    EXPECT_EQ(c.receive().status, 400);
}

TEST_F(ConnectionTest, ClosesOnConnectionCloseAndHttp10) {
    start(quick());
    auto polite = client();
    const auto response = polite.request("GET", "/", {}, "connection: close\r\n");
    EXPECT_NE(response.head.find("connection: close\r\n"), std::string::npos);
    EXPECT_TRUE(polite.ended());
    auto old = client();
    old.send("GET / HTTP/1.0\r\n\r\n");
    EXPECT_EQ(old.receive().status, 200);
    EXPECT_TRUE(old.ended());
}

TEST_F(ConnectionTest, ClosesIdleConnections) {
    start(quick());
    auto fresh = client();
    auto used = client();
    EXPECT_EQ(used.request("GET", "/").status, 200);
    EXPECT_TRUE(fresh.ended());
    EXPECT_TRUE(used.ended());
}

TEST_F(ConnectionTest, DisconnectsClientsThatSendSlowly) {
    start(quick());
    auto head = client();
    auto body = client();
    ASSERT_TRUE(head.send("POST /collections/c/points/count HT"));
    ASSERT_TRUE(body.send(head_with("content-length: 1000\r\n")));
    // One byte at a time does not keep a connection alive.
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    bool head_open = true;
    bool body_open = true;
    while ((head_open || body_open) && std::chrono::steady_clock::now() < end) {
        head_open = head_open && !head.readable_within(5) && head.send("x");
        body_open = body_open && !body.readable_within(5) && body.send(" ");
    }
    EXPECT_FALSE(head_open);
    EXPECT_FALSE(body_open);
}

TEST_F(ConnectionTest, DisconnectsClientsThatDoNotRead) {
    // This is much larger than the socket buffers.
    points_.records = {{model::PointId(1), "\"" + std::string(40'000'000, 'x') + "\"", std::nullopt,
                        std::nullopt}};
    start(quick());
    auto c = client();
    c.send(
        "POST /collections/c/points HTTP/1.1\r\nhost: x\r\ncontent-length: "
        "11\r\n\r\n{\"ids\":[1]}");
    auto& connections = gauge("qdrantd_rest_connections_current", "");
    ASSERT_TRUE(c.readable_within(5000));
    // Polling a second, silent connection paces the retries.
    Options patient;
    patient.keep_alive_timeout = milliseconds(60'000);
    patient.host = "127.0.0.1";
    patient.port = 0;
    Server other(patient, points_, queries_, collections_, cluster_);
    ASSERT_TRUE(other.start().ok());
    RawClient pause(other.port());
    ASSERT_EQ(pause.request("GET", "/healthz").status, 200);
    EXPECT_TRUE(eventually([&] { return !pause.readable_within(10) && connections.value() == 1; }))
        << connections.value();
}

TEST_F(ConnectionTest, ResponsesHoldTheirReservationUntilRead) {
    auto options = quick();
    options.keep_alive_timeout = options.header_timeout = milliseconds(60'000);
    options.transfer_timeout = milliseconds(60'000);
    options.response_budget.response_bytes_max = 50'000'000;
    options.response_budget.large_total_bytes_max = 60'000'000;
    start(options);
    const auto send_query = [](RawClient& c) {
        c.send(
            "POST /collections/c/points/scroll HTTP/1.1\r\nhost: x\r\ncontent-length: 2\r\n\r\n{}");
    };
    const auto set_payload_size = [&](std::size_t bytes) {
        points_.page.points = {
            {model::PointId(1), "\"" + std::string(bytes, 'x') + "\"", std::nullopt, std::nullopt}};
    };
    set_payload_size(40'000'000);
    auto slow = client();
    send_query(slow);
    ASSERT_TRUE(slow.readable_within(5000));
    auto other = client();
    send_query(other);
    const auto rejected = other.receive();
    EXPECT_EQ(rejected.status, 503);
    EXPECT_NE(rejected.head.find("retry-after: 1\r\n"), std::string::npos);
    // Small responses have a separate budget.
    set_payload_size(1000);
    send_query(other);
    EXPECT_EQ(other.receive().status, 200);
    set_payload_size(50'000'001);
    send_query(other);
    const auto too_large = other.receive();
    EXPECT_EQ(too_large.status, 400);
    EXPECT_NE(too_large.body.find("`limit`"), std::string::npos);
    set_payload_size(40'000'000);
    EXPECT_EQ(slow.receive().status, 200);
    EXPECT_TRUE(eventually([&] {
        send_query(other);
        return other.receive().status == 200;
    }));
}

TEST_F(ConnectionTest, AcceptsBodiesUpToTheLimitInAnyFraming) {
    start(quick());
    auto c = client();
    const auto body = padded_body(200'000);
    EXPECT_EQ(c.request("POST", "/collections/c/points/count", body).status, 200);
    char size[32];  // NOLINT
    std::snprintf(size, sizeof size, "%zx\r\n", body.size());
    c.send(head_with("transfer-encoding: chunked\r\n") + size + body + "\r\n0\r\n\r\n");
    EXPECT_EQ(c.receive().status, 200);
    for (const auto coding : kCodings) {
        const auto header = fmt::format("content-encoding: {}\r\n", coding_name(coding));
        EXPECT_EQ(
            c.request("POST", "/collections/c/points/count", compress(coding, body), header).status,
            200)
            << coding_name(coding);
    }
}

TEST_F(ConnectionTest, RejectsBodiesOverTheLimit) {
    start(quick());
    auto known = client();
    known.send(head_with("content-length: 1073741824\r\n"));
    auto response = known.receive();
    EXPECT_EQ(response.status, 400);
    EXPECT_NE(response.body.find("JSON payload (1073741824 bytes) is larger than allowed (limit: "
                                 "262144 bytes)."),
              std::string::npos)
        << response.body;
    EXPECT_TRUE(known.ended());

    auto endless = client();
    endless.send(head_with("transfer-encoding: chunked\r\n"));
    const auto chunk = "4000\r\n" + std::string(0x4000, ' ') + "\r\n";
    for (int i = 0; i < 64 && endless.send(chunk);)
        ++i;
    response = endless.receive();
    EXPECT_EQ(response.status, 400);
    EXPECT_NE(response.body.find("JSON payload has exceeded limit (262144 bytes)."),
              std::string::npos)
        << response.body;
}

TEST_F(ConnectionTest, RejectsDecompressionBombs) {
    start(quick());
    const auto before = resident_bytes();
    for (const auto coding : kCodings) {
        const auto bomb = compress(coding, std::string(40'000'000, ' '));
        ASSERT_LT(bomb.size(), 256U * 1024);
        auto c = client();
        const auto response =
            c.request("POST", "/collections/c/points/count", bomb,
                      fmt::format("content-encoding: {}\r\n", coding_name(coding)));
        EXPECT_EQ(response.status, 400) << coding_name(coding);
        EXPECT_NE(response.body.find("exceeded limit"), std::string::npos) << response.body;
    }
    EXPECT_LT(resident_bytes(), before + kMemoryFactor * (std::size_t{64} << 20U));
}

TEST_F(ConnectionTest, RejectsCorruptCompression) {
    start(quick());
    for (const auto coding : kCodings) {
        const auto good = compress(coding, padded_body(1000));
        for (const auto& bad :
             {std::string("nothing of the kind"), good.substr(0, good.size() / 2), good + "tail"}) {
            auto c = client();
            const auto response =
                c.request("POST", "/collections/c/points/count", bad,
                          fmt::format("content-encoding: {}\r\n", coding_name(coding)));
            EXPECT_EQ(response.status, 400) << coding_name(coding);
            EXPECT_NE(response.body.find("compressed body"), std::string::npos) << response.body;
        }
    }
    auto c = client();
    const auto unknown =
        c.request("POST", "/collections/c/points/count", "{}", "content-encoding: lzma\r\n");
    EXPECT_EQ(unknown.status, 400);
    EXPECT_NE(unknown.body.find("lzma"), std::string::npos);
}

TEST_F(ConnectionTest, RejectsMalformedHttp) {
    start(quick());
    for (const std::string_view bad :
         {"\x16\x03\x01 this is TLS\r\n\r\n", "GET / HTTP/9.9\r\n\r\n", "GET\r\n\r\n",
          "POST / HTTP/1.1\r\ncontent-length: x\r\n\r\n",
          "POST / HTTP/1.1\r\ncontent-length: 2\r\ntransfer-encoding: chunked\r\n\r\n{}"}) {
        auto c = client();
        c.send(bad);
        EXPECT_EQ(c.receive().status, 400) << bad;
        EXPECT_TRUE(c.ended());
    }
    auto c = client();
    c.send("GET / HTTP/1.1\r\nx: " + std::string(100'000, 'y') + "\r\n\r\n");
    EXPECT_EQ(c.receive().status, 400);
}

TEST_F(ConnectionTest, SendsContinueWhenExpected) {
    start(quick());
    auto c = client();
    c.send(head_with("content-length: 2\r\nexpect: 100-continue\r\n"));
    EXPECT_EQ(c.receive().status, 100);
    c.send("{}");
    EXPECT_EQ(c.receive().status, 200);
    c.send(
        "POST /nowhere HTTP/1.1\r\nhost: x\r\ncontent-length: 9\r\nexpect: 100-continue\r\n\r\n");
    EXPECT_EQ(c.receive().status, 404);
}

TEST_F(ConnectionTest, CompressesLargeResponsesOnRequest) {
    points_.records = {
        {model::PointId(1), "\"" + std::string(100'000, 'x') + "\"", std::nullopt, std::nullopt}};
    start(quick());
    auto c = client();
    const auto send_query = [&](std::string_view accept) {
        return c.request("POST", "/collections/c/points", R"({"ids":[1]})",
                         fmt::format("accept-encoding: {}\r\n", accept));
    };
    EXPECT_GT(send_query("identity").body.size(), 100'000U);
    EXPECT_GT(send_query("gzip;q=0, lzma").body.size(), 100'000U);
    const std::array<std::pair<std::string_view, ContentCoding>, 7> cases{{
        {"gzip", ContentCoding::kGzip},
        {"gzip;q=1, zstd;q=0.1", ContentCoding::kGzip},
        {"deflate", ContentCoding::kDeflate},
        {"br", ContentCoding::kBrotli},
        {"deflate, gzip", ContentCoding::kGzip},
        {"gzip, deflate, br", ContentCoding::kBrotli},
        {"gzip, deflate, zstd, br", ContentCoding::kZstd},
    }};
    for (const auto& [accept, coding] : cases) {
        const auto response = send_query(accept);
        EXPECT_LT(response.body.size(), 10'000U) << accept;
        EXPECT_NE(response.head.find(fmt::format("content-encoding: {}\r\n", coding_name(coding))),
                  std::string::npos)
            << response.head;
        std::string decompressed;
        Decompressor inflater(coding);
        ASSERT_TRUE(inflater.push(response.body, decompressed, 1'000'000).ok());
        EXPECT_TRUE(decompressed.starts_with(R"({"result":[{"id":1,"payload":"xxx)"));
    }
    EXPECT_EQ(c.request("GET", "/", {}, "accept-encoding: gzip\r\n").head.find("content-encoding"),
              std::string::npos);
}

TEST_F(ConnectionTest, AcceptsConcatenatedGzipAndZstdStreams) {
    const std::string first(50'000, 'a');
    for (const auto coding : kCodings) {
        const auto both = compress(coding, first) + compress(coding, "the rest");
        const bool concatenable = coding == ContentCoding::kGzip || coding == ContentCoding::kZstd;
        for (const std::size_t step : {both.size(), std::size_t{1}}) {
            std::string decompressed;
            Decompressor inflater(coding);
            Status pushed;
            for (std::size_t at = 0; at < both.size() && pushed.ok(); at += step)
                pushed =
                    inflater.push(std::string_view(both).substr(at, step), decompressed, 100'000);
            EXPECT_EQ(pushed.ok() && inflater.finish().ok(), concatenable) << coding_name(coding);
            if (concatenable) {
                EXPECT_EQ(decompressed, first + "the rest");
            }
        }
        if (!concatenable) continue;
        std::string decompressed;
        Decompressor truncated(coding);
        ASSERT_TRUE(
            truncated.push(std::string_view(both).substr(0, both.size() - 3), decompressed, 100'000)
                .ok());
        EXPECT_FALSE(truncated.finish().ok());
        Decompressor limited(coding);
        decompressed.clear();
        EXPECT_FALSE(limited.push(both, decompressed, first.size() + 1).ok())
            << "the limit is for all parts";
    }
}

TEST_F(ConnectionTest, RejectsAmbiguousBodyFraming) {
    start(quick());
    // The server would respond to this if it mistook it for a separate request.
    constexpr std::string_view kHidden = "GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n";
    for (const std::string coding : {"gzip", "identity", "chunked, gzip", "gzip, chunked",
                                     "chunked\r\ntransfer-encoding: chunked"}) {
        auto c = client();
        c.send(head_with("transfer-encoding: " + coding + "\r\n").append(kHidden));
        EXPECT_EQ(c.receive().status, 400) << coding;
        EXPECT_EQ(c.receive().status, 0) << coding;
    }
    auto old = client();
    old.send("POST /collections/c/points/count HTTP/1.0\r\ntransfer-encoding: chunked\r\n\r\n");
    EXPECT_EQ(old.receive().status, 400);
    EXPECT_EQ(client()
                  .request("POST", "/collections/c/points/count", {},
                           "transfer-encoding: Chunked\r\n\r\n2\r\n{}\r\n0\r\n")
                  .status,
              200);
}

TEST_F(ConnectionTest, FollowsHostDateAndExpectRules) {
    start(quick());
    for (const auto* head :
         {"GET / HTTP/1.1\r\n\r\n", "GET / HTTP/1.1\r\nhost: a\r\nhost: a\r\n\r\n"}) {
        auto c = client();
        c.send(head);
        EXPECT_EQ(c.receive().status, 400) << head;
    }
    auto c = client();
    c.send("\r\nGET / HTTP/1.1\r\nhost: a\r\n\r\n");
    const auto response = c.receive();
    EXPECT_EQ(response.status, 200);
    const auto date = response.head.find("\r\ndate: ");
    ASSERT_NE(date, std::string::npos) << response.head;
    EXPECT_EQ(response.head.substr(date + 33, 6), " GMT\r\n") << response.head;
    // HTTP/1.0 has no interim responses.
    auto old = client();
    old.send(
        "POST /collections/c/points/count HTTP/1.0\r\nexpect: 100-continue\r\ncontent-length: "
        "2\r\n\r\n");
    EXPECT_FALSE(old.readable_within(100));
    old.send("{}");
    EXPECT_EQ(old.receive().status, 200);
}

TEST_F(ConnectionTest, HandlesCorsPreflight) {
    start(quick());
    auto c = client();
    const auto response =
        c.request("OPTIONS", "/collections/c", {},
                  "origin: http://a.example\r\naccess-control-request-method: PUT\r\n"
                  "access-control-request-headers: api-key\r\n");
    EXPECT_EQ(response.status, 200);
    EXPECT_NE(response.head.find("access-control-allow-origin: *"), std::string::npos);
    EXPECT_NE(response.head.find("access-control-allow-headers: api-key"), std::string::npos);
    EXPECT_NE(c.request("GET", "/", {}, "origin: http://a.example\r\n")
                  .head.find("access-control-allow-origin: *"),
              std::string::npos);
    EXPECT_EQ(c.request("GET", "/").head.find("access-control"), std::string::npos);
}

TEST_F(ConnectionTest, LimitsTheBodiesBeingReceived) {
    auto options = quick();
    options.max_buffered_bytes = std::size_t{128} * 1024;
    options.transfer_timeout = milliseconds(5000);
    start(options);
    auto first = client();
    first.send(head_with("content-length: 100000\r\n") + std::string(65'000, ' '));
    // The first request takes half of the budget as soon as its bytes arrive.
    RawResponse rejected;
    EXPECT_TRUE(eventually([&] {
        rejected = client().request("POST", "/collections/c/points/count", padded_body(100'000));
        return rejected.status == 503;
    }));
    EXPECT_NE(rejected.head.find("retry-after: 1\r\n"), std::string::npos);
    EXPECT_EQ(client().request("POST", "/collections/c/points/count", padded_body(1000)).status,
              200);
}

TEST_F(ConnectionTest, KeepsConnectionsOverTheLimitWaiting) {
    auto options = quick();
    options.max_connections = 2;
    start(options);
    std::vector<RawClient> clients;
    for (int i = 0; i < 6; ++i)
        clients.push_back(client());
    // Earlier connections close, which lets later ones in.
    for (auto& c : clients)
        EXPECT_EQ(c.request("GET", "/", {}, "connection: close\r\n").status, 200);
}

TEST_F(ConnectionTest, ServesThousandsOfIdleConnectionsInLittleMemory) {
    rlimit files{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &files), 0);
    files.rlim_cur = files.rlim_max;
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &files), 0);
    constexpr std::size_t kCount = 2000;
    ASSERT_GT(files.rlim_cur, 2 * kCount + 100);
    Options options;
    options.keep_alive_timeout = milliseconds(60'000);
    options.header_timeout = milliseconds(60'000);
    start(options);
    EXPECT_EQ(client().request("GET", "/").status, 200);
    const auto before = resident_bytes();
    std::vector<RawClient> idle;
    idle.reserve(kCount);
    for (std::size_t i = 0; i < kCount; ++i) {
        idle.push_back(client());
        ASSERT_TRUE(idle.back().connected()) << i;
        ASSERT_EQ(
            idle.back().request("POST", "/collections/c/points/count", padded_body(20'000)).status,
            200)
            << i;
    }
    const auto after = resident_bytes();
    const auto bytes_each = (after - std::min(before, after)) / kCount;
    RecordProperty("bytes_per_connection", static_cast<int>(bytes_each));
    std::printf("resident bytes per idle connection, with its client: %zu\n", bytes_each);
    EXPECT_LE(bytes_each, kMemoryFactor * 32 * 1024);
    EXPECT_EQ(client().request("GET", "/healthz").status, 200);
}

TEST_F(ConnectionTest, DisablesKeepAliveBeforeShutdown) {
    start(quick());
    auto connection = client();
    EXPECT_EQ(connection.request("GET", "/").head.find("connection: close"), std::string::npos);
    server_->part();
    EXPECT_FALSE(client().connected());
    EXPECT_NE(connection.request("GET", "/healthz").head.find("connection: close"),
              std::string::npos);
    EXPECT_TRUE(connection.ended());
}

TEST_F(ConnectionTest, DrainsRunningRequestsWhenStopped) {
    start(quick());
    points_.hold = true;
    auto busy = client();
    auto idle = client();
    EXPECT_EQ(idle.request("GET", "/").status, 200);
    std::thread requester([&] {
        const auto response = busy.request("POST", "/collections/c/points/count", "{}");
        EXPECT_EQ(response.status, 200);
        EXPECT_TRUE(response.body.starts_with(R"({"result":{"count":5})")) << response.body;
    });
    EXPECT_TRUE(points_.wait_held());
    std::thread replier([&] {
        // The drain closes the idle connection first.
        EXPECT_TRUE(idle.ended());
        for (auto& reply : points_.held)
            reply(std::uint64_t{5});
    });
    server_->stop();
    requester.join();
    replier.join();
    EXPECT_FALSE(client().connected());
}

TEST_F(ConnectionTest, StopsWithoutWaitingForStalledRequests) {
    auto options = quick();
    options.keep_alive_timeout = options.header_timeout = milliseconds(60'000);
    options.transfer_timeout = milliseconds(60'000);
    options.drain_timeout = milliseconds(60'000);
    options.drain_stall_timeout = milliseconds(2000);
    start(options);
    points_.hold = true;
    auto in_handler = client();
    in_handler.send(head_with("content-length: 2\r\n") + "{}");
    ASSERT_TRUE(points_.wait_held());
    // Serve one request first, so that the connection is registered before the stop.
    auto moving = client();
    ASSERT_EQ(moving.request("GET", "/healthz").status, 200);
    ASSERT_TRUE(moving.send(head_with("content-length: 10000\r\n")));
    std::atomic<bool> stalled_closed = false;
    std::thread mover([&] {
        std::size_t left = 10'000;
        for (; !stalled_closed && left > 1000 && moving.send(" "); --left) {
            if (moving.readable_within(20)) break;
        }
        EXPECT_TRUE(moving.send(std::string(left - 2, ' ') + "{}"));
        EXPECT_EQ(moving.receive().status, 200);
    });
    std::vector<RawClient> stalled;
    for (const auto* extra : {"content-length: 100\r\n", "transfer-encoding: chunked\r\n"}) {
        stalled.push_back(client());
        stalled.back().send(head_with(extra) + "5\r\n{");
    }
    stalled.push_back(client());
    stalled.back().send("POST /collections/c/points/count HTTP/1.1\r\nhos");
    const auto begin = std::chrono::steady_clock::now();
    std::thread stopper([&] { server_->stop(); });
    for (auto& c : stalled)
        EXPECT_TRUE(c.ended());
    stalled_closed = true;
    // The request that kept making progress completes, and so does the one that was already in a
    // handler.
    EXPECT_TRUE(points_.wait_held(2));
    for (auto& reply : points_.held)
        reply(std::uint64_t{5});
    EXPECT_EQ(in_handler.receive().status, 200);
    mover.join();
    stopper.join();
    EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(10));
}

TEST_F(ConnectionTest, SurvivesResponsesAfterStop) {
    start(quick());
    points_.hold = true;
    auto late = client();
    late.send(head_with("content-length: 2\r\n") + "{}");
    ASSERT_TRUE(points_.wait_held());
    server_->stop_now();
    server_.reset();
    points_.held.front()(std::uint64_t{1});
    points_.held.clear();
    EXPECT_TRUE(late.ended());
}

TEST_F(ConnectionTest, Returns500IfTheServiceDropsItsCallback) {
    start(quick());
    points_.hold = true;
    auto c = client();
    c.send(head_with("content-length: 2\r\n") + "{}");
    ASSERT_TRUE(points_.wait_held());
    points_.held.clear();
    EXPECT_EQ(c.receive().status, 500);
}

}  // namespace
}  // namespace qdrantd::rest
