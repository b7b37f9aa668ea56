// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/api/grpc/server.hpp>

#include <future>
#include <optional>

#include <absl/synchronization/mutex.h>
#include <grpc/grpc.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/base/resource_gauges.hpp>
#include <qdrantd/net/grpc/port.hpp>

#include "api/grpc/server/authentication.hpp"
#include "api/grpc/server/method_registry.hpp"
#include "api/grpc/server/request_memory.hpp"
#include "api/grpc/server/request_record.hpp"
#include "api/grpc/server/status_codes.hpp"
#include "api/grpc/server/streams.hpp"
#include "api/grpc/server/unary_call.hpp"

namespace qdrantd::grpc_api {

namespace {

/// Authenticates every call and dispatches it by its path.
class AllMethods final : public grpc::CallbackGenericService {
  public:
    AllMethods(const ServerState& state, OpenStreams& streams, ReadinessMonitor& readiness)
        : state_(state), streams_(streams), readiness_(readiness) {}

    grpc::ServerGenericBidiReactor* CreateReactor(
        grpc::GenericCallbackServerContext* context) override {
        const auto& path = context->method();
        auto caller = authenticate_call(state_.options, path, *context);
        if (!caller.ok()) {
            const auto status = to_status(caller.error());
            RequestRecord record{
                find_method(path),      access::unrestricted_caller(), {}, context->peer(),
                caller.error().message, status.error_code(),           {}};
            if (state_.options.audit) add_origin(*context, record);
            record_request(state_.options, record);
            return make_rejected_call(status);
        }
        if (const auto* method = state_.methods.find(path)) {
            return make_unary_call(state_, *method, *std::move(caller), *context);
        }
        if (auto* stream = make_stream(path, streams_, readiness_)) return stream;
        return make_rejected_call({grpc::StatusCode::UNIMPLEMENTED, "unknown method " + path});
    }

  private:
    const ServerState& state_;
    OpenStreams& streams_;
    ReadinessMonitor& readiness_;
};

void apply_limits(const Options& options, grpc::ServerBuilder& builder) {
    constexpr int kAnySize = -1;
    constexpr int kHandshakeMs = 10'000;
    constexpr std::uint32_t kEncodings = (1U << GRPC_COMPRESS_NONE) | (1U << GRPC_COMPRESS_GZIP);
    builder.SetMaxReceiveMessageSize(static_cast<int>(
        std::min<std::size_t>(options.max_request_bytes, std::numeric_limits<int>::max())));
    builder.SetMaxSendMessageSize(kAnySize);
    // gRPC buffers a whole message before the request budget can be charged. Beyond this quota it
    // closes idle connections and then cancels calls with RESOURCE_EXHAUSTED.
    grpc::ResourceQuota quota("qdrantd-api");
    builder.SetResourceQuota(quota.Resize(receive_quota(options)));
    builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, options.max_streams);
    // A JWT that lists many collections is long. REST has the same limit on headers.
    builder.AddChannelArgument(GRPC_ARG_MAX_METADATA_SIZE, 32 * 1024);
    // Clients reconnect automatically.
    builder.AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, 300'000);
    // This covers the time from the first byte to the first frame, including the TLS handshake.
    builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeMs);
    // inflate_message() decompresses instead, because it enforces the size limit.
    builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
    builder.AddChannelArgument(GRPC_COMPRESSION_CHANNEL_ENABLED_ALGORITHMS_BITSET,
                               static_cast<int>(kEncodings));
    // Channelz is unused, and would add overhead to every call.
    builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
    builder.AddChannelArgument(GRPC_ARG_MAX_CHANNEL_TRACE_EVENT_MEMORY_PER_NODE, 0);
    // Clients send keepalive pings to hold connections open through firewalls, even without calls.
    // A strike limit of zero accepts pings at any rate.
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);
    builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
}

/// Lets running calls finish. gRPC would then wait 20 s for each idle client that does not
/// acknowledge the GOAWAY, so the connections are closed once no call has run for a second.
void drain(grpc::Server& server, std::chrono::milliseconds timeout,
           const std::atomic<std::size_t>& active_calls) {
    constexpr auto kIdleGrace = std::chrono::seconds(1);
    constexpr auto kPollInterval = std::chrono::milliseconds(50);
    auto* const core = server.c_server();
    auto shutdown = std::async(std::launch::async, [&server, timeout] {
        server.Shutdown(std::chrono::system_clock::now() + timeout);
    });
    auto idle_deadline = Deadline::after(kIdleGrace);
    while (shutdown.wait_for(kPollInterval) != std::future_status::ready) {
        if (active_calls.load() > 0) idle_deadline = Deadline::after(kIdleGrace);
        if (!idle_deadline.passed()) continue;
        grpc_server_cancel_all_calls(core);
        break;
    }
    shutdown.get();
}

}  // namespace

struct Server::Impl {
    Impl(Options server_options, cluster::PointService& points, cluster::QueryService& queries,
         cluster::CollectionService& collections, cluster::SnapshotService& snapshots,
         cluster::ClusterService& cluster)
        : options(std::move(server_options)),
          response_budget(options.response_budget),
          services{points, queries, collections, snapshots, options, response_budget},
          methods(services),
          decoders({.name = "grpc-decode",
                    .concurrency = options.decode_threads,
                    .queue_capacity = 256}),
          state{options,  methods,     points, ByteBudget::make(options.max_decoded_bytes),
                decoders, active_calls},
          readiness(std::make_shared<ReadinessMonitor>(cluster)),
          service(state, streams, *readiness),
          port({.host = options.host,
                .port = options.port,
                .certificates = options.certificates,
                .name = "grpc-accept"}) {
        add_collection_methods(methods);
        add_collection_cluster_methods(methods);
        add_field_index_methods(methods);
        add_point_read_methods(methods);
        add_point_update_methods(methods);
        add_query_methods(methods);
        add_search_methods(methods);
        add_service_methods(methods);
        add_snapshot_methods(methods);
    }

    const Options options;
    const ResponseBudget response_budget;
    const Services services;
    MethodRegistry methods;
    TaskQueue decoders;
    std::atomic<std::size_t> active_calls{0};
    const ServerState state;
    const QueueGauge queue{"grpc_decode", decoders};
    const MemoryGauge bytes{"grpc_requests", [decoded = state.decoded] { return decoded->used(); }};
    OpenStreams streams;
    const std::shared_ptr<ReadinessMonitor> readiness;
    AllMethods service;
    net::GrpcPort port;
    std::unique_ptr<grpc::Server> server;
};

Server::Server(Options options, cluster::PointService& points, cluster::QueryService& queries,
               cluster::CollectionService& collections, cluster::SnapshotService& snapshots,
               cluster::ClusterService& cluster)
    : impl_(std::make_unique<Impl>(std::move(options), points, queries, collections, snapshots,
                                   cluster)) {}

Server::~Server() { stop(); }

Status Server::start() {
    auto& impl = *impl_;
    QD_TRY(impl.port.open());
    // Debian's Abseil runs deadlock detection on every lock, which costs 10 % of a small call.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    grpc::ServerBuilder builder;
    apply_limits(impl.options, builder);
    impl.port.attach(builder);
    builder.RegisterCallbackGenericService(&impl.service);
    impl.server = builder.BuildAndStart();
    if (!impl.server) return Error{ErrorCode::kInternal, "failed to start the gRPC server"};
    return impl.port.start();
}

std::uint16_t Server::port() const { return impl_->port.port(); }

void Server::stop() {
    auto& impl = *impl_;
    if (!impl.server) return;
    impl.port.stop();
    impl.streams.end();
    impl.readiness->stop();
    drain(*impl.server, impl.options.drain_timeout, impl.active_calls);
    impl.server->Wait();
    impl.server.reset();
    impl.decoders.stop();
}

}  // namespace qdrantd::grpc_api
