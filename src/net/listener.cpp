// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/listener.hpp>

#include <linux/filter.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::net {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

/// Whether this machine cannot listen on the address, whatever the port.
bool is_unusable_address(const error_code& code) {
    namespace errc = boost::system::errc;
    return code == errc::address_not_available || code == errc::address_family_not_supported ||
           code == errc::invalid_argument;
}

/// Makes the kernel drop SYN packets, while half-open connections still complete. Without this,
/// closing the socket would reset a connection that was established after the last accept. Returns
/// false if the filter cannot be attached, in which case that race remains.
bool drop_new_connections(int socket) {
    constexpr std::uint32_t kFlagsOffset = 13;  // in the TCP header (RFC 9293 §3.1)
    constexpr std::uint32_t kSyn = 0x02;
    std::array<sock_filter, 4> code{{BPF_STMT(BPF_LD | BPF_B | BPF_ABS, kFlagsOffset),
                                     BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, kSyn, 0, 1),
                                     BPF_STMT(BPF_RET | BPF_K, 0), BPF_STMT(BPF_RET | BPF_K, ~0U)}};
    const sock_fprog program{static_cast<unsigned short>(code.size()), code.data()};
    return ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

/// Longer than the last step of a TCP handshake takes on a local network.
constexpr int kHandshakeMs = 5;

bool readable_within(int socket, int ms) {
    pollfd entry{.fd = socket, .events = POLLIN, .revents = 0};
    return ::poll(&entry, 1, ms) > 0;
}

}  // namespace

Listener::Listener(asio::io_context& context, Options options, Callbacks callbacks)
    : options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      acceptor_(context),
      timer_(context) {}

Status Listener::open() {
    error_code code;
    asio::ip::tcp::resolver resolver(acceptor_.get_executor());
    const auto resolved = resolver.resolve(options_.host, "", code);
    if (code) {
        return Error{ErrorCode::kBadInput, fmt::format("cannot find an address of host '{}': {}",
                                                       options_.host, code.message())};
    }
    std::vector<asio::ip::tcp::endpoint> endpoints;
    for (const auto& entry : resolved)
        endpoints.emplace_back(entry.endpoint().address(), options_.port);
    // Prefer IPv4, like the default host, because clients of `localhost` may dial 127.0.0.1.
    std::stable_partition(endpoints.begin(), endpoints.end(),
                          [](const auto& endpoint) { return endpoint.address().is_v4(); });
    Status status;
    for (const auto& endpoint : endpoints) {
        status = bind_to(endpoint);
        // If the port is in use, trying another address would let clients reach the wrong server.
        if (status.ok() || status.error().code != ErrorCode::kBadInput) break;
    }
    return status;
}

Error Listener::socket_error(std::string_view step, const error_code& code) const {
    return {is_unusable_address(code) ? ErrorCode::kBadInput : ErrorCode::kIo,
            fmt::format("cannot {} {}:{}: {}", step, options_.host, options_.port, code.message())};
}

Status Listener::bind_to(const asio::ip::tcp::endpoint& endpoint) {
    error_code code;
    acceptor_.close(code);  // it may be open from the previous address
    acceptor_.open(endpoint.protocol(), code);
    if (code) return socket_error("open a socket for", code);
    acceptor_.set_option(asio::socket_base::reuse_address(true), code);
    if (code) return socket_error("prepare", code);
    acceptor_.bind(endpoint, code);
    if (code) return socket_error("bind", code);
    port_ = acceptor_.local_endpoint(code).port();
    if (code) return socket_error("get the port of", code);
    return {};
}

Status Listener::start() {
    error_code code;
    acceptor_.listen(options_.backlog, code);
    if (code) return socket_error("listen on", code);
    accept_next();
    return {};
}

void Listener::stop() {
    stopped_ = true;
    error_code ignored;
    // Serve the clients whose connect() has already succeeded.
    acceptor_.non_blocking(true, ignored);
    // If new connections keep arriving, waiting for the last one might never end.
    const int wait_ms = drop_new_connections(acceptor_.native_handle()) ? kHandshakeMs : 0;
    while (readable_within(acceptor_.native_handle(), wait_ms)) {
        auto* chosen = callbacks_.choose();
        if (chosen == nullptr) break;
        error_code code;
        auto socket = acceptor_.accept(*chosen, code);
        if (code) break;
        callbacks_.accepted(std::move(socket), chosen);
    }
    acceptor_.close(ignored);
    timer_.cancel();
}

void Listener::pause() {
    timer_.expires_after(options_.retry);
    timer_.async_wait([this](const error_code& code) {
        if (!code && !stopped_) accept_next();
    });
}

void Listener::accept_next() {
    auto* chosen = callbacks_.choose();
    if (chosen == nullptr) return pause();
    acceptor_.async_accept(
        *chosen, [this, chosen](const error_code& code, asio::ip::tcp::socket socket) {
            if (!code) callbacks_.accepted(std::move(socket), chosen);
            if (stopped_ || code == asio::error::operation_aborted) return;
            if (!code) return accept_next();
            // If the process is out of descriptors or memory, the connection stays in the backlog.
            // After other errors, such as an abort by the client, it is already gone.
            static auto& failures = counter("qdrantd_net_accept_failures_total",
                                            "Connections that could not be accepted");
            failures.add();
            log_warn("net", "accept_failed", "reason=\"{}\"", code.message());
            pause();
        });
}

}  // namespace qdrantd::net
