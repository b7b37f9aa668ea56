// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/unary_call.hpp"

#include <fmt/core.h>

#include <qdrantd/cluster/services/required_point.hpp>
#include <qdrantd/base/log.hpp>

#include "api/grpc/server/gzip.hpp"
#include "api/grpc/server/request_record.hpp"
#include "api/grpc/server/status_codes.hpp"

namespace qdrantd::grpc_api {

namespace {

/// Of a request while it is served: the message as it came, decoded, and as the facade has it.
std::size_t cost_of(std::size_t bytes) { return 1024 + 4 * bytes; }

Deadline call_deadline(std::chrono::system_clock::time_point when) {
    if (when == std::chrono::system_clock::time_point::max()) return Deadline::never();
    const auto left = when - std::chrono::system_clock::now();
    constexpr auto kLongest = std::chrono::hours(24 * 366);
    if (left > kLongest) return Deadline::never();
    return Deadline::after(std::chrono::duration_cast<Duration>(left));
}

Status read_head(const grpc::GenericCallbackServerContext& context, CallContext& head) {
    head.start = SystemClock::instance().now();
    head.deadline = call_deadline(context.deadline());
    constexpr std::string_view kKey = "-api-key";
    for (const auto& [name, value] : context.client_metadata()) {
        const std::string_view word(name.data(), name.size());
        const std::string_view text(value.data(), value.size());
        if (word == "x-qdrant-route-affinity") {
            head.affinity = text;
        } else if (word == "user-agent") {
            head.vector_format = vector_format_for(text);
        } else if (word == kExplainRequestKey) {
            head.explain_requested = text == "true";
            if (!head.explain_requested && text != "false") {
                return Error{ErrorCode::kBadInput,
                             fmt::format("metadata {}: expected true or false", kExplainRequestKey)};
            }
        } else if (word.size() > kKey.size() && word.ends_with(kKey)) {
            head.inference_api_keys.emplace_back(word, text);
        }
    }
    return {};
}

class UnaryCall final : public grpc::ServerGenericBidiReactor {
  public:
    UnaryCall(const ServerState& door, const Method& method, access::CallerPtr caller,
              grpc::GenericCallbackServerContext& context)
        : door_(door), method_(method), caller_(std::move(caller)), context_(context) {
        door_.active_calls.fetch_add(1);
        const auto* info = find_method(context.method());
        if (info == nullptr || info->right != access::Permission::kOpen) {
            StartRead(&request_);
            return;
        }
        // Methods for anyone have nothing to read: a stranger cannot make the server hold a
        // message.
        grpc::Slice nothing("");
        request_ = grpc::ByteBuffer(&nothing, 1);
        begin();
    }

    ~UnaryCall() override { door_.active_calls.fetch_sub(1); }

    void OnReadDone(bool ok) override {
        if (!ok) {
            return Finish({grpc::StatusCode::INVALID_ARGUMENT, "the call brought no message"});
        }
        begin();
    }
    /// Reads stop and writes go on. The facade still responds, and gRPC drops the response.
    void OnCancel() override { cancel_.request_stop(); }
    void OnWriteDone(bool /*ok*/) override {}
    void OnDone() override { delete this; }

  private:
    void begin() {
        head_.caller = caller_;
        head_.cancelled = cancel_.get_token();
        if (auto read = read_head(context_, head_); !read.ok()) return finish(read.error());
        const auto bytes = request_.Length();
        if (auto reserved = reserve_memory(); !reserved.ok()) return finish(reserved.error());
        compressed_ = is_compressed(request_);
        if (!caller_->required) return serve_aside(bytes);
        cluster::ensure_required_point_exists(door_.points, *caller_, head_.deadline,
                                   [this, bytes](const Status& found) {
                                       if (!found.ok()) return finish(found.error());
                                       serve_aside(bytes);
                                   });
    }

    /// Replaces the reservation by one for the message at its current size.
    Status reserve_memory() {
        room_.shrink(0);
        auto room = door_.decoded->take(cost_of(request_.Length()));
        if (!room) return Error{ErrorCode::kUnavailable, "too many requests are in work", 1};
        room_ = std::move(*room);
        return {};
    }

    /// Where it is large, on a thread of its own.
    void serve_aside(std::size_t bytes) {
        if (bytes <= door_.options.inline_decode_bytes && !compressed_) return serve();
        const auto posted = door_.decoders.post([this] { serve(); });
        if (!posted.ok()) {
            finish({ErrorCode::kUnavailable, "too many large requests are in work", 1});
        }
    }

    /// A failed allocation ends the request alone.
    void serve() {
        try {
            if (compressed_) {
                auto inflated = inflate_message(request_, door_.options.max_request_bytes);
                if (!inflated.ok()) return finish(inflated.error());
                request_.Swap(&*inflated);
                if (auto reserved = reserve_memory(); !reserved.ok())
                    return finish(reserved.error());
            }
            method_(head_, request_, [this](Result<EncodedResponse> sent) { answer(std::move(sent)); });
        } catch (const std::bad_alloc&) {
            // The answer, which went out of scope, has told the client.
            log_warn("grpc", "out_of_memory", "method={}", context_.method());
        }
    }

    void answer(Result<EncodedResponse> sent) {
        if (!sent.ok()) return finish(sent.error());
        room_.shrink(0);
        sent_ = std::move(*sent);
        const auto bytes = sent_.bytes.Length();
        if (sent_.room) sent_.room->shrink_to(bytes);
        if (!sent_.explain.empty())
            context_.AddTrailingMetadata(std::string(kExplainResponseKey), sent_.explain);
        note(grpc::StatusCode::OK);
        if (compressed_ && bytes >= door_.options.compress_min_bytes) {
            context_.set_compression_algorithm(GRPC_COMPRESS_GZIP);
        }
        StartWriteAndFinish(&sent_.bytes, grpc::WriteOptions(), grpc::Status::OK);
    }

    void finish(const Error& error) {
        add_error_metadata(error, context_);
        const auto status = to_status(error);
        const bool refused = status.error_code() == grpc::StatusCode::PERMISSION_DENIED ||
                             status.error_code() == grpc::StatusCode::UNAUTHENTICATED;
        note(status.error_code(), refused ? error.message : std::string());
        Finish(status);
    }

    void note(grpc::StatusCode status, std::string rejection = {}) {
        RequestRecord served{find_method(context_.method()),
                      caller_,
                      head_.collection,
                      context_.peer(),
                      std::move(rejection),
                      status,
                      SystemClock::instance().now() - head_.start};
        if (door_.options.audit) add_origin(context_, served);
        record_request(door_.options, served);
    }

    const ServerState& door_;
    const Method& method_;
    const access::CallerPtr caller_;
    grpc::GenericCallbackServerContext& context_;
    grpc::ByteBuffer request_;
    std::stop_source cancel_;
    CallContext head_;
    ByteBudget::Reservation room_;
    EncodedResponse sent_;
    bool compressed_ = false;  // as is the answer to it
};

class Rejection final : public grpc::ServerGenericBidiReactor {
  public:
    explicit Rejection(grpc::Status status) { Finish(std::move(status)); }
    void OnDone() override { delete this; }
};

}  // namespace

grpc::ServerGenericBidiReactor* make_unary_call(const ServerState& door, const Method& method,
                                                access::CallerPtr caller,
                                                grpc::GenericCallbackServerContext& context) {
    return new UnaryCall(door, method, std::move(caller), context);
}

grpc::ServerGenericBidiReactor* make_rejected_call(grpc::Status status) {
    return new Rejection(std::move(status));
}

}  // namespace qdrantd::rpc
