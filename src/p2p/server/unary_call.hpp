// SPDX-License-Identifier: Apache-2.0
// One call of another peer: a message, and an answer that comes later, or never. On the wire it is
// an ordinary unary call. gRPC would read the message of such a one, up to the largest that peers
// send, before anybody is asked who calls; here the key is checked first. Thread safety: all
// methods. Ownership: owns itself until gRPC is done with it; replies may outlive it.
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
    /// Called once with the message, unless the caller is refused before.
    using RequestCallback = std::function<void(UnaryCall&, const Request&)>;

    UnaryCall(const InboundContext& incoming, const grpc::CallbackServerContext& context, RequestCallback take)
        : context_(context), on_request_(std::move(take)), open_(std::make_shared<Open>()) {
        open_->call = this;
        if (auto known = check_key(incoming, context); known.ok()) {
            this->StartRead(&request_);
        } else {
            reject(known.error());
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
    /// The first of the answer and the caller's end wins; the loser finds nothing to do.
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
