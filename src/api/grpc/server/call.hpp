// SPDX-License-Identifier: Apache-2.0
// One call as handlers see it: the message, what came beside it, and the answer they give.
// How to use: a handler decodes its message into the types of model/ before it returns, hands the
// work to the facade, and answers once, on any thread. Ownership: the message lives until the
// handler returns. Errors: a handler that drops its answer answers with an internal error.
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

/// What came beside a message.
struct CallContext {
    TimePoint start{};
    access::CallerPtr caller = access::unrestricted_caller();
    std::string collection;                 // as the message names it, once that is decoded
    Deadline deadline = Deadline::never();  // when the client gives up
    std::stop_token cancelled;              // by the client, or by its disconnect
    std::string affinity;                   // `x-qdrant-route-affinity`
    bool explain_requested = false;                 // the answer is to say what it cost (kExplainRequestKey)
    VectorFormat vector_format = VectorFormat::kCurrentAndFlat;
    /// Names and values of those that models elsewhere may need: `…-api-key`.
    std::vector<std::pair<std::string, std::string>> inference_api_keys;
};

/// Metadata of a request, `true` or `false`, and of its answer (docs/explain.md).
inline constexpr std::string_view kExplainRequestKey = "qdrantd-explain";
inline constexpr std::string_view kExplainResponseKey = "qdrantd-explain-bin";
/// Clients refuse answers whose metadata takes more than 8 KiB, in base64 as this one is.
inline constexpr std::size_t kExplainBytesMax = 5000;

/// The bytes of an answer, and the room they take until they were sent.
struct EncodedResponse {
    grpc::ByteBuffer bytes;
    std::string explain;               // JSON; empty: nobody asked
    std::shared_ptr<ResponseReservation> room;  // may be null
};
using Send = UniqueFunction<void(Result<EncodedResponse>)>;

void write_hardware(const model::HardwareUsage& usage, qdrant::HardwareUsage& out);

/// Answers one call, once.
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
                  : Error{ErrorCode::kInternal, "the request was dropped without an answer"});
    }

    /// Where the answer takes its room; it is kept until the answer was sent.
    void keep(std::shared_ptr<ResponseReservation> room) { room_ = std::move(room); }
    /// What models use for this request; told in the answer.
    void keep(std::shared_ptr<const cluster::InferenceContext> models) { models_ = std::move(models); }

    /// What the request costs, told beside the answer where the report is detailed, and in it with
    /// `report_hardware`.
    void keep(std::shared_ptr<const model::RequestReport> report, bool report_hardware) {
        report_ = std::move(report);
        report_hardware_ = report_hardware;
    }

    /// `fill(response)` writes the result, and may return a Status: its error is the answer then.
    /// `time` and `usage` are added to it.
    template <typename Fill>
    void ok(Fill fill) {
        EncodedResponse sent;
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
                grpc::SerializationTraits<Response>::Serialize(response, &sent.bytes, &owned);
            if (!written.ok()) {
                return error({ErrorCode::kBadRequest, "the answer is too large for one message"});
            }
            if (report_ && report_->detailed())
                sent.explain = model::explain_json(*report_, kExplainBytesMax);
        } catch (const std::bad_alloc&) {
            return error(out_of_memory());
        }
        sent.room = std::move(room_);
        std::exchange(send_, Send())(std::move(sent));
    }
    void error(Error why) { std::exchange(send_, Send())(std::move(why)); }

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
    std::shared_ptr<ResponseReservation> room_;
    std::shared_ptr<const cluster::InferenceContext> models_;
    std::shared_ptr<const model::RequestReport> report_;
    bool report_hardware_ = false;
};

}  // namespace qdrantd::rpc
