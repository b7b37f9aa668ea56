// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/grpc/port.hpp>

#include <fcntl.h>
#include <pthread.h>

#include <grpc/support/log.h>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include <qdrantd/base/log.hpp>

#include "net/grpc/server_credentials.hpp"

namespace qdrantd::net {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

/// By default gRPC logs to stderr in its own format, with a line for every failed TLS handshake.
void forward_grpc_log(gpr_log_func_args* entry) {
    log_info("grpc", "grpc_library", "severity={} message={:?}",
             gpr_log_severity_string(entry->severity), std::string_view(entry->message));
}

}  // namespace

GrpcPort::GrpcPort(GrpcPortOptions options)
    : options_(std::move(options)),
      credentials_(
          make_server_credentials(options_.certificates, options_.require_client_certificate)),
      listener_(context_, {.host = options_.host, .port = options_.port},
                {.choose = [this] { return &context_; },
                 .accepted = [this](tcp::socket socket,
                                    asio::io_context*) { pass_to_grpc(std::move(socket)); }}) {
    gpr_set_log_function(forward_grpc_log);
}

GrpcPort::~GrpcPort() { stop(); }

Status GrpcPort::open() { return listener_.open(); }

void GrpcPort::attach(grpc::ServerBuilder& builder) {
    using Type = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
    acceptor_ = builder.experimental().AddExternalConnectionAcceptor(Type::FROM_FD, credentials_);
}

Status GrpcPort::start() {
    QD_TRY(listener_.start());
    thread_ = std::thread([this] {
        ::pthread_setname_np(::pthread_self(), options_.name.c_str());
        const auto work = asio::make_work_guard(context_);
        context_.run();
    });
    return {};
}

void GrpcPort::stop() {
    if (!thread_.joinable()) return;
    asio::post(context_, [this] {
        listener_.stop();
        // This runs after the completion of an accept that was in flight.
        asio::post(context_, [this] { context_.stop(); });
    });
    thread_.join();
}

void GrpcPort::pass_to_grpc(tcp::socket socket) {
    boost::system::error_code code;
    socket.set_option(tcp::no_delay(true), code);
    const int file = socket.release(code);
    if (code || ::fcntl(file, F_SETFL, O_NONBLOCK) != 0 || ::fcntl(file, F_SETFD, FD_CLOEXEC) != 0)
        return;
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
    connection.fd = file;
    acceptor_->HandleNewConnection(&connection);
}

}  // namespace qdrantd::net
