// SPDX-License-Identifier: Apache-2.0
// Accepts TCP connections on one address and hands each socket to its owner, bound to the
// io_context the owner chose for it. A lack of descriptors or of room pauses accepting; it never
// spins and never ends it.
// Thread safety: open() before the io_context runs; the rest on the io_context's thread.
// Ownership: borrows the io_context. The callbacks must stay valid until stop() has run.
// Errors: open() and start() give kBadInput when the host has no address that this machine can
// listen on, kIo when the port cannot be had; both with the host and the system's reason.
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
        /// An address or a name, of which the first address is taken that this machine has.
        std::string host = "0.0.0.0";
        std::uint16_t port = 0;  // 0: any free one
        int backlog = 4096;
        /// Pause when no connection can be taken.
        std::chrono::milliseconds retry{20};
    };
    struct Callbacks {
        /// Where the next connection shall live; null while there is no room for one.
        std::function<boost::asio::io_context*()> choose;
        /// Called on the listener's thread; the socket belongs to the chosen io_context.
        std::function<void(boost::asio::ip::tcp::socket, boost::asio::io_context*)> accepted;
    };

    Listener(boost::asio::io_context& context, Options options, Callbacks callbacks);

    /// Takes the port; nobody can connect yet. May block while a name is looked up.
    Status open();
    /// The port in use. REQUIRES: opened.
    [[nodiscard]] std::uint16_t port() const { return port_; }
    /// Listens and begins to accept. REQUIRES: opened.
    Status start();
    /// Takes the connections that wait and closes the socket; one more may follow that was being
    /// taken.
    void stop();

  private:
    Status bind_to(const boost::asio::ip::tcp::endpoint& endpoint);
    [[nodiscard]] Error refused(std::string_view step, const boost::system::error_code& code) const;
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
