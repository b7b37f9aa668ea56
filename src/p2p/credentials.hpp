// SPDX-License-Identifier: Apache-2.0
// The one place that turns what a peer shows into gRPC's credentials, and limits into arguments.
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

/// With certificates every connection has TLS, whatever the scheme of the address: a cluster that
/// turns it on keeps its addresses. Without them `https` fails: no key is sent in the open.
std::shared_ptr<grpc::Channel> make_channel(const PeerUri& uri, const DialOptions& options);
/// Sends the key with the call that is about to begin.
void add_api_key(const std::string& api_key, grpc::ClientContext& context);
void apply_limits(const ServerOptions& options, grpc::ServerBuilder& builder);

}  // namespace qdrantd::p2p
