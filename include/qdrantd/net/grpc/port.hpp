// SPDX-License-Identifier: Apache-2.0
// The port of a server of gRPC. gRPC takes 0.0.0.0 for every address of the machine, IPv6 as well;
// this listens on what was asked for, as the REST door does, and hands each connection over.
// How to use: open(), attach() to the builder, start() once the server is built, stop() before its
// Shutdown().
// Thread safety: none; connections are taken on a thread of its own.
// Ownership: the server uses its credentials: the port lives longer.
// Errors: open() and start() give those of net::Listener.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <thread>

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>
#include <boost/asio/io_context.hpp>

#include <qdrantd/base/result.hpp>
#include <qdrantd/net/certificates.hpp>
#include <qdrantd/net/listener.hpp>

namespace qdrantd::net {

struct GrpcPortOptions {
    std::string host = "0.0.0.0";
    std::uint16_t port = 0;                            // 0: any free one
    std::shared_ptr<const Certificates> certificates;  // null: no TLS
    bool require_client_certificate = false;  // a certificate that one of the authorities signed
    std::string name = "grpc";       // of its thread
};

class GrpcPort {
  public:
    explicit GrpcPort(GrpcPortOptions options);
    /// Stops.
    ~GrpcPort();
    GrpcPort(const GrpcPort&) = delete;
    GrpcPort& operator=(const GrpcPort&) = delete;

    /// Takes the port; nobody can connect yet.
    Status open();
    /// REQUIRES: before the server is built.
    void attach(grpc::ServerBuilder& builder);
    /// REQUIRES: attached, and the server is built.
    Status start();
    /// Takes no more connections. May be called more than once.
    void stop();
    /// The port in use. REQUIRES: opened.
    [[nodiscard]] std::uint16_t port() const { return listener_.port(); }

  private:
    void hand_over(boost::asio::ip::tcp::socket socket);

    const GrpcPortOptions options_;
    const std::shared_ptr<grpc::ServerCredentials> credentials_;
    std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
    boost::asio::io_context context_{1};
    Listener listener_;
    std::thread thread_;
};

}  // namespace qdrantd::net
