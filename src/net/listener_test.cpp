// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/listener.hpp>

#include <sys/resource.h>
#include <unistd.h>

#include <vector>

#include <gtest/gtest.h>
#include <boost/asio/connect.hpp>

#include <qdrantd/base/log.hpp>

namespace qdrantd::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

struct Fixture {
    asio::io_context context;
    std::vector<tcp::socket> sockets;
    bool has_capacity = true;
    Listener listener;

    explicit Fixture(std::uint16_t port = 0, std::string host = "127.0.0.1")
        : listener(
              context, {.host = std::move(host), .port = port},
              {.choose = [this] { return has_capacity ? &context : nullptr; },
               .accepted = [this](tcp::socket socket,
                                  asio::io_context*) { sockets.push_back(std::move(socket)); }}) {}

    tcp::socket connect() {
        tcp::socket socket(context);
        socket.connect({asio::ip::make_address("127.0.0.1"), listener.port()});
        return socket;
    }
    /// Runs until `count` connections have been accepted, for at most 30 seconds.
    bool run_until(std::size_t count) {
        const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
        while (sockets.size() < count && std::chrono::steady_clock::now() < end)
            context.run_one_for(std::chrono::milliseconds(50));
        return sockets.size() == count;
    }
};

TEST(Listener, ReportsTheFreePortItTook) {
    Fixture fixture;
    ASSERT_TRUE(fixture.listener.open().ok());
    EXPECT_NE(fixture.listener.port(), 0);
    ASSERT_TRUE(fixture.listener.start().ok());
    auto client = fixture.connect();
    EXPECT_TRUE(fixture.run_until(1));
}

TEST(Listener, NamesTheAddressItCannotBind) {
    Fixture first;
    ASSERT_TRUE(first.listener.open().ok());
    ASSERT_TRUE(first.listener.start().ok());
    Fixture second(first.listener.port());
    const auto status = second.listener.open();
    ASSERT_FALSE(status.ok());
    EXPECT_EQ(status.error().code, ErrorCode::kIo);
    EXPECT_NE(status.error().message.find("127.0.0.1:"), std::string::npos);
}

TEST(Listener, ListensAtTheAddressOfAName) {
    Fixture fixture(0, "localhost");
    const auto status = fixture.listener.open();
    ASSERT_TRUE(status.ok()) << status.error().message;
    ASSERT_TRUE(fixture.listener.start().ok());
    auto client = fixture.connect();
    EXPECT_TRUE(fixture.run_until(1));
    // The listener must not fall back to another address of the same name.
    Fixture second(fixture.listener.port(), "localhost");
    const auto conflict = second.listener.open();
    ASSERT_FALSE(conflict.ok());
    EXPECT_EQ(conflict.error().code, ErrorCode::kIo);
}

TEST(Listener, DistinguishesBadHostFromPortInUse) {
    // An empty name, and an address that is reserved for documentation (RFC 5737).
    for (const auto* host : {"", "192.0.2.1"}) {
        Fixture fixture(0, host);
        const auto status = fixture.listener.open();
        ASSERT_FALSE(status.ok()) << host;
        EXPECT_EQ(status.error().code, ErrorCode::kBadInput) << status.error().message;
    }
}

TEST(Listener, LeavesConnectionsInBacklogWhileAtCapacity) {
    Fixture fixture;
    ASSERT_TRUE(fixture.listener.open().ok());
    fixture.has_capacity = false;
    ASSERT_TRUE(fixture.listener.start().ok());
    auto client = fixture.connect();
    fixture.context.run_for(std::chrono::milliseconds(100));
    EXPECT_TRUE(fixture.sockets.empty());
    fixture.has_capacity = true;
    EXPECT_TRUE(fixture.run_until(1));
}

TEST(Listener, SurvivesRunningOutOfDescriptors) {
    Fixture fixture;
    ASSERT_TRUE(fixture.listener.open().ok());
    ASSERT_TRUE(fixture.listener.start().ok());
    auto client = fixture.connect();
    rlimit before{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
    // With the lowest free descriptor as the limit, no new descriptor can be opened.
    const int lowest = ::dup(0);
    ASSERT_GE(lowest, 0);
    ::close(lowest);
    rlimit none = before;
    none.rlim_cur = static_cast<rlim_t>(lowest);
    set_log_level(LogLevel::kOff);
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
    fixture.context.run_for(std::chrono::milliseconds(100));
    const bool none_accepted = fixture.sockets.empty();
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
    set_log_level(LogLevel::kWarn);
    EXPECT_TRUE(none_accepted);
    EXPECT_TRUE(fixture.run_until(1));
}

}  // namespace
}  // namespace qdrantd::net
