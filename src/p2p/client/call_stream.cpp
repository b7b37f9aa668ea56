// SPDX-License-Identifier: Apache-2.0
#include "p2p/client/call_stream.hpp"

#include <mutex>

#include <fmt/core.h>
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/client_callback.h>

#include "internal/calls.grpc.pb.h"
#include "p2p/credentials.hpp"
#include "p2p/status_map.hpp"

namespace qdrantd::p2p {

namespace {

/// The reactor keeps one gRPC hold until the stream breaks. Each write takes another before it
/// starts, so that gRPC does not finish the stream in between.
class GrpcCallStream final
    : public CallStream,
      public grpc::ClientBidiReactor<internal::CallFrame, internal::CallFrame>,
      public std::enable_shared_from_this<GrpcCallStream> {
  public:
    GrpcCallStream(const PeerUri& uri, const DialOptions& options, EventLoop& loop,
                   const Route& route, std::shared_ptr<CallStreamOwner> owner, Gate::Pass pass)
        : loop_(loop),
          route_(route),
          stub_(internal::Calls::NewStub(make_channel(uri, options))),
          owner_(std::move(owner)),
          pass_(std::move(pass)) {
        add_api_key(options.api_key, context_);
    }

    void start() {
        self_ = shared_from_this();
        stub_->async()->Exchange(&context_, this);
        AddHold();
        address(out_);
        out_.mutable_hello()->set_protocol(kProtocolVersion);
        StartWrite(&out_);
        StartRead(&in_);
        StartCall();
    }

    internal::CallFrame& begin_write() override {
        AddHold();
        out_.Clear();
        address(out_);
        return out_;
    }
    void write() override {
        StartWrite(&out_);
        RemoveHold();
    }
    void cancel(Error reason) override {
        record_reason(std::move(reason));
        context_.TryCancel();
    }

  private:
    void OnReadDone(bool ok) override {
        if (!ok) {
            owner_->on_broken();
            RemoveHold();
            return;
        }
        auto frame = std::move(in_);
        in_.Clear();
        const auto& from = frame.address();
        if (from.cluster() != route_.cluster_id || PeerId(from.from()) != route_.to ||
            PeerId(from.to()) != route_.from) {
            record_reason(
                {ErrorCode::kUnavailable,
                 fmt::format("peer {} of cluster {} responded instead of the expected peer",
                             from.from(), from.cluster())});
            context_.TryCancel();
            StartRead(&in_);  // ends with the stream
            return;
        }
        owner_->collect_chunks(frame);
        StartRead(&in_);
        owner_->on_frame(std::move(frame));
    }
    void OnWriteDone(bool ok) override { owner_->on_written(ok); }
    void OnDone(const grpc::Status& status) override {
        auto error = status.ok() ? Error{ErrorCode::kUnavailable, "the peer closed the stream"}
                                 : from_grpc(status);
        // The channel must not be destroyed on a gRPC thread (decision 0008), so the task does it.
        loop_.post([this, error = std::move(error)]() mutable { ended(std::move(error)); });
    }
    void ended(Error error) {
        const auto keep_alive = std::move(self_);
        {
            const std::lock_guard lock(mutex_);
            if (reason_) error = *reason_;
        }
        const auto owner = std::move(owner_);
        owner->on_ended(std::move(error));
    }

    void address(internal::CallFrame& frame) const {
        auto& out = *frame.mutable_address();
        out.set_cluster(route_.cluster_id);
        out.set_from(route_.from.value);
        out.set_to(route_.to.value);
    }
    void record_reason(Error reason) {
        const std::lock_guard lock(mutex_);
        if (!reason_) reason_ = std::move(reason);
    }

    EventLoop& loop_;
    const Route route_;
    const std::unique_ptr<internal::Calls::Stub> stub_;
    std::shared_ptr<CallStreamOwner> owner_;
    const Gate::Pass pass_;
    grpc::ClientContext context_;
    internal::CallFrame in_;
    internal::CallFrame out_;
    std::mutex mutex_;
    std::optional<Error> reason_;           // the first reason wins
    std::shared_ptr<GrpcCallStream> self_;  // keeps the stream alive for gRPC until it ends
};

}  // namespace

std::shared_ptr<CallStream> CallStream::open(const PeerUri& uri, const DialOptions& options,
                                             EventLoop& loop, const Route& route,
                                             std::shared_ptr<CallStreamOwner> owner,
                                             Gate::Pass pass) {
    auto stream = std::make_shared<GrpcCallStream>(uri, options, loop, route, std::move(owner),
                                                   std::move(pass));
    stream->start();
    return stream;
}

}  // namespace qdrantd::p2p
