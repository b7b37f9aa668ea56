// SPDX-License-Identifier: Apache-2.0
// The listening port of a gRPC server. gRPC interprets 0.0.0.0 as all addresses, including IPv6.
// This class binds exactly the configured address, as the REST server does, and passes each
// accepted connection to gRPC.
// How to use: call open(), attach() to the builder, start() once the server is built, and stop()
// before the server's Shutdown().
// Thread safety: none; connections are accepted on a dedicated thread.
// Ownership: the port must outlive the server, which uses its credentials.
// Errors: open() and start() return those of net::Listener.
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
    std::uint16_t port = 0;                            // 0 picks a free port
    std::shared_ptr<const Certificates> certificates;  // null disables TLS
    bool require_client_certificate = false;           // it must be signed by a trusted CA
    std::string name = "grpc";                         // the name of the accepting thread
};

class GrpcPort {
  public:
    explicit GrpcPort(GrpcPortOptions options);
    /// Calls stop().
    ~GrpcPort();
    GrpcPort(const GrpcPort&) = delete;
    GrpcPort& operator=(const GrpcPort&) = delete;

    /// Binds the port without listening.
    Status open();
    /// REQUIRES: the server has not been built yet.
    void attach(grpc::ServerBuilder& builder);
    /// REQUIRES: attached, and the server is built.
    Status start();
    /// Stops accepting connections. Idempotent.
    void stop();
    /// The port in use. REQUIRES: opened.
    [[nodiscard]] std::uint16_t port() const { return listener_.port(); }

  private:
    void pass_to_grpc(boost::asio::ip::tcp::socket socket);

    const GrpcPortOptions options_;
    const std::shared_ptr<grpc::ServerCredentials> credentials_;
    std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
    boost::asio::io_context context_{1};
    Listener listener_;
    std::thread thread_;
};

}  // namespace qdrantd::net
