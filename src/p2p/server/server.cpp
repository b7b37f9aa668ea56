// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/p2p/server.hpp>

#include <mutex>

#include <fmt/core.h>
#include <grpcpp/server.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/net/grpc/port.hpp>

#include "internal/peers.grpc.pb.h"
#include "p2p/client/peer_client.hpp"
#include "p2p/credentials.hpp"
#include "p2p/raft_codec.hpp"
#include "p2p/server/call_service.hpp"
#include "p2p/server/inbound_context.hpp"
#include "p2p/server/unary_call.hpp"
#include "p2p/status_map.hpp"

namespace qdrantd::p2p {

namespace {

/// The Raft messages of one sender. gRPC may read and write concurrently, so shared state is
/// locked.
class IncomingStream final
    : public grpc::ServerBidiReactor<internal::Frame, internal::HelloResponse> {
  public:
    IncomingStream(InboundContext& incoming, grpc::CallbackServerContext* context)
        : incoming_(incoming), context_(context), snapshots_(incoming.options.snapshot_bytes) {
        // Authenticate before reading, so that an unknown client cannot make us allocate memory.
        if (auto authenticated = check_key(incoming_, *context_); !authenticated.ok()) {
            finish(std::move(authenticated));
            return;
        }
        StartRead(&frame_);
    }

    void OnReadDone(bool ok) override {
        if (!ok) {
            finish({});
            return;
        }
        if (auto status = on_frame(); !status.ok()) {
            log_warn("p2p", "raft_stream_rejected", "caller={} error={}", context_->peer(),
                     describe(status.error()));
            finish(std::move(status));
            return;
        }
        frame_.Clear();
        StartRead(&frame_);
    }
    void OnWriteDone(bool /*ok*/) override {
        std::optional<grpc::Status> end;
        {
            const std::lock_guard lock(mutex_);
            writing_ = false;
            end = std::exchange(end_, std::nullopt);
        }
        if (end) Finish(*end);
    }
    void OnDone() override {
        if (sender_ != PeerId()) incoming_.streams.remove(sender_, context_);
        delete this;
    }

  private:
    Status on_frame() {
        QD_TRY(check_recipient(incoming_, frame_.address()));
        const PeerId sender(frame_.address().from());
        if (sender_ == PeerId()) return greet(sender);
        if (sender != sender_) return bad_input_error("the sender changed within a stream");
        if (frame_.has_hello())
            return bad_input_error("received a second hello on the same stream");
        for (auto& message : *frame_.mutable_messages()) {
            QD_ASSIGN(auto decoded, decode(std::move(message), sender_, incoming_.options.self));
            QD_TRY(check_membership(decoded));
            deliver(std::move(decoded));
        }
        if (frame_.has_part()) {
            QD_ASSIGN(auto assembled, snapshots_.add(std::move(*frame_.mutable_part()), sender_,
                                                     incoming_.options.self));
            if (assembled) QD_TRY(check_membership(*assembled));
            if (assembled) deliver(std::move(*assembled));
        }
        return {};
    }

    /// From a removed peer, only leader messages are accepted: it may have been readmitted since,
    /// and only the leader can tell us so. Raft's terms exclude a former leader.
    Status check_membership(const raft::Message& message) {
        if (incoming_.handler.membership_status(sender_) != MembershipStatus::kRemoved) return {};
        using raft::MessageKind;
        const bool from_leader = message.kind == MessageKind::kAppend ||
                                 message.kind == MessageKind::kHeartbeat ||
                                 (message.kind == MessageKind::kSnapshot && message.snapshot);
        if (!from_leader) return caller_removed_error(sender_);
        if (!uri_.empty()) incoming_.handler.on_unknown_peer(sender_, std::exchange(uri_, {}));
        return {};
    }

    Status greet(PeerId sender) {
        if (!frame_.has_hello()) return bad_input_error("the first frame carries no hello");
        QD_TRY(check_protocol(frame_.hello().protocol()));
        const auto membership = incoming_.handler.membership_status(sender);
        if (membership != MembershipStatus::kMember) {
            QD_ASSIGN(const auto uri, PeerUri::parse(frame_.hello().uri()));
            uri_ = uri.text();
        }
        if (membership == MembershipStatus::kUnknown)
            incoming_.handler.on_unknown_peer(sender, std::exchange(uri_, {}));
        if (membership == MembershipStatus::kMember) {
            if (const auto uri = sender_uri(); uri.ok())
                incoming_.handler.on_member_connected(sender, uri->text());
        }
        sender_ = sender;
        incoming_.streams.add(sender, context_);
        hello_response_.set_protocol(kProtocolVersion);
        {
            const std::lock_guard lock(mutex_);
            writing_ = true;
        }
        StartWrite(&hello_response_);
        return {};
    }

    /// The URI in the hello. An inferred host may be outdated, so the caller's host replaces it.
    [[nodiscard]] Result<PeerUri> sender_uri() const {
        QD_ASSIGN(auto uri, PeerUri::parse(frame_.hello().uri()));
        if (frame_.hello().is_inferred()) {
            QD_ASSIGN(uri.host, caller_host(context_->peer()));
        }
        return uri;
    }

    void deliver(raft::Message message) {
        static auto& lost =
            counter("qdrantd_p2p_messages_lost_total",
                    "Raft messages from other peers dropped because the inbox was full.");
        if (!incoming_.handler.receive(std::move(message))) lost.add();
    }

    /// If a write is in flight, the status is sent after it.
    void finish(Status status) {
        auto end = status.ok() ? grpc::Status::OK : to_grpc(status.error());
        {
            const std::lock_guard lock(mutex_);
            if (writing_) {
                end_ = std::move(end);
                return;
            }
        }
        Finish(end);
    }

    InboundContext& incoming_;
    grpc::CallbackServerContext* const context_;
    internal::Frame frame_;
    internal::HelloResponse hello_response_;
    SnapshotAssembler snapshots_;
    PeerId sender_;
    std::string uri_;  // the URI of a removed sender, held until it acts as the leader
    std::mutex mutex_;
    bool writing_ = false;
    std::optional<grpc::Status> end_;
};

class PeersService final : public internal::Peers::CallbackService {
  public:
    explicit PeersService(InboundContext& incoming) : incoming_(incoming) {
        // The numbers are the positions of the methods in peers.proto.
        serve(1, &PeersService::join);
        serve(2, &PeersService::announce);
        serve(3, &PeersService::report);
        serve(4, &PeersService::wait_applied);
    }

    grpc::ServerBidiReactor<internal::Frame, internal::HelloResponse>* Messages(
        grpc::CallbackServerContext* context) override {
        return new IncomingStream(incoming_, context);
    }

  private:
    template <typename Request, typename Response>
    void serve(int index,
               void (PeersService::*method)(UnaryCall<Request, Response>&, const Request&)) {
        const auto begin = [this, method](grpc::CallbackServerContext* context) {
            return new UnaryCall<Request, Response>(
                incoming_, *context, [this, method](auto& call, const Request& request) {
                    (this->*method)(call, request);
                });
        };
        MarkMethodStreamed(index,
                           new grpc::internal::CallbackBidiHandler<Request, Response>(begin));
    }

    void join(UnaryCall<internal::JoinRequest, internal::JoinResponse>& call,
              const internal::JoinRequest& request) {
        auto joiner = joiner_of(call.context(), request);
        if (!joiner.ok()) return call.reject(joiner.error());
        auto reply = call.reply<consensus::JoinResult>(
            [joiner = *joiner](internal::JoinResponse& response, consensus::JoinResult& result) {
                result.uris.try_emplace(joiner.peer, joiner.uri);
                response.set_cluster(result.cluster_id);
                response.set_founder(result.founder.value);
                for (auto& [peer, uri] : result.uris) {
                    auto& entry = *response.add_peers();
                    entry.set_peer(peer.value);
                    entry.set_uri(uri);
                }
            });
        incoming_.handler.admit(*joiner, deadline_of(call.context()), std::move(reply));
    }

    void announce(UnaryCall<internal::AnnounceRequest, internal::AnnounceResponse>& call,
                  const internal::AnnounceRequest& request) {
        if (auto status = check_address(incoming_, request.address()); !status.ok())
            return call.reject(status.error());
        const PeerId sender(request.address().from());
        if (incoming_.handler.membership_status(sender) != MembershipStatus::kMember) {
            return call.reject(precondition_failed_error(
                fmt::format("peer {} is not in the address book", sender.value)));
        }
        const auto uri = PeerUri::parse(request.uri());
        if (!uri.ok()) return call.reject(uri.error());
        incoming_.handler.announce(sender, uri->text(), deadline_of(call.context()),
                                   call.reply<bool>([](auto&, bool) {}));
    }

    void report(UnaryCall<internal::ReportRequest, internal::ReportResponse>& call,
                const internal::ReportRequest& request) {
        if (auto status = check_address(incoming_, request.address()); !status.ok())
            return call.reject(status.error());
        incoming_.handler.report(
            deadline_of(call.context()),
            call.reply<consensus::PeerReport>(
                [](internal::ReportResponse& response, const consensus::PeerReport& report) {
                    response.set_peer(report.id.value);
                    response.set_version(report.version);
                    response.set_term(report.term);
                    response.set_commit(report.commit);
                    response.set_applied(report.applied);
                    response.set_role(report.role);
                    response.set_is_voter(report.is_voter);
                    response.set_thread_state(report.thread_state);
                    response.set_thread_error(report.thread_error);
                    response.set_last_update_unix_ms(report.last_update_unix_ms);
                    response.set_state_hash(report.state_hash);
                    response.set_feature_version(report.feature_version);
                }));
    }

    void wait_applied(UnaryCall<internal::WaitAppliedRequest, internal::WaitAppliedResponse>& call,
                      const internal::WaitAppliedRequest& request) {
        if (auto status = check_address(incoming_, request.address()); !status.ok())
            return call.reject(status.error());
        incoming_.handler.wait_applied(
            request.index(), deadline_of(call.context()),
            call.reply<std::uint64_t>(
                [](internal::WaitAppliedResponse& response, std::uint64_t applied) {
                    response.set_applied(applied);
                }));
    }

    Deadline deadline_of(const grpc::CallbackServerContext& context) const {
        const auto raw = context.raw_deadline();
        const auto left = gpr_time_sub(raw, gpr_now(raw.clock_type));
        // Without a deadline, the remaining time would overflow a count of nanoseconds.
        if (left.tv_sec > std::chrono::seconds(std::chrono::hours(24)).count()) {
            return Deadline::after(incoming_.options.call_timeout);
        }
        const auto remaining = std::chrono::seconds(std::max<std::int64_t>(left.tv_sec, 0)) +
                               std::chrono::nanoseconds(left.tv_nsec);
        return Deadline::after(std::min<Duration>(remaining, incoming_.options.call_timeout));
    }

    static Result<consensus::JoinRequest> joiner_of(const grpc::CallbackServerContext& context,
                                                    const internal::JoinRequest& request) {
        QD_TRY(check_protocol(request.protocol()));
        if (request.peer() == 0) return bad_input_error("a joining peer needs an id above 0");
        if (!request.uri().empty()) {
            QD_ASSIGN(const auto uri, PeerUri::parse(request.uri()));
            return consensus::JoinRequest{PeerId(request.peer()), uri.text(), false,
                                          request.feature_version()};
        }
        if (request.port() == 0 || request.port() > UINT16_MAX) {
            return bad_input_error("URI or port should be supplied");
        }
        QD_ASSIGN(const auto host, caller_host(context.peer()));
        const PeerUri uri{request.tls(), host, static_cast<std::uint16_t>(request.port())};
        return consensus::JoinRequest{PeerId(request.peer()), uri.text(), false,
                                      request.feature_version()};
    }

    InboundContext& incoming_;
};

class GrpcServer final : public Server {
  public:
    GrpcServer(ServerOptions options, PeerHandler& handler, cluster::PeerCallHandler* calls)
        : incoming_{std::move(options), handler, calls, {}, {}},
          service_(incoming_),
          calls_(make_call_service(incoming_)),
          port_({.host = incoming_.options.host,
                 .port = incoming_.options.port,
                 .certificates = incoming_.options.certificates,
                 .require_client_certificate = true,
                 .name = "p2p-accept"}) {}
    ~GrpcServer() override { GrpcServer::stop(); }

    Status listen() {
        QD_TRY(port_.open());
        grpc::ServerBuilder builder;
        apply_limits(incoming_.options, builder);
        port_.attach(builder);
        builder.RegisterService(&service_);
        builder.RegisterService(calls_.get());
        server_ = builder.BuildAndStart();
        if (!server_)
            return Error{ErrorCode::kInternal, "failed to create the gRPC server for peers"};
        return port_.start();
    }

    [[nodiscard]] std::uint16_t port() const override { return port_.port(); }

    void stop() override {
        const std::lock_guard once(stopping_);
        if (!server_) return;
        port_.stop();
        // Cancels all calls at once; each ends its reactor.
        server_->Shutdown(gpr_time_0(GPR_TIMESPAN));
        server_->Wait();
        server_.reset();
    }

  private:
    InboundContext incoming_;
    PeersService service_;
    const std::unique_ptr<grpc::Service> calls_;
    net::GrpcPort port_;
    std::mutex stopping_;
    std::unique_ptr<grpc::Server> server_;
};

}  // namespace

Result<std::unique_ptr<Server>> Server::start(ServerOptions options, PeerHandler& handler,
                                              cluster::PeerCallHandler* calls) {
    auto server = std::make_unique<GrpcServer>(std::move(options), handler, calls);
    QD_TRY(server->listen());
    return std::unique_ptr<Server>(std::move(server));
}

}  // namespace qdrantd::p2p
