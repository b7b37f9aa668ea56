// SPDX-License-Identifier: Apache-2.0
#include "p2p/client/peer_client.hpp"

#include <mutex>
#include <unordered_set>

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/client_callback.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/meta/feature_version.hpp>

#include "internal/peers.grpc.pb.h"
#include "p2p/credentials.hpp"
#include "p2p/raft_codec.hpp"
#include "p2p/status_map.hpp"

namespace qdrantd::p2p {

/// The contexts of calls in flight. A context is cancelled only while it is registered, and so
/// alive.
class CallRegistry {
  public:
    bool add(grpc::ClientContext* context) {
        const std::lock_guard lock(mutex_);
        if (closed_) return false;
        contexts_.insert(context);
        return true;
    }
    void remove(grpc::ClientContext* context) {
        const std::lock_guard lock(mutex_);
        contexts_.erase(context);
    }
    void cancel_all() {
        const std::lock_guard lock(mutex_);
        closed_ = true;
        for (auto* context : contexts_)
            context->TryCancel();
    }

  private:
    std::mutex mutex_;
    bool closed_ = false;
    std::unordered_set<grpc::ClientContext*> contexts_;
};

std::shared_ptr<CallRegistry> make_call_registry() { return std::make_shared<CallRegistry>(); }
void cancel_all(CallRegistry& registry) { registry.cancel_all(); }

namespace {

constexpr std::size_t kSnapshotPartBytes = 256U << 10;

void fill(const Route& route, internal::Address& out) {
    out.set_cluster(route.cluster_id);
    out.set_from(route.from.value);
    out.set_to(route.to.value);
}

/// gRPC calls the On... methods on its own threads. Everything else runs on the event loop, in
/// posting order. A gRPC hold, released at the end, lets the loop start operations at any time.
class GrpcStream final : public RaftMessageStream,
                         public grpc::ClientBidiReactor<internal::Frame, internal::HelloResponse>,
                         public std::enable_shared_from_this<GrpcStream> {
  public:
    GrpcStream(EventLoop& loop, const std::string& api_key, const Route& route,
               std::shared_ptr<RaftStreamOwner> owner, Gate::Pass pass)
        : loop_(loop), route_(route), owner_(std::move(owner)), pass_(std::move(pass)) {
        add_api_key(api_key, context_);
    }

    void start(internal::Peers::Stub& stub, const std::string& own_uri, bool uri_is_inferred) {
        self_ = shared_from_this();
        stub.async()->Messages(&context_, this);
        AddHold();
        fill(route_, *frame_.mutable_address());
        frame_.mutable_hello()->set_protocol(kProtocolVersion);
        frame_.mutable_hello()->set_uri(own_uri);
        frame_.mutable_hello()->set_is_inferred(uri_is_inferred);
        StartWrite(&frame_);
        StartRead(&hello_response_);
        StartCall();
    }

    void write(std::vector<raft::Message> messages) override {
        QD_ASSERT(accepted_ && !writing_);
        begin_frame();
        for (auto& message : messages)
            encode(std::move(message), *frame_.add_messages());
        begin_write();
    }
    void start_snapshot(raft::Message message) override { snapshot_.emplace(std::move(message)); }
    [[nodiscard]] bool has_snapshot() const override { return snapshot_.has_value(); }
    void write_snapshot_part() override {
        QD_ASSERT(accepted_ && !writing_ && snapshot_);
        begin_frame();
        snapshot_->next(kSnapshotPartBytes, *frame_.mutable_part());
        if (snapshot_->done()) snapshot_.reset();
        begin_write();
    }
    void cancel(Error reason) override {
        if (!reason_) reason_ = std::move(reason);
        context_.TryCancel();
    }

  private:
    void OnReadDone(bool ok) override {
        loop_.post([this, ok] { read_done(ok); });
    }
    void OnWriteDone(bool ok) override {
        loop_.post([this, ok] { write_done(ok); });
    }
    void OnDone(const grpc::Status& status) override {
        auto error = status.ok() ? Error{ErrorCode::kUnavailable, "the peer closed the stream"}
                                 : from_grpc(status);
        loop_.post([this, error = std::move(error)]() mutable { ended(std::move(error)); });
    }

    void begin_frame() {
        frame_.Clear();
        fill(route_, *frame_.mutable_address());
    }
    void begin_write() {
        writing_ = true;
        if (broken_) return;  // ended() is on its way
        StartWrite(&frame_);
    }
    void read_done(bool ok) {
        if (!ok) {
            broken_ = true;
            RemoveHold();
            return;
        }
        if (!accepted_) {
            accepted_ = true;
            if (!writing_) owner_->on_accepted();
        }
        StartRead(&hello_response_);
    }
    void write_done(bool ok) {
        writing_ = false;
        // A failed write is followed by the failed read, which ends the stream.
        if (!ok || broken_) return;
        if (!hello_written_) {
            hello_written_ = true;
            if (accepted_) owner_->on_accepted();
            return;
        }
        owner_->on_written();
    }
    void ended(Error error) {
        const auto keep_alive = std::move(self_);
        owner_->on_ended(reason_ ? std::move(*reason_) : std::move(error));
        owner_.reset();
    }

    EventLoop& loop_;
    const Route route_;
    std::shared_ptr<RaftStreamOwner> owner_;
    const Gate::Pass pass_;
    grpc::ClientContext context_;
    internal::Frame frame_;
    internal::HelloResponse hello_response_;
    std::optional<SnapshotSplitter> snapshot_;
    std::optional<Error> reason_;
    bool writing_ = true;  // the hello
    bool hello_written_ = false;
    bool accepted_ = false;
    bool broken_ = false;
    std::shared_ptr<GrpcStream> self_;  // keeps the stream alive for gRPC until it ends
};

template <typename Request, typename Response, typename Value>
struct Call {
    grpc::ClientContext context;
    Request request;
    Response response;
    Reply<Value> reply;
};

class GrpcClient final : public PeerClient {
  public:
    GrpcClient(const PeerUri& uri, const DialOptions& options, EventLoop& loop,
               std::shared_ptr<CallRegistry> registry)
        : loop_(loop),
          registry_(std::move(registry)),
          uri_is_inferred_(options.uri_is_inferred),
          api_key_(options.api_key),
          stub_(internal::Peers::NewStub(make_channel(uri, options))) {}

    std::shared_ptr<RaftMessageStream> open_stream(const Route& route, const std::string& own_uri,
                                                   std::shared_ptr<RaftStreamOwner> owner,
                                                   Gate::Pass pass) override {
        auto stream =
            std::make_shared<GrpcStream>(loop_, api_key_, route, std::move(owner), std::move(pass));
        stream->start(*stub_, own_uri, uri_is_inferred_);
        return stream;
    }

    void join(const JoiningPeer& joiner, bool tls, Deadline deadline,
              Reply<consensus::JoinResult> reply) override {
        internal::JoinRequest request;
        request.set_protocol(kProtocolVersion);
        request.set_peer(joiner.peer.value);
        request.set_uri(joiner.uri);
        request.set_port(joiner.port);
        request.set_tls(tls);
        request.set_feature_version(meta::kCurrentFeatureVersion);
        call<internal::JoinRequest, internal::JoinResponse, consensus::JoinResult>(
            std::move(request), deadline, std::move(reply),
            [](auto* async, auto&&... rest) { async->Join(rest...); },
            [](internal::JoinResponse& response) {
                consensus::JoinResult joined;
                joined.cluster_id = response.cluster();
                joined.founder = PeerId(response.founder());
                for (auto& entry : *response.mutable_peers())
                    joined.uris[PeerId(entry.peer())] = std::move(*entry.mutable_uri());
                return joined;
            });
    }

    void announce(const Route& route, const std::string& uri, Deadline deadline,
                  Reply<bool> reply) override {
        internal::AnnounceRequest request;
        fill(route, *request.mutable_address());
        request.set_uri(uri);
        call<internal::AnnounceRequest, internal::AnnounceResponse, bool>(
            std::move(request), deadline, std::move(reply),
            [](auto* async, auto&&... rest) { async->Announce(rest...); },
            [](internal::AnnounceResponse&) { return true; });
    }

    void report(const Route& route, Deadline deadline,
                Reply<consensus::PeerReport> reply) override {
        internal::ReportRequest request;
        fill(route, *request.mutable_address());
        call<internal::ReportRequest, internal::ReportResponse, consensus::PeerReport>(
            std::move(request), deadline, std::move(reply),
            [](auto* async, auto&&... rest) { async->Report(rest...); },
            [](internal::ReportResponse& response) {
                consensus::PeerReport report;
                report.id = PeerId(response.peer());
                report.version = response.version();
                report.term = response.term();
                report.commit = response.commit();
                report.applied = response.applied();
                report.role = response.role();
                report.is_voter = response.is_voter();
                report.state_hash = response.state_hash();
                report.feature_version = response.feature_version();
                report.thread_state = response.thread_state();
                report.thread_error = response.thread_error();
                report.last_update_unix_ms = response.last_update_unix_ms();
                return report;
            });
    }

    void wait_applied(const Route& route, std::uint64_t index, Deadline deadline,
                      Reply<std::uint64_t> reply) override {
        internal::WaitAppliedRequest request;
        fill(route, *request.mutable_address());
        request.set_index(index);
        call<internal::WaitAppliedRequest, internal::WaitAppliedResponse, std::uint64_t>(
            std::move(request), deadline, std::move(reply),
            [](auto* async, auto&&... rest) { async->WaitApplied(rest...); },
            [](internal::WaitAppliedResponse& response) { return response.applied(); });
    }

  private:
    template <typename Request, typename Response, typename Value, typename Start, typename Read>
    void call(Request request, Deadline deadline, Reply<Value> reply, Start start, Read read) {
        auto call = std::make_shared<Call<Request, Response, Value>>();
        call->request = std::move(request);
        call->reply = std::move(reply);
        add_api_key(api_key_, call->context);
        call->context.set_deadline(gpr_time_from_nanos(deadline.left().count(), GPR_TIMESPAN));
        if (!registry_->add(&call->context)) {
            call->reply(Error{ErrorCode::kUnavailable, "this peer is stopping"});
            return;
        }
        start(
            stub_->async(), &call->context, &call->request, &call->response,
            [call, read, registry = registry_, &loop = loop_](const grpc::Status& status) mutable {
                registry->remove(&call->context);
                Result<Value> result = status.ok() ? Result<Value>(read(call->response))
                                                   : Result<Value>(from_grpc(status));
                // The context may hold the last reference to the channel, so the task destroys it.
                // gRPC 1.51 joins its threads when the last channel is destroyed, which must
                // therefore not happen on one of them.
                loop.post([call = std::move(call), result = std::move(result)]() mutable {
                    auto callback = std::move(call->reply);
                    call.reset();
                    callback(std::move(result));
                });
            });
    }

    EventLoop& loop_;
    const std::shared_ptr<CallRegistry> registry_;
    const bool uri_is_inferred_;
    const std::string api_key_;
    const std::unique_ptr<internal::Peers::Stub> stub_;
};

}  // namespace

std::shared_ptr<PeerClient> PeerClient::make(const PeerUri& uri, const DialOptions& options,
                                             EventLoop& loop,
                                             std::shared_ptr<CallRegistry> registry) {
    return std::make_shared<GrpcClient>(uri, options, loop, std::move(registry));
}

}  // namespace qdrantd::p2p
