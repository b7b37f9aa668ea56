// SPDX-License-Identifier: Apache-2.0
// Accepts TCP connections on one address and passes each socket to the owner, bound to the
// io_context that the owner chose. Accepting pauses, without spinning, while the process is out of
// file descriptors or the owner is at capacity.
// Thread safety: call open() before the io_context runs, and the other methods on its thread.
// Ownership: borrows the io_context. The callbacks must stay valid until stop() has run.
// Errors: open() and start() return kBadInput if the host has no local address, and kIo if the port
// cannot be bound. Both name the host and the system error.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <qdrantd/base/result.hpp>

namespace qdrantd::net {

class Listener {
  public:
    struct Options {
        /// An IP address or a host name. The first local address of a name is used.
        std::string host = "0.0.0.0";
        std::uint16_t port = 0;  // 0 picks a free port
        int backlog = 4096;
        /// How long accepting pauses when no connection can be accepted.
        std::chrono::milliseconds retry{20};
    };
    struct Callbacks {
        /// Returns the io_context for the next connection, or null while the owner is at capacity.
        std::function<boost::asio::io_context*()> choose;
        /// Called on the listener's thread; the socket belongs to the chosen io_context.
        std::function<void(boost::asio::ip::tcp::socket, boost::asio::io_context*)> accepted;
    };

    Listener(boost::asio::io_context& context, Options options, Callbacks callbacks);

    /// Binds the port without listening. May block on a DNS lookup.
    Status open();
    /// The port in use. REQUIRES: opened.
    [[nodiscard]] std::uint16_t port() const { return port_; }
    /// Listens and begins to accept. REQUIRES: opened.
    Status start();
    /// Accepts the connections in the backlog and closes the socket. One accept that was already in
    /// flight may still complete afterwards.
    void stop();

  private:
    Status bind_to(const boost::asio::ip::tcp::endpoint& endpoint);
    [[nodiscard]] Error socket_error(std::string_view step,
                                     const boost::system::error_code& code) const;
    void accept_next();
    void pause();

    const Options options_;
    const Callbacks callbacks_;
    boost::asio::ip::tcp::acceptor acceptor_;
    boost::asio::steady_timer timer_;
    std::uint16_t port_ = 0;
    bool stopped_ = false;
};

}  // namespace qdrantd::net
