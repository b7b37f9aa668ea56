// SPDX-License-Identifier: Apache-2.0
#include "p2p/credentials.hpp"

#include <grpcpp/create_channel.h>

namespace qdrantd::p2p {

namespace {

int milliseconds(Duration time) {
    const auto count = std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
    return static_cast<int>(std::clamp<std::int64_t>(count, 1, INT32_MAX));
}

int limit(std::size_t bytes) { return static_cast<int>(std::min<std::size_t>(bytes, INT32_MAX)); }

std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const PeerUri& uri,
                                                              const DialOptions& options) {
    if (!options.certificates)
        return uri.tls ? grpc::SslCredentials({}) : grpc::InsecureChannelCredentials();
    // Each new channel presents the current certificate.
    const auto texts = options.certificates->texts();
    return grpc::SslCredentials({texts->ca_certificates, texts->key, texts->certificate});
}

}  // namespace

std::shared_ptr<grpc::Channel> make_channel(const PeerUri& uri, const DialOptions& options) {
    grpc::ChannelArguments arguments;
    arguments.SetMaxReceiveMessageSize(limit(options.message_bytes));
    // The size of outgoing messages is limited before they reach gRPC.
    arguments.SetMaxSendMessageSize(-1);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, milliseconds(options.keepalive_time));
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, milliseconds(options.keepalive_timeout));
    arguments.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
    arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    // gRPC uses the minimum reconnect backoff as its connect timeout.
    arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, milliseconds(options.connection_timeout));
    arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
    arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 1000);
    // Resolve the name of a peer that moved promptly, instead of after gRPC's default 30 seconds.
    arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, 1000);
    // A new channel must not inherit the connection or the backoff of its predecessor.
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    // Peers connect directly and ignore proxies that are set in the environment.
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
    return grpc::CreateCustomChannel(uri.target(), channel_credentials(uri, options), arguments);
}

void add_api_key(const std::string& api_key, grpc::ClientContext& context) {
    if (!api_key.empty()) context.AddMetadata("api-key", api_key);
}

void apply_limits(const ServerOptions& options, grpc::ServerBuilder& builder) {
    builder.SetMaxReceiveMessageSize(limit(options.message_bytes));
    builder.SetMaxSendMessageSize(-1);
    builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, options.calls_per_connection);
    builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, milliseconds(options.keepalive_time));
    builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS,
                               milliseconds(options.keepalive_timeout));
    builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    // Peers send keepalive pings every few seconds, even without calls.
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 500);
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);
}

}  // namespace qdrantd::p2p
