// SPDX-License-Identifier: Apache-2.0
// The server side of TLS over a connected Asio socket. Asio's own TLS stream keeps 70 KiB of
// buffers per connection; this class uses the socket directly and keeps none while it is idle.
// How to use: call handshake(), then read_some() and write_some(), one call at a time. Close the
// socket to cancel a pending call.
// Thread safety: none; use it on the socket's thread.
// Ownership: borrows the socket, which must outlive the stream.
// Errors: reads and writes return 0 once the connection has closed or failed.
// REQUIRES: SIGPIPE is ignored.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <qdrantd/base/result.hpp>

struct ssl_ctx_st;
struct ssl_st;

namespace qdrantd::net {

class TlsStream {
  public:
    /// `context` comes from Certificates::http_context().
    TlsStream(boost::asio::ip::tcp::socket& socket, ssl_ctx_st& context);

    /// Waits until the client has sent data or has disconnected.
    boost::asio::awaitable<void> begun();
    /// Fails with kBadRequest if the client speaks plain HTTP, and otherwise with kCancelled.
    boost::asio::awaitable<Status> handshake();
    boost::asio::awaitable<std::size_t> read_some(char* buffer, std::size_t bytes_max);
    /// Sends a prefix of the concatenation of `first` and `second`.
    boost::asio::awaitable<std::size_t> write_some(std::string_view first, std::string_view second);

    /// Whether part of a TLS record has arrived, and read_some() is waiting for the rest.
    [[nodiscard]] bool has_partial_record() const;
    /// Sends a close_notify alert if that is possible without blocking.
    void send_close_notify();

  private:
    struct Free {
        void operator()(ssl_st* ssl) const;
    };

    /// If the OpenSSL call that returned `result` must be retried, waits until the socket is ready
    /// and returns true.
    boost::asio::awaitable<bool> wait_for_retry(int result);
    /// Lets the thread's other connections run.
    boost::asio::awaitable<void> yield_to_others();

    boost::asio::ip::tcp::socket& socket_;
    std::unique_ptr<ssl_st, Free> ssl_;
    unsigned steps_ = 0;  // since the last wait
    bool failed_ = false;
};

}  // namespace qdrantd::net
