// SPDX-License-Identifier: Apache-2.0
// The server side of one unary call from another peer. It is implemented as a stream, because
// gRPC's unary handlers read the whole request before the caller can be authenticated. On the wire
// it is an ordinary unary call.
// Thread safety: all methods.
// Ownership: owns itself until gRPC is done with it; replies may outlive it.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include "p2p/server/inbound_context.hpp"
#include "p2p/status_map.hpp"

namespace qdrantd::p2p {

template <typename Request, typename Response>
class UnaryCall final : public grpc::ServerBidiReactor<Request, Response> {
  public:
    /// Called once with the request, unless the caller fails authentication.
    using RequestCallback = std::function<void(UnaryCall&, const Request&)>;

    UnaryCall(const InboundContext& incoming, const grpc::CallbackServerContext& context,
              RequestCallback on_request)
        : context_(context), on_request_(std::move(on_request)), open_(std::make_shared<Open>()) {
        open_->call = this;
        if (auto authenticated = check_key(incoming, context); authenticated.ok()) {
            this->StartRead(&request_);
        } else {
            reject(authenticated.error());
        }
    }

    void OnReadDone(bool ok) override {
        if (!ok) return reject(bad_input_error("the call has no message"));
        on_request_(*this, request_);
    }
    void OnCancel() override { finish(*open_, {grpc::StatusCode::CANCELLED, "cancelled"}); }
    void OnDone() override { delete this; }

    [[nodiscard]] const grpc::CallbackServerContext& context() const { return context_; }
    void reject(const Error& error) { finish(*open_, to_grpc(error)); }
    /// `write` puts the value into the response.
    template <typename Value, typename Write>
    Reply<Value> reply(const Write& write) {
        return [open = open_, write](Result<Value> result) {
            if (!result.ok()) return finish(*open, to_grpc(result.error()));
            const std::lock_guard lock(open->mutex);
            if (open->call == nullptr) return;
            auto& call = *std::exchange(open->call, nullptr);
            write(call.response_, result.value());
            call.StartWriteAndFinish(&call.response_, {}, grpc::Status::OK);
        };
    }

  private:
    /// Either the reply or the cancellation finishes the call, whichever comes first.
    struct Open {
        std::mutex mutex;
        UnaryCall* call = nullptr;
    };

    static void finish(Open& open, const grpc::Status& status) {
        UnaryCall* call = nullptr;
        {
            const std::lock_guard lock(open.mutex);
            call = std::exchange(open.call, nullptr);
        }
        if (call != nullptr) call->Finish(status);
    }

    const grpc::CallbackServerContext& context_;
    const RequestCallback on_request_;
    Request request_;
    Response response_;
    const std::shared_ptr<Open> open_;
};

}  // namespace qdrantd::p2p
