// SPDX-License-Identifier: Apache-2.0
// The interface between the server and its handlers: the call's context and its responder. A
// handler decodes its message into model types before it returns, passes the work to a service, and
// responds exactly once, from any thread.
// Ownership: the request message lives until the handler returns.
// Errors: a responder that is destroyed unused responds with an internal error.
#pragma once

#include <exception>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/arena.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/byte_buffer.h>

#include <qdrantd/access/caller.hpp>
#include <qdrantd/api/grpc/server.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/base/unique_function.hpp>
#include <qdrantd/model/report/explain_json.hpp>

#include "api/grpc/codec/vector_format.hpp"

namespace qdrant {
class HardwareUsage;
}

namespace qdrantd::grpc_api {

struct Services {
    cluster::PointService& points;
    cluster::QueryService& queries;
    cluster::CollectionService& collections;
    cluster::SnapshotService& snapshots;
    const Options& options;
    const ResponseBudget& response_budget;
};

/// The caller, deadline and metadata of a call.
struct CallContext {
    TimePoint start{};
    access::CallerPtr caller = access::unrestricted_caller();
    std::string collection;                 // set once the message is decoded
    Deadline deadline = Deadline::never();  // the client's deadline
    std::stop_token cancelled;              // set on cancellation or disconnect
    std::string affinity;                   // `x-qdrant-route-affinity`
    bool explain_requested = false;         // set by kExplainRequestKey
    VectorFormat vector_format = VectorFormat::kCurrentAndFlat;
    /// The `…-api-key` metadata, which is forwarded to remote inference providers.
    std::vector<std::pair<std::string, std::string>> inference_api_keys;
};

/// Metadata keys of explain. The request's value is `true` or `false`, and the response's is JSON
/// (docs/guides/query-profiling.md).
inline constexpr std::string_view kExplainRequestKey = "qdrantd-explain";
inline constexpr std::string_view kExplainResponseKey = "qdrantd-explain-bin";
/// Clients reject responses with more than 8 KiB of metadata, and this value is sent as base64.
inline constexpr std::size_t kExplainBytesMax = 5000;

/// A serialized response, with the memory reservation that is held until it has been sent.
struct EncodedResponse {
    grpc::ByteBuffer bytes;
    std::string explain;                               // JSON; empty unless requested
    std::shared_ptr<ResponseReservation> reservation;  // may be null
};
using Send = UniqueFunction<void(Result<EncodedResponse>)>;

void write_hardware(const model::HardwareUsage& usage, qdrant::HardwareUsage& out);

/// Sends the response to one call, exactly once.
template <typename Response>
class Responder {
  public:
    Responder(Send send, TimePoint start)
        : send_(std::move(send)), start_(start), exceptions_(std::uncaught_exceptions()) {}
    Responder(Responder&&) noexcept = default;
    Responder& operator=(Responder&&) = delete;
    ~Responder() {
        if (!send_) return;
        error(std::uncaught_exceptions() > exceptions_
                  ? out_of_memory()
                  : Error{ErrorCode::kInternal, "the request was dropped without a response"});
    }

    /// Holds the response's memory reservation until the response has been sent.
    void attach(std::shared_ptr<ResponseReservation> reservation) {
        reservation_ = std::move(reservation);
    }
    /// Reports the inference usage of the request in the response.
    void attach(std::shared_ptr<const cluster::InferenceContext> models) {
        models_ = std::move(models);
    }

    /// Reports the cost of the request: in the trailing metadata if the report is detailed, and as
    /// `usage.hardware` if `report_hardware` is set.
    void attach(std::shared_ptr<const model::RequestReport> report, bool report_hardware) {
        report_ = std::move(report);
        report_hardware_ = report_hardware;
    }

    /// `fill(response)` writes the result. If it returns an error Status, that error is sent
    /// instead. The responder adds `time` and `usage`.
    template <typename Fill>
    void ok(Fill fill) {
        EncodedResponse encoded;
        try {
            google::protobuf::Arena arena;
            auto& response = *google::protobuf::Arena::CreateMessage<Response>(&arena);
            if constexpr (std::is_void_v<decltype(fill(response))>) {
                fill(response);
            } else if (Status filled = fill(response); !filled.ok()) {
                return error(std::move(filled).error());
            }
            add_time_and_usage(response);
            bool owned = false;
            const auto written =
                grpc::SerializationTraits<Response>::Serialize(response, &encoded.bytes, &owned);
            if (!written.ok()) {
                return error({ErrorCode::kBadRequest,
                              "the response is too large for one message; request fewer points"});
            }
            if (report_ && report_->detailed())
                encoded.explain = model::explain_json(*report_, kExplainBytesMax);
        } catch (const std::bad_alloc&) {
            return error(out_of_memory());
        }
        encoded.reservation = std::move(reservation_);
        std::exchange(send_, Send())(std::move(encoded));
    }
    void error(Error failure) { std::exchange(send_, Send())(std::move(failure)); }

  private:
    void add_time_and_usage(Response& response) const {
        if constexpr (requires { response.set_time(0.0); }) {
            const auto elapsed = SystemClock::instance().now() - start_;
            response.set_time(std::chrono::duration<double>(elapsed).count());
        }
        if constexpr (requires { response.mutable_usage()->mutable_hardware(); }) {
            if (report_hardware_)
                write_hardware(report_->usage(), *response.mutable_usage()->mutable_hardware());
        }
        if constexpr (requires { response.mutable_usage()->mutable_inference(); }) {
            if (!models_ || models_->tokens.empty()) return;
            auto& used = *response.mutable_usage()->mutable_inference()->mutable_models();
            for (const auto& [name, tokens] : models_->tokens)
                used[name].set_tokens(tokens);
        }
    }

    Send send_;
    TimePoint start_;
    int exceptions_;
    std::shared_ptr<ResponseReservation> reservation_;
    std::shared_ptr<const cluster::InferenceContext> models_;
    std::shared_ptr<const model::RequestReport> report_;
    bool report_hardware_ = false;
};

}  // namespace qdrantd::grpc_api
