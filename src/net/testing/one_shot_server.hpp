// SPDX-License-Identifier: Apache-2.0
// A test server that responds to one request with fixed bytes.
#pragma once

#include <string>
#include <thread>

#include <fmt/format.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>

namespace qdrantd::net {

class OneShotServer {
  public:
    explicit OneShotServer(std::string response)
        : acceptor_(context_, tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0)),
          thread_([this, response = std::move(response)] {
              boost::system::error_code code;
              tcp::socket socket(context_);
              acceptor_.accept(socket, code);
              if (code) return;
              boost::asio::read_until(socket, boost::asio::dynamic_buffer(request_), "\r\n\r\n",
                                      code);
              boost::asio::write(socket, boost::asio::buffer(response), code);
          }) {}
    ~OneShotServer() { thread_.join(); }
    OneShotServer(const OneShotServer&) = delete;
    OneShotServer& operator=(const OneShotServer&) = delete;

    [[nodiscard]] std::string url() const {
        return fmt::format("http://127.0.0.1:{}/a.snapshot", acceptor_.local_endpoint().port());
    }
    std::string request() {
        thread_.join();
        thread_ = std::thread([] {});
        return request_;
    }

  private:
    using tcp = boost::asio::ip::tcp;

    boost::asio::io_context context_;
    tcp::acceptor acceptor_;
    std::string request_;
    std::thread thread_;
};

}  // namespace qdrantd::net
