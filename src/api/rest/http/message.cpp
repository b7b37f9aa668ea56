// SPDX-License-Identifier: Apache-2.0
#include "api/rest/http/message.hpp"

#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/model/report/explain_json.hpp>

#include "api/rest/http/error_response.hpp"

namespace qdrantd::rest {

namespace {

/// An estimate of the response envelope around the result.
constexpr std::size_t kEnvelopeBytes = 128;

/// `hardware` is null if it is not reported. `usage` is omitted if there is nothing to report.
void append_usage(JsonWriter& out, const model::RequestReport* hardware,
                  const cluster::InferenceContext* models) {
    const bool used = models != nullptr && !models->tokens.empty();
    if (hardware == nullptr && !used) return;
    out.key("usage").begin_object();
    if (hardware != nullptr) append_hardware(out.key("hardware"), hardware->usage());
    if (used) {
        out.key("inference").begin_object();
        out.key("models").begin_object();
        for (const auto& [name, tokens] : models->tokens)
            out.member(name, {{"tokens", tokens}});
        out.end_object();
        out.end_object();
    } else {
        out.member("inference", nullptr);
    }
    out.end_object();
}

}  // namespace

void append_warnings(JsonWriter& out, const std::vector<std::string>& warnings) {
    if (warnings.empty()) return;
    out.key("warnings").begin_array();
    for (const auto& warning : warnings)
        out.value({{"message", warning}});
    out.end_array();
}

void append_hardware(JsonWriter& out, const model::HardwareUsage& usage) {
    out.value({{"cpu", usage.cpu},
               {"payload_io_read", usage.payload_io_read},
               {"payload_io_write", usage.payload_io_write},
               {"payload_index_io_read", usage.payload_index_io_read},
               {"payload_index_io_write", usage.payload_index_io_write},
               {"vector_io_read", usage.vector_io_read},
               {"vector_io_write", usage.vector_io_write}});
}

Responder::~Responder() {
    if (!send_) return;
    if (std::uncaught_exceptions() > exceptions_) {
        error(out_of_memory());
    } else {
        error({ErrorCode::kInternal, "the request was dropped without a response"});
    }
}

std::shared_ptr<cluster::InferenceContext> make_inference_context(const Request& request,
                                                                  Responder& responder) {
    auto models = std::make_shared<cluster::InferenceContext>();
    models->headers = request.inference_api_keys;
    models->token = request.caller->inference_user;
    responder.attach(models);
    return models;
}

void Responder::send(Response response) {
    auto once = std::move(send_);
    if (once) once(std::move(response));
}

void Responder::ok(const std::function<void(JsonWriter&)>& append, std::uint32_t status) {
    Response response;
    response.status = status;
    try {
        JsonWriter out;
        // The reserved bytes approximate the size of the response.
        if (reservation_) out.reserve(reservation_->bytes() + kEnvelopeBytes);
        out.text(R"({"result":)");
        append(out);
        out.members({{"status", "ok"}, {"time", seconds()}});
        append_warnings(out, warnings_);
        append_usage(out, report_hardware_ ? report_.get() : nullptr, models_.get());
        if (report_ && report_->detailed())
            out.member("explain", RawJson{model::explain_json(*report_)});
        out.end_object();
        response.body = out.take();
    } catch (const std::bad_alloc&) {
        return error(out_of_memory());
    }
    response.reservation = std::move(reservation_);
    send(std::move(response));
}

void Responder::ok_with(const model::JsonLiteral& result) {
    ok([&result](JsonWriter& out) { out.value(result); });
}

void Responder::send_text(std::uint32_t status, std::string text) {
    send({.status = status, .content_type = "text/plain; charset=utf-8", .body = std::move(text)});
}

void Responder::error(const Error& error) { send(error_response(error, seconds())); }

void Responder::reject(const Error& error) { send(error_response(error, 0.0)); }

double Responder::seconds() const {
    const auto elapsed = SystemClock::instance().now() - start_;
    return std::chrono::duration<double>(elapsed).count();
}

}  // namespace qdrantd::rest
