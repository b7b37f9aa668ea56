// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/unary_call.hpp"

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/services/required_point.hpp>

#include "api/grpc/server/gzip.hpp"
#include "api/grpc/server/request_memory.hpp"
#include "api/grpc/server/request_record.hpp"
#include "api/grpc/server/status_codes.hpp"

namespace qdrantd::grpc_api {

namespace {

Deadline call_deadline(std::chrono::system_clock::time_point when) {
    if (when == std::chrono::system_clock::time_point::max()) return Deadline::never();
    const auto remaining = when - std::chrono::system_clock::now();
    constexpr auto kLongest = std::chrono::hours(24 * 366);
    if (remaining > kLongest) return Deadline::never();
    return Deadline::after(std::chrono::duration_cast<Duration>(remaining));
}

Status read_call_metadata(const grpc::GenericCallbackServerContext& context, CallContext& call) {
    call.start = SystemClock::instance().now();
    call.deadline = call_deadline(context.deadline());
    constexpr std::string_view kApiKeySuffix = "-api-key";
    for (const auto& [name, value] : context.client_metadata()) {
        const std::string_view key(name.data(), name.size());
        const std::string_view text(value.data(), value.size());
        if (key == "x-qdrant-route-affinity") {
            call.affinity = text;
        } else if (key == "user-agent") {
            call.vector_format = vector_format_for(text);
        } else if (key == kExplainRequestKey) {
            call.explain_requested = text == "true";
            if (!call.explain_requested && text != "false") {
                return Error{
                    ErrorCode::kBadInput,
                    fmt::format("metadata {}: expected true or false", kExplainRequestKey)};
            }
        } else if (key.size() > kApiKeySuffix.size() && key.ends_with(kApiKeySuffix)) {
            call.inference_api_keys.emplace_back(key, text);
        }
    }
    return {};
}

class UnaryCall final : public grpc::ServerGenericBidiReactor {
  public:
    UnaryCall(const ServerState& state, const Method& method, access::CallerPtr caller,
              grpc::GenericCallbackServerContext& context)
        : state_(state), method_(method), caller_(std::move(caller)), context_(context) {
        state_.active_calls.fetch_add(1);
        const auto* info = find_method(context.method());
        if (info == nullptr || info->permission != access::Permission::kOpen) {
            StartRead(&request_);
            return;
        }
        // Unauthenticated methods take no input. Their message is never read, so that an anonymous
        // client cannot make the server buffer one.
        grpc::Slice empty("");
        request_ = grpc::ByteBuffer(&empty, 1);
        begin();
    }

    ~UnaryCall() override { state_.active_calls.fetch_sub(1); }

    void OnReadDone(bool ok) override {
        if (!ok) {
            return Finish(
                {grpc::StatusCode::INVALID_ARGUMENT, "the call contains no request message"});
        }
        begin();
    }
    /// Reads are cancelled, but writes continue. The service still responds, and gRPC drops the
    /// response.
    void OnCancel() override { cancel_.request_stop(); }
    void OnWriteDone(bool /*ok*/) override {}
    void OnDone() override { delete this; }

  private:
    void begin() {
        call_.caller = caller_;
        call_.cancelled = cancel_.get_token();
        if (auto read = read_call_metadata(context_, call_); !read.ok())
            return finish(read.error());
        const auto bytes = request_.Length();
        if (auto reserved = reserve_memory(); !reserved.ok()) return finish(reserved.error());
        compressed_ = is_compressed(request_);
        if (!caller_->required) return dispatch(bytes);
        cluster::ensure_required_point_exists(state_.points, *caller_, call_.deadline,
                                              [this, bytes](const Status& verified) {
                                                  if (!verified.ok())
                                                      return finish(verified.error());
                                                  dispatch(bytes);
                                              });
    }

    /// Replaces the reservation with one for the current size of the message.
    Status reserve_memory() {
        reservation_.shrink(0);
        auto reservation = state_.decoded->take(request_charge(state_.options, request_.Length()));
        if (!reservation)
            return Error{ErrorCode::kUnavailable, "too many requests are in progress; retry later",
                         1};
        reservation_ = std::move(*reservation);
        return {};
    }

    /// Serves a small request inline, and a large or compressed one on the decoder pool.
    void dispatch(std::size_t bytes) {
        if (bytes <= state_.options.inline_decode_bytes && !compressed_) return serve();
        const auto posted = state_.decoders.post([this] { serve(); });
        if (!posted.ok()) {
            finish({ErrorCode::kUnavailable, "too many large requests are in progress; retry later",
                    1});
        }
    }

    /// A failed allocation fails only this request.
    void serve() {
        try {
            if (compressed_) {
                auto inflated = inflate_message(request_, state_.options.max_request_bytes);
                if (!inflated.ok()) return finish(inflated.error());
                request_.Swap(&*inflated);
                if (auto reserved = reserve_memory(); !reserved.ok())
                    return finish(reserved.error());
            }
            method_(call_, request_,
                    [this](Result<EncodedResponse> response) { respond(std::move(response)); });
        } catch (const std::bad_alloc&) {
            // The responder's destructor has already sent the error to the client.
            log_warn("grpc", "out_of_memory", "method={}", context_.method());
        }
    }

    void respond(Result<EncodedResponse> response) {
        if (!response.ok()) return finish(response.error());
        reservation_.shrink(0);
        response_ = std::move(*response);
        const auto bytes = response_.bytes.Length();
        if (response_.reservation) response_.reservation->shrink_to(bytes);
        if (!response_.explain.empty())
            context_.AddTrailingMetadata(std::string(kExplainResponseKey), response_.explain);
        record_completion(grpc::StatusCode::OK);
        if (compressed_ && bytes >= state_.options.compress_min_bytes) {
            context_.set_compression_algorithm(GRPC_COMPRESS_GZIP);
        }
        StartWriteAndFinish(&response_.bytes, grpc::WriteOptions(), grpc::Status::OK);
    }

    void finish(const Error& error) {
        add_error_metadata(error, context_);
        const auto status = to_status(error);
        const bool denied = status.error_code() == grpc::StatusCode::PERMISSION_DENIED ||
                            status.error_code() == grpc::StatusCode::UNAUTHENTICATED;
        record_completion(status.error_code(), denied ? error.message : std::string());
        Finish(status);
    }

    void record_completion(grpc::StatusCode status, std::string rejection = {}) {
        RequestRecord record{find_method(context_.method()),
                             caller_,
                             call_.collection,
                             context_.peer(),
                             std::move(rejection),
                             status,
                             SystemClock::instance().now() - call_.start};
        if (state_.options.audit) add_origin(context_, record);
        record_request(state_.options, record);
    }

    const ServerState& state_;
    const Method& method_;
    const access::CallerPtr caller_;
    grpc::GenericCallbackServerContext& context_;
    grpc::ByteBuffer request_;
    std::stop_source cancel_;
    CallContext call_;
    ByteBudget::Reservation reservation_;
    EncodedResponse response_;
    bool compressed_ = false;  // a compressed request gets a compressed response
};

class Rejection final : public grpc::ServerGenericBidiReactor {
  public:
    explicit Rejection(grpc::Status status) { Finish(std::move(status)); }
    void OnDone() override { delete this; }
};

}  // namespace

grpc::ServerGenericBidiReactor* make_unary_call(const ServerState& state, const Method& method,
                                                access::CallerPtr caller,
                                                grpc::GenericCallbackServerContext& context) {
    return new UnaryCall(state, method, std::move(caller), context);
}

grpc::ServerGenericBidiReactor* make_rejected_call(grpc::Status status) {
    return new Rejection(std::move(status));
}

}  // namespace qdrantd::grpc_api
