// SPDX-License-Identifier: Apache-2.0
// Builds gRPC's credentials and channel arguments from the peer options.
#pragma once

#include <memory>

#include <grpcpp/client_context.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/server_builder.h>
#include <grpcpp/support/channel_arguments.h>

#include <qdrantd/p2p/channels.hpp>
#include <qdrantd/p2p/peer_uri.hpp>
#include <qdrantd/p2p/server.hpp>

namespace qdrantd::p2p {

/// If certificates are configured, every connection uses TLS regardless of the URI's scheme, so a
/// cluster can enable TLS without changing its addresses. Without certificates an `https` URI
/// fails, so that the API key is never sent in plaintext by mistake.
std::shared_ptr<grpc::Channel> make_channel(const PeerUri& uri, const DialOptions& options);
/// Adds the API key, if there is one, to the metadata of a call that has not started yet.
void add_api_key(const std::string& api_key, grpc::ClientContext& context);
void apply_limits(const ServerOptions& options, grpc::ServerBuilder& builder);

}  // namespace qdrantd::p2p
