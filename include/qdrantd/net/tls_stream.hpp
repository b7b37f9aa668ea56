// SPDX-License-Identifier: Apache-2.0
// The server's side of TLS over a connected socket of Asio. It works on the socket itself and not
// on Asio's own stream, which keeps 70 KiB of buffers for each connection: this one keeps none
// while it is idle. How to use: handshake(), then read_some() and write_some() one after the other;
// close the socket to end whatever waits. Thread safety: none; the thread of the socket. Ownership:
// borrows the socket, which lives longer. Errors: 0 bytes once the connection has ended or failed.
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
    /// `context`: of Certificates::http_context().
    TlsStream(boost::asio::ip::tcp::socket& socket, ssl_ctx_st& context);

    /// Until the client has sent something, or is gone.
    boost::asio::awaitable<void> begun();
    /// kBadRequest for a client that speaks plain HTTP; kCancelled with the reason otherwise.
    boost::asio::awaitable<Status> handshake();
    boost::asio::awaitable<std::size_t> read_some(char* into, std::size_t most);
    /// Sends from the beginning of `first` and `second`, joined.
    boost::asio::awaitable<std::size_t> write_some(std::string_view first, std::string_view second);

    /// Whether a part of something was received that read_some() waits for the rest of.
    [[nodiscard]] bool has_partial_record() const;
    /// Tells the client that nothing more is sent, if that can be done at once.
    void send_close_notify();

  private:
    struct Free {
        void operator()(ssl_st* ssl) const;
    };

    /// Whether the step that gave `result` is to be made once more: when the socket is ready for
    /// it.
    boost::asio::awaitable<bool> again(int result);
    /// Lets other connections of the thread have their turn.
    boost::asio::awaitable<void> yield_to_others();

    boost::asio::ip::tcp::socket& socket_;
    std::unique_ptr<ssl_st, Free> ssl_;
    unsigned steps_ = 0;  // since the last wait
    bool failed_ = false;
};

}  // namespace qdrantd::net
